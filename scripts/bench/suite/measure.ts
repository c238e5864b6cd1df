/** One run of the suite: planned as `grapevine start` plans it, and trained by one learner on one thread, or by simulated peers. */

import { withSurvey } from '../../../src/daemon/surveyed.ts'
import { createEngine } from '../../../src/engines/create.ts'
import { sampleVector } from '../../../src/envs/module/sample.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import type { PacedCore } from '../../../src/learn/calls.ts'
import { Evaluator } from '../../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../../src/learn/learner.ts'
import { planRun } from '../../../src/peer/joining/create.ts'
import { learnerSettings } from '../../../src/peer/run/run.ts'
import { ownEnvironment } from '../../../src/platform/node/modules/own-environment.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import type { NewRun } from '../../../src/settings/new-run.ts'
import { resolveSettings } from '../../../src/settings/settings.ts'
import { MAX_ROUNDS } from '../../../src/sim/limits.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { resolveSimulation, type SimulateSettings } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { CpuWatch, descendants } from '../measures/cpu.ts'
import { evaluationSeed, replicaOf } from '../measures/learner.ts'
import { requirePython } from '../python/program.ts'
import { mean } from '../runner/statistics.ts'
import type { Result, Run } from '../runner/study.ts'
import { type SuiteTask, unnamed } from './tasks.ts'

export interface SuiteRun extends Run<'flags'>, SuiteTask {
  /** Absent: Grapevine, which does not get the environment's name. */
  readonly player?: 'named' | 'sb3' | 'random' | 'heuristic' | 'idle'
  /** Simulated, with `steps` in all; absent: a learner without a peer around it. */
  readonly peers?: number
  /** Whether the learner may use kernels whose results depend on the machine. */
  readonly fastest?: boolean
  /** At equal distances, in place of EVALUATED_AT. */
  readonly evaluations?: number
}

/** Shares of the budget after which the greedy policy is evaluated: with a quarter of the episodes, and at the end with all. */
const EVALUATED_AT = [1 / 12, 1 / 6, 1 / 4, 1 / 3, 1 / 2, 3 / 4, 1]
const EVALUATED_SIDE_BY_SIDE = 4

export async function measure(run: SuiteRun): Promise<Result> {
  const { env, steps, seed, episodes, player, maxEpisodeSteps } = run
  if (player === 'sb3') {
    const { first } = await requirePython('python3', 'suite/sb3.py', [env.replace(/^gym:/, ''), steps, seed, episodes])
    return { figures: JSON.parse(first) }
  }
  const { simulation, peer, settings } = await planned(run)
  const { id, options } = settings.environment
  const played = { id, options: { ...options, ...(maxEpisodeSteps && { maxEpisodeSteps }) } }
  if (player !== undefined && player !== 'named') return play(run, played)
  const vector = wrapVector(makeVectorEnv(id, EVALUATED_SIDE_BY_SIDE, played.options), settings.wrappers)
  const curve = new Curve(run, new Evaluator(vector, settings.network, await createEngine('wasm', { deterministic: true })))
  const figures = await (simulation ? simulate({ ...simulation, peer: peer as typeof simulation.peer }, curve) : train(settings, curve))
  vector.close()
  return { figures: { greedy: curve.points.at(-1)![1], ...figures }, curve: curve.points }
}

async function planned(run: SuiteRun) {
  const { steps, seed } = run
  const { flags, modules } = await flagsOf(run)
  const simulation = run.peers === undefined ? null : resolveSimulation({ ...flags, nodes: run.peers, rounds: MAX_ROUNDS })
  const start = { command: 'start', addresses: [], file: null, modules, randomSeed: 0 } as const
  const peer = await withSurvey(
    simulation ? { ...simulation.peer, modules } : resolveSettings({ ...start, flags: { ...flags, until: `steps=${steps}` } }),
  )
  const { experience: _, ...plan } = planRun((peer.run as { newRun: NewRun }).newRun, seededRandom(seed), 'suite')
  const settings = { ...learnerSettings(plan, peer, 'suite', false), deterministic: !run.fastest }
  return { simulation, peer, settings }
}

