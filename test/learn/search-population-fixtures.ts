import { createEngine } from '../../src/engines/create.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { defaultSpace } from '../../src/learn/search/ranges.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import type { SearchSpace } from '../../src/ports/search-space.ts'
import { toySettings } from './toy.ts'

type Values = Readonly<Record<string, HyperValue>>

const engine = await createEngine('wasm', { deterministic: true })
export const LAYERS = [{ kind: 'dense', units: 16, activation: 'tanh' }] as const
const OFF_POLICY = { environments: 2, learningStarts: 20, replayCapacity: 500, batchSize: 8, updatesPerStep: 0.5 }
const SMALL: Readonly<Record<string, Values>> = {
  ppo: { environments: 4, rolloutLength: 16, batchSize: 32, epochs: 4, learningRate: 0.01, finalLearningRate: 0.01 },
  a2c: { environments: 4, rolloutLength: 8 },
  sac: OFF_POLICY,
  apex: { ...OFF_POLICY, targetPeriod: 7 },
}
export const NORMALISED = ['normaliseObservations', 'normaliseRewards'].map((id) => ({ id, options: {} }))

/** `space` null: no search. */
export function learner(
  id: string,
  horizonSteps: number,
  changes: Values = {},
  space?: SearchSpace | null,
  more: Partial<LearnerSettings> = {},
) {
  const environment = id === 'sac' ? 'Pendulum-v1' : 'CartPole-v1'
  const hyperparameters = { ...SMALL[id], ...changes }
  const plan = { ...preset(id, environment).network, torso: LAYERS, head: [] }
  const settings: LearnerSettings = {
    ...toySettings('Toy/Choice'),
    environment: { id: environment, options: {} },
    wrappers: [],
    threshold: null,
    algorithm: { id, hyperparameters, horizonSteps },
    network: presetNetwork(id, plan, environment, {}, []),
    ...(space === null ? {} : { search: { space: space ?? defaultSpace(id, hyperparameters), self: 'me', isCreator: true } }),
  }
  return createLearner({ ...settings, ...more }, engine)
}

export function train(core: LearnerCore, steps: number): LearnerCore {
  while (core.steps < steps) core.update()
  return core
}
