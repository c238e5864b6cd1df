/**
 * What helps Ape-X peers with a sparse reward: averaging, shared experience, both or neither. Simulated in lock step. `steps` are those of each peer from
 * which half of the peers' greedy policies reach the threshold in four evaluations in a row.
 */
import { planHere } from '../../src/cli/compare/task.ts'
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { planTask } from '../../src/learn/task-plan.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { replicaOf } from '../../src/sim/compare/cell.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { cellOf, type SwarmRun } from './measures/simulated.ts'
import type { Run, Study } from './runner/study.ts'

const IN_A_ROW = 4
const EVALUATION_SEED = 1_000_000

export const study: Study<SwarmRun & Run<'steps' | 'evalEvery' | 'episodes'> & { readonly seededOption?: string }> = {
  setup: { algo: 'apex', evalEvery: 400 },
  tasks: {
    'DeepSea-v0': { env: 'DeepSea-v0', steps: 200_000, episodes: 1, seededOption: 'mapping' },
    'MountainCar-v0': { env: 'MountainCar-v0', steps: 100_000, episodes: 10 },
  },
  sides: {
    alone: { peers: 1, flags: { strategy: 'none' } },
    neither: { flags: { strategy: 'none' } },
    averaging: { flags: { strategy: 'broadcast', period: '200' } },
    often: { flags: { strategy: 'broadcast', period: '20' } },
    sharing: { flags: { strategy: 'none', 'share-experience': '0.2' } },
    both: { flags: { strategy: 'broadcast', period: '200', 'share-experience': '0.2' } },
  },
  peers: [8],
  seeds: { first: 1, count: 5 },
  figure: { name: 'steps', better: 'lower' },
  async measure({ seededOption, ...run }) {
    const { env, seed, episodes, evalEvery } = run
    const flags = { ...(seededOption && { [`set.env.${seededOption}`]: String(seed) }), ...run.flags }
    const { settings, threshold } = await planHere(cellOf({ ...run, flags }))
    const { wrappers, network } = planTask((settings.peer.run as { newRun: NewRun }).newRun)
    const played = wrapVector(makeVectorEnv(env, episodes, settings.peer.environmentOptions), wrappers)
    const evaluator = new Evaluator(played, network, await createEngine('wasm', { deterministic: true }))
    const solves = (node: SimulatedNode) =>
      evaluator.evaluate(replicaOf(node), { episodes, deterministic: true, seed: EVALUATION_SEED + seed }).mean >= threshold
    const over = new AbortController()
    let evaluations = 0
    /** The steps at each good evaluation since the last bad one. */
    let streak: number[] = []
    const look = (nodes: readonly SimulatedNode[]) => {
      const { steps } = nodes[0]!.core!
      if (over.signal.aborted || steps < evaluations * evalEvery) return
      evaluations++
      streak = 2 * nodes.filter(solves).length >= nodes.length ? [...streak, steps] : []
      if (streak.length === IN_A_ROW || steps >= run.steps) over.abort()
    }
    const { summary } = await runSimulation(settings, { signal: over.signal, between: { updates: () => 1, look } })
    return { figures: { steps: streak.length === IN_A_ROW ? streak[0]! : Infinity, megabytesSent: summary.bytes / run.peers / 1e6 } }
  },
}
