/** One asynchronous simulated swarm of `--cooperation gossip`, by the sources in any folder, and the greedy return of its first peer. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import type { Result, Run } from '../runner/study.ts'
import { TASKS } from '../small/tasks.ts'
import { DESIGNED } from '../tables/tasks.ts'

const MODULES = ['envs/registry', 'cli/compare/task', 'sim/compare/cell', 'sim/simulate']

type Sources = typeof import('../../../src/envs/registry.ts') &
  typeof import('../../../src/cli/compare/task.ts') &
  typeof import('../../../src/sim/compare/cell.ts') &
  typeof import('../../../src/sim/simulate.ts')

/** Each peer takes this many virtual seconds for S steps, whatever the task. */
export const SECONDS = 60

export interface WorthRun extends Run<'algo' | 'env' | 'peers' | 'steps' | 'episodes' | 'flags'> {
  /** The budget of all peers together, as a multiple of S. `steps` is 8 S. */
  readonly times: number
  /** The speed of a peer that is not slowed, as a multiple of the usual one. */
  readonly pace?: number
  readonly before?: string
}

export async function measureWorth({ env, peers, steps, times, pace = 1, before, ...run }: WorthRun): Promise<Result> {
  const root = before ?? join(import.meta.dirname, '../../..')
  const modules = await Promise.all(MODULES.map((path) => import(pathToFileURL(join(root, 'src', `${path}.ts`)).href)))
  const sources: Sources = Object.assign({}, ...modules)
  const task = { ...TASKS, ...DESIGNED }[env]
  if (task) sources.registerEnv('Small', { make: task.make, maxEpisodeSteps: task.maxEpisodeSteps ?? 2_000 })
  const total = (times * steps) / 8
  const flags = {
    ...{ mode: 'free', cooperation: 'gossip', 'set.horizonSteps': String(total), 'set.horizonCounts': 'total' },
    ...{ 'set.maxStepsPerSecond': String(Math.round((pace * steps) / 8 / SECONDS)), 'update-time': '1ms', ...run.flags },
  }
  const rules = { steps, evalEvery: steps, threshold: null, whole: true, greedy: true } as const
  const cell = { ...run, ...rules, env: task ? 'Small' : env, nodes: peers, flags }
  const plan = await sources.planHere(cell)
  const over = new AbortController()
  /** The steps of every learner that has lived. */
  const made = new Map<object, number>()
  let replica!: ReturnType<Sources['replicaOf']>
  let muted = 0
  const look = (nodes: readonly SimulatedNode[]): void => {
    for (const { core, honest } of nodes) if (honest) made.set(core!, core!.steps)
    if (over.signal.aborted || [...made.values()].reduce((sum, each) => sum + each) < total) return
    replica = sources.replicaOf(nodes[0]!)
    over.abort()
  }
  await sources.runSimulation(plan.settings, {
    signal: over.signal,
    between: { updates: () => 1, look },
    onEvent: (event) => {
      if (event.event === 'warning' && event.code === 'muted') muted++
      if (event.event === 'error' || (event.event === 'warning' && event.code === 'averaging_failed')) throw new Error(event.message)
    },
  })
  return { figures: { greedy: (await sources.evaluatorFor(plan, { ...cell, seed: 0 }))(replica, 0), muted } }
}