async function flagsOf({ env, steps, seed, flags, player }: SuiteRun) {
  const own = await ownEnvironment(player === 'named' ? env : unnamed(env))
  const { set = [], plain = [] } = Object.groupBy(Object.entries(flags), ([name]) => (name.startsWith('set.') ? 'set' : 'plain'))
  const assigned = [`horizonSteps=${steps}`, ...set.map((pair) => pair.join('=').slice('set.'.length))]
  return { flags: { ...Object.fromEntries(plain), env: own?.id ?? env, seed, set: assigned }, modules: own === null ? [] : [own.module] }
}

class Curve {
  readonly points: [steps: number, greedy: number, seconds: number][] = []
  readonly #run: SuiteRun
  readonly #evaluator: Evaluator
  readonly #shares: readonly number[]

  constructor(run: SuiteRun, evaluator: Evaluator) {
    const { evaluations: length } = run
    this.#run = run
    this.#evaluator = evaluator
    this.#shares = length === undefined ? EVALUATED_AT : Array.from({ length }, (_, i) => (i + 1) / length)
  }

  /** Steps of the next evaluation; infinite after the last. */
  get due(): number {
    return (this.#shares[this.points.length] ?? Infinity) * this.#run.steps
  }

  add(learner: PacedCore, seconds: number): void {
    const { steps, episodes, seed } = this.#run
    const options = {
      episodes: this.due === steps ? episodes : Math.ceil(episodes / 4),
      deterministic: true,
      seed: evaluationSeed(seed, this.points.length),
    }
    this.points.push([Math.round(this.due), this.#evaluator.evaluate(replicaOf(learner), options).mean, seconds])
  }
}

async function train(settings: LearnerSettings, curve: Curve): Promise<Result['figures']> {
  const learner = await createLearner(settings)
  const watch = new CpuWatch(descendants())
  while (curve.due < Infinity) {
    while (learner.steps < curve.due) learner.update()
    watch.without(() => curve.add(learner, watch.seconds))
  }
  const figures = { cpuSeconds: watch.seconds, megabytes: process.resourceUsage().maxRSS / 1_024 }
  learner.dispose()
  return figures
}

/** The first peer is evaluated, and seconds are virtual. */
async function simulate(settings: SimulateSettings, curve: Curve): Promise<Result['figures']> {
  const over = new AbortController()
  let figures = {}
  const look = (nodes: readonly SimulatedNode[]) => {
    const { core, clock, peer } = nodes[0]!
    while (nodes.reduce((sum, node) => sum + node.core!.steps, 0) >= curve.due) curve.add(core!, clock.now() / 1_000)
    if (curve.due < Infinity || over.signal.aborted) return
    const { groupIterations = 0 } = peer!.counters()
    figures = { groupIterations }
    over.abort()
  }
  await runSimulation(settings, { signal: over.signal, between: { updates: () => 1, look } })
  return figures
}

/** Random actions, or what the task's module exports: its `heuristic`, or the constant action `idle`. */
async function play({ env, seed, episodes, player }: SuiteRun, { id, options }: LearnerSettings['environment']): Promise<Result> {
  const task = player === 'random' ? {} : await import(unnamed(env))
  const heuristic = player === 'idle' ? () => task.idle : task.heuristic
  const vector = makeVectorEnv(id, 1, options)
  let [ended, action] = [0, 0]
  const { returns } = sampleVector(vector, {
    ...{ seed, random: seededRandom(seed), steps: Infinity, nowMs: () => 0, continues: () => ended < episodes },
    hear({ observations, terminated, truncated }) {
      ended += terminated[0]! | truncated[0]!
      action = heuristic?.(observations)
    },
    choose: (actions) => heuristic && actions.fill(action),
  })
  vector.close()
  return { figures: { greedy: mean(returns) } }
}
