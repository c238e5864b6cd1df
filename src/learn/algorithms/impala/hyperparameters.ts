/**
 * IMPALA's hyperparameters: A2C's (without `policyLag`), those of V-trace, and those of the actors' lag. Losses are means over the rollout,
 * as in A2C, so learning rates are comparable with A2C's.
 */
import { HYPERPARAMETERS as A2C } from '../a2c/hyperparameters.ts'
import type { HyperparameterRules, ValuesOf } from '../rules.ts'

const { policyLag: _, ...FROM_A2C } = A2C

export const HYPERPARAMETERS = {
  ...FROM_A2C,
  rolloutLength: { ...A2C.rolloutLength, initial: 20 },
  lambda: { kind: 'number', initial: 1, min: 0, max: 1, mutable: true, about: 'scales the trace coefficients of V-trace' },
  rhoBar: { kind: 'number', initial: 1, min: 1e-6, max: 1e6, mutable: true, about: 'bound of the importance weights in the value targets' },
  policyRhoBar: {
    kind: 'number',
    initial: 1,
    min: 1e-6,
    max: 1e6,
    mutable: true,
    about: 'bound of the importance weights in the advantages',
  },
  inlineLag: { kind: 'integer', initial: 1, min: 0, max: 1_000, about: 'policy lag in updates where there are no actor threads' },
  maxPolicyLag: {
    kind: 'integer',
    initial: 100,
    min: 1,
    max: 1e6,
    mutable: true,
    about: 'policy lag in updates beyond which a rollout is dropped',
  },
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>
