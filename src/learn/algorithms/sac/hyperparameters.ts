/** SAC's hyperparameters, with Stable-Baselines3's defaults except for learningStarts and replayCapacity. */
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
  environments: { ...COMMON.environments, initial: 1 },
  rolloutLength: OFF_POLICY.rolloutLength,
  updatesPerStep: OFF_POLICY.updatesPerStep,
  learningStarts: OFF_POLICY.learningStarts,
  batchSize: OFF_POLICY.batchSize,
  replayCapacity: { ...OFF_POLICY.replayCapacity, initial: 300_000 },
  byteObservations: OFF_POLICY.byteObservations,
  gamma: COMMON.gamma,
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
    added: true,
    about: 'updates of the critics for each one of the actor',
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
  entropyPerAction: { kind: 'number', initial: -1, min: -100, max: 1, mutable: true, added: true, about: 'see targetEntropy' },
  learningRate: COMMON.learningRate,
  finalLearningRate: COMMON.finalLearningRate,
  maxGradientNorm: { ...COMMON.maxGradientNorm, initial: null },
  optimiserDecay: COMMON.optimiserDecay,
  optimiserEpsilon: { ...COMMON.optimiserEpsilon, initial: 1e-8 },
} as const satisfies HyperparameterRules

export type Hyperparameters = ValuesOf<typeof HYPERPARAMETERS>

export const SEARCH: DefaultRanges = {
  learningRate: SEARCHED.learningRate,
  gamma: SEARCHED.gamma,
  entropyPerAction: { scale: 'linear', ends: [-2, 0.5], unless: 'targetEntropy' },
  targetShare: { scale: 'log', ends: [0.002, 0.05] },
  updatesPerStep: SEARCHED.updatesPerStep,
}

export const UNMATCHED: Unmatched = [
  ...OFF_POLICY_UNMATCHED,
  { names: ['ent_coef', 'alpha', 'autotune'], about: 'the entropy coefficient is always learned; set targetEntropy' },
  { names: ['policy_lr', 'q_lr'], about: 'actor and critics share one optimiser; set learningRate' },
  {
    names: ['target_update_interval', 'target_network_frequency', 'policy_frequency'],
    about:
      'the target critics follow at every gradient step, and targetShare is tau; actorPeriod delays the actor, without repeating its updates',
  },
  { names: ['n_steps'], about: 'returns are always one-step; rolloutLength is the number of steps between rounds of updates' },
]
