/**
 * A3C's hyperparameters: the number of workers, and A2C's for each worker. There is no `policyLag` or correlated noise,
 * and the optimiser is always RMSprop.
 */
import { HYPERPARAMETERS as A2C } from '../a2c/hyperparameters.ts'
import type { HyperparameterRules, ValuesOf } from '../rules.ts'

const { optimiser: _, policyLag: _lag, noiseCorrelation: _share, noiseSteps: _steps, ...FROM_A2C } = A2C

export const HYPERPARAMETERS = {
  ...FROM_A2C,
  workers: { kind: 'integer', initial: 4, min: 1, max: 256, about: 'workers that take turns where there are no actor threads' },
  environments: { kind: 'integer', initial: 4, min: 1, max: 4096, about: 'parallel environments of each worker' },
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>
