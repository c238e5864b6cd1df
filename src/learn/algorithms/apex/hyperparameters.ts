/** Ape-X's hyperparameters: the paper's exponents, with rates and sizes for small environments on one machine. */
import { DQN_EXPLORATION } from '../../maths/epsilon.ts'
import { type Conversions, offPolicyConversions, only } from '../conversions.ts'
import type { Counterpart } from '../definition.ts'
import { COMMON, type DefaultRanges, type HyperparameterRules, OFF_POLICY, SEARCHED, type ValuesOf } from '../rules.ts'

const SCHEDULE = ['explorationFraction', 'explorationInitialEps', 'explorationFinalEps']
const OF_SCHEDULE = { kind: 'optional', initial: null, min: 0, max: 1, endsWithRun: true } as const

export const HYPERPARAMETERS = {
  environments: { ...COMMON.environments, about: 'parallel environments, each with its own epsilon' },
  rolloutLength: OFF_POLICY.rolloutLength,
  updatesPerStep: { ...OFF_POLICY.updatesPerStep, initial: 0.5 },
  learningStarts: OFF_POLICY.learningStarts,
  batchSize: { ...OFF_POLICY.batchSize, initial: 64 },
  replayCapacity: OFF_POLICY.replayCapacity,
  demonstrationShare: OFF_POLICY.demonstrationShare,
  hindsight: OFF_POLICY.hindsight,
  centreValues: OFF_POLICY.centreValues,
  normaliseBatches: {
    kind: 'boolean',
    initial: false,
    about: 'store raw observations, and normalise them when a batch is drawn; on in the general defaults',
  },
  nStep: { kind: 'integer', initial: 3, min: 1, max: 1_000, sb3: 'n_steps', about: 'steps of the n-step return' },
  greedyReturns: {
    kind: 'boolean',
    initial: false,
    about: "end an n-step return before an exploring action, as Watkins's Q(lambda) does; off by default if another nStep is given",
  },
  gamma: COMMON.gamma,
  priorityExponent: { kind: 'number', initial: 0.6, min: 0, max: 1, about: 'alpha of prioritised replay; 0: uniform' },
  importanceExponent: { kind: 'number', initial: 0.4, min: 0, max: 1, mutable: true, about: 'beta of the importance weights; 0: none' },
  epsilonBase: {
    kind: 'number',
    initial: 0.4,
    min: 1e-6,
    max: 1,
    mutable: true,
    replacedBy: SCHEDULE,
    about: 'epsilon of the environment that explores most',
  },
  epsilonExponent: {
    kind: 'number',
    initial: 7,
    min: 0,
    max: 1_000,
    replacedBy: SCHEDULE,
    about: 'the environment that explores least has epsilonBase^(1 + this)',
  },
  explorationFraction: {
    ...OF_SCHEDULE,
    sb3: 'exploration_fraction',
    cleanRl: 'exploration_fraction',
    about: `share of horizonSteps over which one epsilon for all environments falls linearly, as in DQN; null: ${DQN_EXPLORATION.fraction} if one of the next two is set, else no schedule`,
  },
  explorationInitialEps: {
    ...OF_SCHEDULE,
    sb3: 'exploration_initial_eps',
    cleanRl: 'start_e',
    about: `epsilon at the start of that schedule; null: ${DQN_EXPLORATION.initial}. Before learningStarts all actions are random. An initial policy starts at the final epsilon`,
  },
  explorationFinalEps: {
    ...OF_SCHEDULE,
    sb3: 'exploration_final_eps',
    cleanRl: 'end_e',
    about: `epsilon from the end of that schedule on; null: ${DQN_EXPLORATION.final}`,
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
  orthogonalInit: COMMON.orthogonalInit,
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

export const SEARCH: DefaultRanges = {
  learningRate: SEARCHED.learningRate,
  gamma: SEARCHED.gamma,
  epsilonBase: { scale: 'log', ends: [0.1, 0.8] },
  targetPeriod: { scale: 'log', factor: 25 },
  updatesPerStep: SEARCHED.updatesPerStep,
}

export const SB3: Counterpart = {
  ...{ layers: [64, 64], activation: 'relu', period: 200 },
  hyperparameters: {
    environments: 1,
    explorationFraction: DQN_EXPLORATION.fraction,
    priorityExponent: 0,
    optimiserEpsilon: 1e-8,
    orthogonalInit: false,
  },
  defaults: {
    ...{ gamma: 0.99, buffer_size: 1_000_000, learning_starts: 100, gradient_steps: 1 },
    ...{ learning_rate: 1e-4, batch_size: 32, train_freq: 4, n_steps: 1, target_update_interval: 10_000, max_grad_norm: 10 },
  },
}

export const CONVERSIONS: Conversions = [
  ...offPolicyConversions(4),
  {
    names: ['target_update_interval', 'target_network_frequency'],
    about: 'it takes a whole number of environment steps, and targetPeriod is the gradient steps made in them',
    convert(interval, given, preset) {
      if (!Number.isInteger(interval) || Number(interval) < 1) return null
      const {
        rolloutLength = 1,
        environments = 1,
        updatesPerStep = preset.updatesPerStep ?? HYPERPARAMETERS.updatesPerStep.initial,
      } = given
      // In Stable-Baselines3, the target network changes only between rounds of updates.
      const steps = Math.max(Number(interval), Number(rolloutLength) * Number(environments))
      return { targetPeriod: Math.round(steps * Number(updatesPerStep)) || 1 }
    },
  },
  { names: ['tau'], about: 'the target network is a full copy (tau = 1), made every targetPeriod gradient steps', convert: only(1) },
]
