/** SAC's hyperparameters, with Stable-Baselines3's defaults except for learningStarts, replayCapacity and orthogonalInit. */
import { type Conversions, gsdeConversions, offPolicyConversions, only } from '../conversions.ts'
import type { Counterpart } from '../definition.ts'
import { COMMON, type DefaultRanges, type HyperparameterRules, OFF_POLICY, SEARCHED, type ValuesOf } from '../rules.ts'

export const HYPERPARAMETERS = {
  environments: { ...COMMON.environments, initial: 1 },
  rolloutLength: OFF_POLICY.rolloutLength,
  updatesPerStep: OFF_POLICY.updatesPerStep,
  learningStarts: OFF_POLICY.learningStarts,
  batchSize: OFF_POLICY.batchSize,
  replayCapacity: { ...OFF_POLICY.replayCapacity, initial: 300_000 },
  demonstrationShare: OFF_POLICY.demonstrationShare,
  criticWarmupSteps: {
    kind: 'integer',
    initial: 0,
    min: 0,
    max: 1e12,
    about: 'steps after learningStarts in which only the critics learn; above 0, the first actions are not random. Set by demonstrations',
  },
  imitationUpdates: {
    kind: 'integer',
    initial: 0,
    min: 0,
    max: 1e12,
    about: 'gradient steps over which the imitation of demonstrations fades, if half of horizonSteps has fewer. Set by demonstrations',
  },
  hindsight: OFF_POLICY.hindsight,
  centreValues: OFF_POLICY.centreValues,
  gamma: COMMON.gamma,
  gammaWarmupSteps: COMMON.gammaWarmupSteps,
  targetShare: {
    kind: 'number',
    initial: 0.005,
    min: 1e-9,
    max: 1,
    mutable: true,
    sb3: 'tau',
    cleanRl: 'tau',
    about: 'coefficient of the soft (Polyak) update of the target critics',
  },
  actorPeriod: {
    kind: 'integer',
    initial: 1,
    min: 1,
    max: 1_000,
    about: 'updates of the critics for each one of the actor',
  },
  imageShift: {
    kind: 'number',
    initial: 0,
    min: 0,
    max: 0.25,
    about: "largest random shift of a batch's camera images (DrQ) as a share of their sides, until 85 % of horizonSteps",
  },
  targetEntropy: {
    kind: 'optional',
    initial: null,
    min: -10_000,
    max: 10_000,
    mutable: true,
    sb3: 'target_entropy',
    theirValues: { auto: null },
    about: 'entropy in nats that the entropy coefficient is tuned for; null: entropyPerAction times the action dimension',
  },
  entropyPerAction: { kind: 'number', initial: -1, min: -100, max: 1, mutable: true, about: 'see targetEntropy' },
  learningRate: COMMON.learningRate,
  finalLearningRate: COMMON.finalLearningRate,
  maxGradientNorm: { ...COMMON.maxGradientNorm, initial: null },
  optimiserDecay: COMMON.optimiserDecay,
  optimiserEpsilon: { ...COMMON.optimiserEpsilon, initial: 1e-8 },
  noiseCorrelation: COMMON.noiseCorrelation,
  noiseSteps: COMMON.noiseSteps,
  orthogonalInit: COMMON.orthogonalInit,
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

export const SEARCH: DefaultRanges = {
  learningRate: SEARCHED.learningRate,
  gamma: SEARCHED.gamma,
  entropyPerAction: { scale: 'linear', ends: [-2, 0.5], unless: 'targetEntropy' },
  targetShare: { scale: 'log', ends: [0.002, 0.05] },
  updatesPerStep: SEARCHED.updatesPerStep,
}

export const SB3: Counterpart = {
  ...{ critic: 'qf', layers: [256, 256], activation: 'relu', period: 500 },
  hyperparameters: { orthogonalInit: false },
  defaults: {
    ...{ gamma: 0.99, buffer_size: 1_000_000, learning_starts: 100, gradient_steps: 1 },
    ...{ n_envs: 1, learning_rate: 3e-4, batch_size: 256, tau: 0.005, train_freq: 1, target_entropy: 'auto' },
  },
}

export const CONVERSIONS: Conversions = [
  ...offPolicyConversions(1),
  {
    names: ['ent_coef', 'alpha'],
    about: 'the entropy coefficient is always learned, so only auto is accepted; set targetEntropy',
    convert: only('auto'),
  },
  { names: ['autotune'], about: 'only True is accepted', convert: only(true) },
  { names: ['n_critics'], about: 'only 2 is accepted', convert: only(2) },
  ...gsdeConversions(false),
  { names: ['policy_lr', 'q_lr'], about: 'actor and critics share one optimiser; set learningRate' },
  {
    names: ['target_update_interval', 'target_network_frequency'],
    about: 'the target critics follow at every gradient step, so only 1 is accepted',
    convert: only(1),
  },
  { names: ['policy_frequency'], about: 'actorPeriod delays the actor, without repeating its updates' },
  {
    names: ['n_steps'],
    about: 'returns are always one-step; rolloutLength is the number of steps between rounds of updates',
    convert: only(1),
  },
]
