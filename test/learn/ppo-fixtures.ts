import type { BoxSpace, Space } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import { toySettings } from './toy.ts'

export const OBSERVED: BoxSpace = { kind: 'box', shape: [2], low: Float32Array.of(-1, -1), high: Float32Array.of(1, 1) }
export const THREE: Space = { kind: 'discrete', n: 3 }

/** Episodes of one step that pay 1 and end in the ways that the options say. */
registerEnv('Toy/Once', ({ terminated, truncated }) => ({
  observationSpace: OBSERVED,
  actionSpace: THREE,
  reset: () => ({ observation: Float32Array.of(1, 0), info: {} }),
  step: () => ({
    observation: Float32Array.of(1, 0),
    reward: 1,
    terminated: terminated === true,
    truncated: truncated === true,
    info: {},
  }),
  close() {},
}))

export function settings(id: string, hyperparameters: Readonly<Record<string, HyperValue>> = {}, changes: Partial<LearnerSettings> = {}) {
  const own = { environments: 4, rolloutLength: 8, batchSize: 16, epochs: 4, learningRate: 0.01, finalLearningRate: 0.005 }
  const algorithm = { id: 'ppo', hyperparameters: { ...own, ...hyperparameters }, horizonSteps: 10_000 }
  return toySettings(id, {}, { algorithm, ...changes })
}
