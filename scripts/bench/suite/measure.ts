/** One run of the suite: planned as `grapevine start` plans it, and trained by one learner on one thread. */
import { ownEnvironment } from '../../../src/cli/own-environment.ts'
import { withSurvey } from '../../../src/daemon/surveyed.ts'
import { createEngine } from '../../../src/engines/create.ts'
import { sampleVector } from '../../../src/envs/module/sample.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../../src/learn/learner.ts'
import { planRun } from '../../../src/peer/joining/create.ts'
import { learnerSettings } from '../../../src/peer/run/run.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import type { NewRun } from '../../../src/settings/new-run.ts'
import { resolveSettings } from '../../../src/settings/settings.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { CpuWatch, descendants } from '../measures/cpu.ts'
import { evaluationSeed, replicaOf } from '../measures/learner.ts'
import { requirePython } from '../python/program.ts'
import { mean } from '../runner/statistics.ts'
import type { Result, Run } from '../runner/study.ts'
import { type SuiteTask, unnamed } from './tasks.ts'

export interface SuiteRun extends Run<'flags'>, SuiteTask {
  /** Absent: Grapevine, which does not get the environment's name. */
  readonly player?: 'named' | 'sb3' | 'random' | 'heuristic'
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
  const settings = await settingsOf(run)
  const { id, options } = settings.environment
  const played = { id, options: { ...options, ...(maxEpisodeSteps && { maxEpisodeSteps }) } }
  return player === 'random' || player === 'heuristic' ? play(run, played) : train(run, settings, played)
}

async function settingsOf({ env, steps, seed, flags, player }: SuiteRun): Promise<LearnerSettings> {
  const own = await ownEnvironment(player === 'named' ? env : unnamed(env))
  const { set = [], plain = [] } = Object.groupBy(Object.entries(flags), ([name]) => (name.startsWith('set.') ? 'set' : 'plain'))
  const assigned = [`horizonSteps=${steps}`, ...set.map((pair) => pair.join('=').slice('set.'.length))]
  const given = { ...Object.fromEntries(plain), env: own?.id ?? env, seed, until: `steps=${steps}`, set: assigned }
  const modules = own === null ? [] : [own.module]
  const settings = await withSurvey(resolveSettings({ command: 'start', addresses: [], flags: given, file: null, modules, randomSeed: 0 }))
  const { experience: _, ...plan } = planRun((settings.run as { newRun: NewRun }).newRun, seededRandom(seed), 'suite')
  return { ...learnerSettings(plan, settings, 'suite', false), deterministic: true }
}

async function train(
  { steps, seed, episodes }: SuiteRun,
  settings: LearnerSettings,
  played: LearnerSettings['environment'],
): Promise<Result> {
  const learner = await createLearner(settings)
  const vector = wrapVector(makeVectorEnv(played.id, EVALUATED_SIDE_BY_SIDE, played.options), settings.wrappers)
  const evaluator = new Evaluator(vector, settings.network, await createEngine('wasm', { deterministic: true }))
  const watch = new CpuWatch(descendants())
  const curve = EVALUATED_AT.map((share, i): [number, number, number] => {
    while (learner.steps < share * steps) learner.update()
    const options = { episodes: share === 1 ? episodes : Math.ceil(episodes / 4), deterministic: true, seed: evaluationSeed(seed, i) }
    return [Math.round(share * steps), watch.without(() => evaluator.evaluate(replicaOf(learner), options).mean), watch.seconds]
  })
  const figures = { greedy: curve.at(-1)![1], cpuSeconds: watch.seconds, megabytes: process.resourceUsage().maxRSS / 1_024 }
  learner.dispose()
  evaluator.dispose()
  return { figures, curve }
}

/** Random actions, or those of the `heuristic` that the task's module exports. */
async function play({ env, seed, episodes, player }: SuiteRun, { id, options }: LearnerSettings['environment']): Promise<Result> {
  const { heuristic } = player === 'heuristic' ? await import(unnamed(env)) : { heuristic: null }
  const vector = makeVectorEnv(id, 1, options)
  let [ended, action] = [0, 0]
  const { returns } = sampleVector(vector, {
    ...{ seed, random: seededRandom(seed), steps: Infinity, nowMs: () => 0, goOn: () => ended < episodes },
    hear({ observations, terminated, truncated }) {
      ended += terminated[0]! | truncated[0]!
      action = heuristic?.(observations)
    },
    choose: (actions) => heuristic && actions.fill(action),
  })
  vector.close()
  return { figures: { greedy: mean(returns) } }
}
