/**
 * A2C's hyperparameters, with Stable-Baselines3's defaults where it has a counterpart, except that there are 8 environments instead of 1.
 */
import { type Conversions, gsdeConversions } from '../conversions.ts'
import type { Counterpart } from '../definition.ts'
import { COMMON, type DefaultRanges, type HyperparameterRules, SEARCHED, type ValuesOf } from '../rules.ts'

export const HYPERPARAMETERS = {
  environments: COMMON.environments,
  rolloutLength: COMMON.rolloutLength,
  policyLag: COMMON.policyLag,
  gamma: COMMON.gamma,
  lambda: COMMON.lambda,
  learningRate: { ...COMMON.learningRate, initial: 7e-4 },
  finalLearningRate: { ...COMMON.finalLearningRate, initial: 7e-4 },
  entropyCoefficient: COMMON.entropyCoefficient,
  valueCoefficient: COMMON.valueCoefficient,
  maxGradientNorm: COMMON.maxGradientNorm,
  normaliseAdvantages: {
    kind: 'boolean',
    initial: false,
    sb3: 'normalize_advantage',
    cleanRl: 'norm_adv',
    about: 'standardise advantages over the rollout',
  },
  optimiser: { ...COMMON.optimiser, initial: 'rmsprop' },
  optimiserDecay: { ...COMMON.optimiserDecay, initial: 0.99 },
  optimiserEpsilon: COMMON.optimiserEpsilon,
  noiseCorrelation: COMMON.noiseCorrelation,
  noiseSteps: COMMON.noiseSteps,
  orthogonalInit: COMMON.orthogonalInit,
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

export const SEARCH: DefaultRanges = {
  learningRate: SEARCHED.learningRate,
  gamma: SEARCHED.gamma,
  entropyCoefficient: SEARCHED.entropyCoefficient,
  lambda: { scale: 'linear', ends: [0.8, 1] },
}

export const SB3: Counterpart = {
  ...{ critic: 'vf', layers: [64, 64], activation: 'tanh', period: 10 },
  hyperparameters: {},
  defaults: {
    ...{ n_envs: 1, gamma: 0.99, ent_coef: 0, vf_coef: 0.5, max_grad_norm: 0.5 },
    ...{ learning_rate: 7e-4, n_steps: 5, gae_lambda: 1, normalize_advantage: false, use_rms_prop: true },
  },
}

export const CONVERSIONS: Conversions = [
  ...gsdeConversions(true),
  { names: ['rms_prop_eps'], about: 'optimiserEpsilon is added inside the square root, as by RMSpropTFLike; PyTorch adds it outside' },
  {
    names: ['use_rms_prop'],
    about: 'True sets optimiser to rmsprop, and False to adam',
    convert: (value) => (value === true ? { optimiser: 'rmsprop' } : value === false ? { optimiser: 'adam', optimiserDecay: 0.999 } : null),
  },
  {
    names: ['optimizer_class'],
    about: 'only RMSpropTFLike is accepted',
    convert: (value) => (String(value).endsWith('RMSpropTFLike') ? { optimiser: 'rmsprop' } : null),
  },
]
