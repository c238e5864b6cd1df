/** Ape-X's hyperparameters: the paper's exponents, with rates and sizes for small environments on one machine. */
import {
  COMMON,
  type DefaultRanges,
  type HyperparameterRules,
  OFF_POLICY,
  OFF_POLICY_UNMATCHED,
  SEARCHED,
  type Unmatched,
  type ValuesOf,
} from '../rules.ts'

export const HYPERPARAMETERS = {
  environments: { ...COMMON.environments, about: 'parallel environments, each with its own epsilon' },
  rolloutLength: OFF_POLICY.rolloutLength,
  updatesPerStep: { ...OFF_POLICY.updatesPerStep, initial: 0.5 },
  learningStarts: OFF_POLICY.learningStarts,
  batchSize: { ...OFF_POLICY.batchSize, initial: 64 },
  replayCapacity: OFF_POLICY.replayCapacity,
  byteObservations: OFF_POLICY.byteObservations,
  nStep: { kind: 'integer', initial: 3, min: 1, max: 1_000, sb3: 'n_steps', about: 'steps of the n-step return' },
  gamma: COMMON.gamma,
  priorityExponent: { kind: 'number', initial: 0.6, min: 0, max: 1, about: 'alpha of prioritised replay; 0: uniform' },
  importanceExponent: { kind: 'number', initial: 0.4, min: 0, max: 1, mutable: true, about: 'beta of the importance weights; 0: none' },
  epsilonBase: { kind: 'number', initial: 0.4, min: 1e-6, max: 1, mutable: true, about: 'epsilon of the environment that explores most' },
  epsilonExponent: {
    kind: 'number',
    initial: 7,
    min: 0,
    max: 1_000,
    about: 'the environment that explores least has epsilonBase^(1 + this)',
  },
  targetPeriod: {
    kind: 'integer',
    initial: 500,
    min: 1,
    max: 1e9,
    mutable: true,
    about: 'gradient steps between copies to the target network',
  },
  huberThreshold: {
    kind: 'optional',
    initial: 1,
    min: 1e-6,
    max: 1e6,
    mutable: true,
    about: 'error beyond which the loss is linear; null: squared loss',
  },
  learningRate: { ...COMMON.learningRate, initial: 5e-4 },
  finalLearningRate: { ...COMMON.finalLearningRate, initial: 5e-4 },
  maxGradientNorm: { ...COMMON.maxGradientNorm, initial: 10 },
  optimiser: COMMON.optimiser,
  optimiserDecay: COMMON.optimiserDecay,
  optimiserEpsilon: COMMON.optimiserEpsilon,
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

export const SEARCH: DefaultRanges = {
  learningRate: SEARCHED.learningRate,
  gamma: SEARCHED.gamma,
  epsilonBase: { scale: 'log', ends: [0.1, 0.8] },
  targetPeriod: { scale: 'log', factor: 25 },
  updatesPerStep: SEARCHED.updatesPerStep,
}

export const UNMATCHED: Unmatched = [
  ...OFF_POLICY_UNMATCHED,
  {
    names: ['target_update_interval', 'target_network_frequency'],
    about: 'it counts environment steps; set targetPeriod, which counts gradient steps, to it times updatesPerStep',
  },
  { names: ['tau'], about: 'the target network is a full copy (tau = 1), made every targetPeriod gradient steps' },
  {
    names: ['exploration_fraction', 'exploration_initial_eps', 'exploration_final_eps', 'start_e', 'end_e'],
    about: 'epsilon has no schedule; each environment keeps its own, given by epsilonBase and epsilonExponent',
  },
]
