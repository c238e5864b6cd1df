/** One learner without a peer around it. CPU seconds are those of this process, without evaluations and without Python. */

import { parse } from 'yaml'
import { createEngine } from '../../../src/engines/create.ts'
import { newRunOptions } from '../../../src/envs/python/tasks/atari.ts'
import { findEnvironment, makeVectorEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import { ALGORITHMS } from '../../../src/learn/algorithms/registry.ts'
import type { PacedCore } from '../../../src/learn/calls.ts'
import { Evaluator } from '../../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../../src/learn/learner.ts'
import { preset } from '../../../src/learn/presets.ts'
import { planTask } from '../../../src/learn/task-plan.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import { SUSTAINED_EPISODES, Sustained } from '../../../src/sim/compare/sustained.ts'
import { chosen, Misuse } from '../../usage.ts'
import type { Result, Run, Setup } from '../runner/study.ts'
import { CpuWatch } from './cpu.ts'

const CURVE_POINTS = 100
/** Steps between evaluations by default: at least so many, and more in a run that would otherwise have over MAX_EVALUATIONS. */
const MIN_EVAL_EVERY = 256
const MAX_EVALUATIONS = 400

export interface LearnerRun extends Run<'algo' | 'env'>, Partial<Pick<Setup, 'flags' | 'fastest' | 'threshold' | 'episodes'>> {
  /** null: the horizon, which is the preset's by default. */
  readonly steps: number | null
  readonly horizon?: number | null
  /** 0: no evaluations during training. */
  readonly evalEvery: number | null
  readonly environmentOptions?: Readonly<Record<string, number>>
}

/** With `episodes` it trains for all its steps and is then evaluated; without, it stops once the threshold is sustained. */
export async function trainLearner(run: LearnerRun, initial?: Float32Array): Promise<{ result: Result; parameters: Float32Array }> {
  const settings = settingsOf(run)
  const { environment, wrappers, network, engine, deterministic, threshold } = settings
  const steps = run.steps ?? settings.algorithm.horizonSteps
  const evalEvery = threshold === null ? 0 : (run.evalEvery ?? Math.max(MIN_EVAL_EVERY, Math.ceil(steps / MAX_EVALUATIONS)))
  const learner = await createLearner(settings)
  if (initial !== undefined) learner.adopt({ parameters: initial, target: null, version: 0, steps: 0, normalisers: [] })
  const played = wrapVector(makeVectorEnv(environment.id, SUSTAINED_EPISODES, environment.options), wrappers)
  const evaluator = new Evaluator(played, network, await createEngine(engine, { deterministic }))
  const watch = new CpuWatch()
  const evaluate = (episodes: number, greedy: boolean, index: number) =>
    watch.without(
      () => evaluator.evaluate(replicaOf(learner), { episodes, deterministic: greedy, seed: evaluationSeed(run.seed, index) }).mean,
    )
  const trainingReturn = () => learner.progress(false, null).returnMean ?? Number.NaN
  const returns = new Sustained(threshold ?? Infinity)
  const curve: [number, number][] = []
  let sustained: typeof NOT_SUSTAINED | null = null
  while (learner.steps < steps && (run.episodes !== undefined || sustained === null)) {
    learner.update()
    if (learner.steps >= ((curve.length + 1) * steps) / CURVE_POINTS) curve.push([learner.steps, trainingReturn()])
    const index = returns.evaluations.length + 1
    if (evalEvery === 0 || sustained !== null || learner.steps < index * evalEvery) continue
    if (returns.add(learner.steps, evaluate(SUSTAINED_EPISODES, false, index)))
      sustained = { sustainedSteps: learner.steps, sustainedCpuSeconds: watch.seconds }
  }
  const final = run.episodes !== undefined && {
    greedy: evaluate(run.episodes, true, 0),
    sampled: evaluate(run.episodes, false, 0),
    training: trainingReturn(),
    cpuSeconds: watch.seconds,
    solvedSteps: threshold === null ? Number.NaN : (learner.solved?.steps ?? Infinity),
  }
  const figures = { ...final, ...(evalEvery > 0 && (sustained ?? NOT_SUSTAINED)) }
  const { parameters } = replicaOf(learner)
  learner.dispose()
  evaluator.dispose()
  return { result: { figures, curve: curve.filter(([, value]) => !Number.isNaN(value)) }, parameters }
}

const NOT_SUSTAINED = { sustainedSteps: Infinity, sustainedCpuSeconds: Infinity }

/** Far from the seeds of training, and different for each run and evaluation. */
export function evaluationSeed(seed: number, index: number): number {
  return 1_000_000 * (seed + 1) + 1_000 * index
}

export function replicaOf(learner: PacedCore) {
  const parameters = new Float32Array(learner.description.parameterCount)
  learner.snapshot({ parameters, target: null })
  return { parameters, normalisers: learner.normalisers().all }
}

function settingsOf({ algo, env, seed, flags = {}, horizon, fastest, threshold, environmentOptions = {} }: LearnerRun): LearnerSettings {
  const { preset: name, engine = 'wasm', ...set } = flags
  const other = Object.keys(set).find((flag) => !flag.startsWith('set.'))
  if (other !== undefined) throw new Misuse(`A single learner takes preset, engine and set.HYPERPARAMETER, not ${other}`)
  const given = Object.fromEntries(Object.entries(set).map(([flag, value]) => [flag.slice('set.'.length), parse(value)]))
  const tuned = preset(chosen('algo', 'algorithm', algo, ALGORITHMS), env, name)
  const spec = findEnvironment(env)
  const options = newRunOptions(spec.id, environmentOptions)
  const { wrappers, hyperparameters, network } = planTask({
    algorithm: algo,
    environment: spec.id,
    environmentOptions: options,
    ...(name === undefined ? {} : { preset: name }),
    hyperparameters: { ...tuned.hyperparameters, ...given },
    given: Object.keys(given),
    horizonSteps: horizon ?? tuned.horizonSteps,
  })
  return {
    modules: [],
    environment: { id: spec.id, options },
    wrappers,
    algorithm: { id: algo, hyperparameters, horizonSteps: horizon ?? tuned.horizonSteps },
    network,
    weightsSeed: seed,
    actorSeed: seed * 1_000,
    engine: chosen('vary', 'engine', engine, ['wasm', 'tfjs']) as LearnerSettings['engine'],
    deterministic: engine === 'wasm' && !fastest,
    threads: 1,
    actors: 0,
    threshold: threshold ?? spec.threshold,
    untilSteps: null,
  }
}
