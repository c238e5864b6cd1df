/** A2C's hyperparameters, with Stable-Baselines3's defaults where it has a counterpart. */
import { COMMON, type DefaultRanges, type HyperparameterRules, SEARCHED, type Unmatched, type ValuesOf } from '../rules.ts'

export const HYPERPARAMETERS = {
  environments: COMMON.environments,
  rolloutLength: COMMON.rolloutLength,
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
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

export const SEARCH: DefaultRanges = {
  learningRate: SEARCHED.learningRate,
  gamma: SEARCHED.gamma,
  entropyCoefficient: SEARCHED.entropyCoefficient,
  lambda: { scale: 'linear', ends: [0.8, 1] },
}

export const UNMATCHED: Unmatched = [
  { names: ['rms_prop_eps'], about: 'optimiserEpsilon is added inside the square root, as by RMSpropTFLike; PyTorch adds it outside' },
]
