/** PPO's hyperparameters, mostly with Stable-Baselines3's defaults. A rollout's 2,048 steps come from 8 environments instead of 1. */
import { type Conversions, gsdeConversions } from '../conversions.ts'
import type { Counterpart } from '../definition.ts'
import { COMMON, type DefaultRanges, type HyperparameterRules, SEARCHED, type ValuesOf } from '../rules.ts'

export const HYPERPARAMETERS = {
  environments: COMMON.environments,
  rolloutLength: { ...COMMON.rolloutLength, initial: 256 },
  batchSize: {
    kind: 'integer',
    initial: 64,
    min: 1,
    max: 65_536,
    sb3: 'batch_size',
    cleanRl: 'minibatch_size',
    about: 'minibatch size; at most the whole rollout',
  },
  epochs: {
    kind: 'integer',
    initial: 10,
    min: 1,
    max: 1_000,
    mutable: true,
    sb3: 'n_epochs',
    cleanRl: 'update_epochs',
    about: 'passes over each rollout',
  },
  policyLag: COMMON.policyLag,
  gamma: COMMON.gamma,
  lambda: { ...COMMON.lambda, initial: 0.95 },
  learningRate: COMMON.learningRate,
  finalLearningRate: COMMON.finalLearningRate,
  clipRange: {
    kind: 'number',
    initial: 0.2,
    min: 1e-6,
    max: 10,
    mutable: true,
    sb3: 'clip_range',
    cleanRl: 'clip_coef',
    about: 'epsilon of the clipped surrogate at the start of its linear schedule',
  },
  finalClipRange: { kind: 'number', initial: 0.2, min: 1e-6, max: 10, mutable: true, about: 'clip range from horizonSteps on' },
  valueClipRange: {
    kind: 'optional',
    initial: null,
    min: 1e-6,
    max: 1e6,
    mutable: true,
    sb3: 'clip_range_vf',
    about: 'clip range of the value function; null: no clipping',
  },
  entropyCoefficient: COMMON.entropyCoefficient,
  valueCoefficient: COMMON.valueCoefficient,
  maxGradientNorm: COMMON.maxGradientNorm,
  normaliseAdvantages: {
    kind: 'choice',
    initial: 'auto',
    choices: ['auto', 'always', 'never', 'running'],
    sb3: 'normalize_advantage',
    cleanRl: 'norm_adv',
    theirValues: { true: 'always', false: 'never' },
    about:
      'standardise advantages over each minibatch; auto: where it has 64 samples or more; running: over each rollout, with no less than the variance of recent ones',
  },
  targetKl: {
    kind: 'optional',
    initial: null,
    min: 1e-9,
    max: 1e3,
    mutable: true,
    sb3: 'target_kl',
    about: 'the updates on a rollout stop at 1.5 times this approximate KL divergence; null: never',
  },
  adaptiveKl: {
    kind: 'optional',
    initial: null,
    min: 1e-9,
    max: 1e3,
    added: true,
    about:
      "the policy's learning rate is lowered to keep an iteration's approximate KL divergence at this, which falls with the schedule; null: never",
  },
  logStdRate: {
    kind: 'number',
    initial: 2,
    min: 0,
    max: 100,
    added: true,
    about: 'with adaptiveKl, the learning rate of the log standard deviation, as a multiple of the scheduled rate',
  },
  noiseCorrelation: COMMON.noiseCorrelation,
  noiseSteps: COMMON.noiseSteps,
  noiseFadeSteps: {
    kind: 'optional',
    initial: null,
    min: 1,
    max: 1e12,
    added: true,
    about: 'steps of the schedule over which noiseCorrelation falls to 0; null: never',
  },
  explorationSteps: {
    kind: 'integer',
    initial: 0,
    min: 0,
    max: 1e12,
    added: true,
    about: 'steps over which logBarrier, or without it a floor under the entropy, falls away',
  },
  logBarrier: {
    kind: 'number',
    initial: 0,
    min: 0,
    max: 100,
    added: true,
    about: 'first weight of the mean log-probability of the allowed discrete actions, which keeps each of them in use',
  },
  prolongsExploration: {
    kind: 'boolean',
    initial: true,
    added: true,
    about: 'steps in which all episodes have the same return, or rewards are rare, do not count towards explorationSteps',
  },
  noveltyBonus: {
    kind: 'number',
    initial: 0,
    min: 0,
    max: 100,
    added: true,
    about:
      'added to the standardised advantage for the first visit of an observation in an episode, while most episodes have the lowest return',
  },
  criticWarmupSteps: {
    kind: 'integer',
    initial: 0,
    min: 0,
    max: 1e12,
    added: true,
    about: "steps in which only the critic learns; the policy's learning rate then rises over as many. Set by demonstrations",
  },
  adaptiveLambda: {
    kind: 'boolean',
    initial: false,
    added: true,
    about:
      'the lambda in use moves between the given one and 0.99, and rises while actions have later effects that the critic does not foresee',
  },
  leastLambda: {
    kind: 'optional',
    initial: null,
    min: 0,
    max: 1,
    added: true,
    about: 'with adaptiveLambda, lambda falls as far as this while rewards are immediate; null: never below the given one',
  },
  endlessGamma: {
    kind: 'optional',
    initial: null,
    min: 0,
    max: 1,
    added: true,
    about: 'replaces gamma while episodes have ended only by their time limit or at a fixed last step; null: never',
  },
  endlessLambda: {
    kind: 'optional',
    initial: null,
    min: 0,
    max: 1,
    added: true,
    about: 'the same for lambda',
  },
  optimiserMomentum: { kind: 'number', initial: 0.9, min: 0, max: 0.999999, added: true, about: 'beta1 of Adam' },
  optimiserDecay: COMMON.optimiserDecay,
  optimiserEpsilon: COMMON.optimiserEpsilon,
  orthogonalInit: COMMON.orthogonalInit,
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

export const SEARCH: DefaultRanges = {
  learningRate: SEARCHED.learningRate,
  gamma: SEARCHED.gamma,
  entropyCoefficient: SEARCHED.entropyCoefficient,
  lambda: { scale: 'horizon', ends: [0.8, 0.99] },
  clipRange: { scale: 'log', ends: [0.1, 0.4] },
  epochs: { scale: 'log', ends: [2, 16] },
}

export const SB3: Counterpart = {
  ...{ critic: 'vf', layers: [64, 64], activation: 'tanh', period: 64 },
  hyperparameters: {},
  defaults: {
    ...{ n_envs: 1, gamma: 0.99, ent_coef: 0, vf_coef: 0.5, max_grad_norm: 0.5 },
    ...{ learning_rate: 3e-4, n_steps: 2048, batch_size: 64, n_epochs: 10, gae_lambda: 0.95 },
    ...{ clip_range: 0.2, clip_range_vf: null, normalize_advantage: true, target_kl: null },
  },
}

export const CONVERSIONS: Conversions = [
  ...gsdeConversions(true),
  { names: ['num_minibatches'], about: 'set batchSize to num_envs * num_steps / num_minibatches' },
  { names: ['anneal_lr'], about: 'set finalLearningRate, which is reached at horizonSteps' },
  { names: ['clip_vloss'], about: 'set valueClipRange to the clip range, or to null' },
]
