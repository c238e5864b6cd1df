/** One run of a small task, planned as `grapevine start` plans it, by these sources or by a patched copy of them. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Environment } from '../../../src/envs/contract/types.ts'
import type { ActingReplica } from '../../../src/learn/evaluate/episode-runner.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import type { NewRun } from '../../../src/settings/new-run.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { CpuWatch } from '../measures/cpu.ts'
import { replicaOf } from '../measures/learner.ts'
import type { Flags, Result } from '../runner/study.ts'
import { chance } from '../tasks/chance.ts'
import { between, changed, clip, type Rule, type SmallTask } from './task.ts'

const MODULES = [
  'daemon/surveyed',
  'engines/create',
  'envs/registry',
  'envs/wrappers/wrap',
  'learn/evaluate/evaluate',
  'learn/learner',
  'peer/joining/create',
  'peer/run/run',
  'settings/settings',
]

type Sources = typeof import('../../../src/daemon/surveyed.ts') &
  typeof import('../../../src/engines/create.ts') &
  typeof import('../../../src/envs/registry.ts') &
  typeof import('../../../src/envs/wrappers/wrap.ts') &
  typeof import('../../../src/learn/evaluate/evaluate.ts') &
  typeof import('../../../src/learn/learner.ts') &
  typeof import('../../../src/peer/joining/create.ts') &
  typeof import('../../../src/peer/run/run.ts') &
  typeof import('../../../src/settings/settings.ts')

/** Policies, rules and random actions all play the episodes of this seed. */
const EVALUATION_SEED = 1_000_000
const EVALUATED_SIDE_BY_SIDE = 8

/** The returns that score 0 and 1, for each task. A process measures only one folder. */
const spans = new Map<SmallTask, readonly [number, number]>()

async function sourcesIn(root: string): Promise<Sources> {
  const modules = await Promise.all(MODULES.map((path) => import(pathToFileURL(join(root, 'src', `${path}.ts`)).href)))
  return Object.assign({}, ...modules)
}

/** `given` has hyperparameters, and may name an `algo` and a `preset`. */
export async function measureIn(root: string, task: SmallTask, seed: number, steps: number, given: Flags): Promise<Result> {
  const { algo = 'ppo', preset, ...flags } = given
  const sources = await sourcesIn(root)
  const { make, maxEpisodeSteps = null } = task
  sources.registerEnv('Small', { make, maxEpisodeSteps })
  const set = [`horizonSteps=${steps}`, ...Object.entries({ ...task.set, ...flags }).map((pair) => pair.join('=').replace(/^set\./, ''))]
  const start = { command: 'start', addresses: [], file: null, modules: [], randomSeed: 0 } as const
  const peer = await sources.withSurvey(
    sources.resolveSettings({ ...start, flags: { env: 'Small', algo, preset, seed, set, until: `steps=${steps}` } }),
  )
  const { experience: _, ...plan } = sources.planRun((peer.run as { newRun: NewRun }).newRun, seededRandom(seed), 'suite')
  const settings = sources.learnerSettings(plan, peer, 'suite', false)
  const learner = await sources.createLearner(settings)
  const watch = new CpuWatch()
  while (learner.steps < steps) learner.update()
  const cpuSeconds = watch.seconds
  const replica = replicaOf(learner)
  const { 'train/gae_lambda': lambda = Number.NaN } = learner.progress(false, null).statistics
  learner.dispose()
  return { figures: { ...(await scorerOf(root, task, settings))(replica), lambda, cpuSeconds } }
}

/** Returns a function that gives the greedy return of a replica, and its score. */
export async function scorerOf(
  root: string,
  task: SmallTask,
  settings: Pick<LearnerSettings, 'environment' | 'wrappers' | 'network'>,
): Promise<(replica: ActingReplica) => { score: number; greedy: number }> {
  const sources = await sourcesIn(root)
  const { make, makeEvaluated = make, maxEpisodeSteps = null, episodes, reference } = task
  const engine = await sources.createEngine('wasm', { deterministic: true })
  const play = (replica: ActingReplica, rule?: Rule): number => {
    sources.registerEnv('Played', {
      make: () => (rule ? ruled(makeEvaluated(), rule) : makeEvaluated()),
      maxEpisodeSteps: task.evaluatedSteps ?? maxEpisodeSteps,
    })
    const played = sources.makeVectorEnv('Played', Math.min(episodes, EVALUATED_SIDE_BY_SIDE), settings.environment.options)
    const vector = sources.wrapVector(played, settings.wrappers)
    return new sources.Evaluator(vector, settings.network, engine).evaluate(replica, {
      episodes,
      deterministic: true,
      seed: EVALUATION_SEED,
    }).mean
  }
  return (replica) => {
    const [zero, one] = spans.get(task) ?? [
      play(replica, baseline(task)),
      typeof reference === 'number' ? reference : play(replica, reference),
    ]
    spans.set(task, [zero, one])
    const greedy = play(replica)
    return { score: (greedy - zero) / (one - zero), greedy }
  }
}

function baseline({ idle, make, baseline: own }: SmallTask): Rule {
  const [random, space] = [chance(0), make().actionSpace]
  if (own !== undefined) return (observation) => own(observation, random)
  if (idle !== undefined) return () => idle
  if (space.kind === 'composite') return () => space.choices.map((n) => Math.floor(n * random()))
  return () => (space.kind === 'discrete' ? Math.floor(space.n * random()) : space.low.map((low) => between(random, low, -low)))
}

/** An environment that ignores its actions, and takes those of `rule`. */
function ruled(inner: Environment, rule: Rule): Environment {
  const space = inner.actionSpace
  let next: ReturnType<Rule> = 0
  const seen = <T extends { readonly observation: Float32Array }>(result: T): T => {
    next = rule(result.observation)
    return result
  }
  const each = (i: number): number => (typeof next === 'number' ? next : next[i]!)
  const action = (): number | Float32Array => {
    if (space.kind === 'composite') return Float32Array.from(space.choices, (_, i) => each(i))
    return space.kind === 'discrete' ? each(0) : space.low.map((low, i) => clip(each(i), low, space.high[i]))
  }
  return changed(inner, { reset: (how) => seen(inner.reset(how)), step: () => seen(inner.step(action())) })
}
