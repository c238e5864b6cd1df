/**
 * A leaking tank, with the changes of an environment that must not change what is learned. Pumping costs at once, and the level pays up to 0.5 a
 * step for about 20 steps. Importing this file registers the environments.
 */

import { createEngine } from '../../src/engines/create.ts'
import { instanceSeed, seedsFrom } from '../../src/envs/contract/seeds.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { preset } from '../../src/learn/presets.ts'
import type { Task } from '../../src/learn/task.ts'
import { planTask } from '../../src/learn/task-plan.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { presetSettings } from './preset-settings.ts'

/** Holding the level at 0.5 takes a quarter of the steps for pumping, and so returns 0.25 a step. */
export const GOOD_SCORE = 0.22

export interface Changes {
  readonly length?: number
  readonly continuous?: boolean
  readonly rewardScale?: number
  readonly rewardOffset?: number
  readonly observationScale?: number
  readonly observationOffset?: number
  /** The step of the first instance at which it gives -1e9. */
  readonly absurdRewardAt?: number
  readonly absurdObservationAt?: number
  readonly terminates?: boolean
  /** Steps after which a reward is paid; the last step pays what is still owed. */
  readonly delay?: number
  /** Steps for each usual one. */
  readonly fineness?: number
}

let instances = 0

function tank(changes: Changes): Environment {
  const { length = 200, rewardScale = 1, rewardOffset = 0, observationScale = 1, observationOffset = 0, delay = 0, fineness = 1 } = changes
  const isFirst = instances++ === 0
  let random = seededRandom(0)
  let level = 0
  let step = 0
  let total = 0
  let owed: number[] = []
  const debt = () => owed.reduce((sum, each) => sum + each, 0)
  const observe = () => Float32Array.of(level, debt()).map((value) => observationScale * value + observationOffset)
  return {
    observationSpace: boxSpace([2], -Infinity, Infinity),
    actionSpace: changes.continuous ? boxSpace([1], 0, 1) : { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      ;[level, step, owed] = [0.5 * random.uniform(), 0, []]
      return { observation: observe(), info: {} }
    },
    step(action) {
      const pumped = Math.max(0, Math.min(1, typeof action === 'number' ? action : action[0]!))
      level += (0.1 * pumped - 0.05 * level) / fineness
      owed.push((Math.min(level, 0.5) - pumped) / fineness)
      const isLast = ++step === length * fineness
      const paid = isLast ? debt() : owed.length > delay ? owed.shift()! : 0
      if (isLast) owed = []
      const observation = observe()
      total++
      if (isFirst && total === changes.absurdObservationAt) observation[0] = -1e9
      const reward = isFirst && total === changes.absurdRewardAt ? -1e9 : rewardScale * paid + rewardOffset
      const terminated = isLast && changes.terminates === true
      return { observation, reward, terminated, truncated: isLast && !terminated, info: {} }
    },
    close() {},
  }
}

registerEnv('Toy/Tank', (options) => tank(options))

/** The settings that a new run of so many steps gets by default, but for `hyperparameters` and `choices`. */
export function defaultSettings(
  algorithm: string,
  environment: LearnerSettings['environment'],
  steps: number,
  hyperparameters: Task['hyperparameters'] = {},
  choices: Partial<Task> = {},
): LearnerSettings {
  const plan = planTask({
    algorithm,
    environment: environment.id,
    environmentOptions: environment.options,
    preset: 'modern',
    horizonSteps: steps,
    hyperparameters: { ...preset(algorithm, environment.id, choices.preset ?? 'modern').hyperparameters, ...hyperparameters },
    given: Object.keys(hyperparameters),
    ...choices,
  })
  return {
    ...presetSettings('ppo', 'CartPole-v1'),
    environment,
    wrappers: plan.wrappers,
    network: plan.network,
    algorithm: { id: algorithm, hyperparameters: plan.hyperparameters, horizonSteps: steps },
  }
}

export async function trained(settings: LearnerSettings): Promise<LearnerCore> {
  instances = 0
  const learner = await createLearner(settings)
  while (learner.steps < settings.algorithm.horizonSteps) learner.update()
  return learner
}

const GREEDY = { episodes: 8, deterministic: true, seed: 9 }

/** The seeds of the episodes that `greedyReturn` plays. */
export const GREEDY_SEEDS = Array.from({ length: GREEDY.episodes }, (_, episode) => instanceSeed(seedsFrom(GREEDY.seed) + episode))

/** The mean return of greedy actions in an environment with these options. */
export async function greedyReturn(
  learner: LearnerCore,
  settings: LearnerSettings,
  options = settings.environment.options,
): Promise<number> {
  const parameters = new Float32Array(learner.description.parameterCount)
  learner.snapshot({ parameters, target: null })
  const vector = wrapVector(makeVectorEnv(settings.environment.id, 4, options), settings.wrappers)
  const evaluator = new Evaluator(vector, settings.network, await createEngine('wasm', { deterministic: true }))
  const { mean } = evaluator.evaluate({ parameters, normalisers: learner.normalisers().all }, GREEDY)
  evaluator.dispose()
  return mean
}

/** Trains on the changed tank. The score is the greedy return for each usual step, in the usual rewards: near 0.02 without pumping, and 0.25 at best. */
export async function tankScore(
  algorithm: string,
  changes: Changes,
  steps: number,
  hyperparameters = {},
  choices: Partial<Task> = {},
  seed?: number,
) {
  const usual = defaultSettings(algorithm, { id: 'Toy/Tank', options: { ...changes } }, steps, hyperparameters, choices)
  const settings = seed === undefined ? usual : { ...usual, actorSeed: seed }
  const learner = await trained(settings)
  const { rewardScale: _, rewardOffset: __, absurdRewardAt: ___, absurdObservationAt: ____, ...kept } = changes
  const score = (await greedyReturn(learner, settings, kept)) / (changes.length ?? 200)
  const { absurd, returnMean } = learner.progress(false, null)
  const normalisers = learner.normalisers().all
  learner.dispose()
  return { score, absurd, returnMean, normalisers }
}
