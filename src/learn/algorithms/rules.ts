/**
 * How an algorithm declares its hyperparameters: type, range, default, help, and the names that other libraries have for them. The rules
 * that several algorithms share are here too.
 */
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { SearchScale } from '../../ports/search-space.ts'

interface Described {
  readonly about: string
  /** The hyperparameter's name in Stable-Baselines3, if one has the same meaning. */
  readonly sb3?: string
  /** The hyperparameter's name in CleanRL, if one has the same meaning. */
  readonly cleanRl?: string
  /** Maps values that the other libraries write differently, given as text, to ours. */
  readonly theirValues?: Readonly<Record<string, HyperValue>>
  /** Set if the value may change during a run, so that `--search` may vary it. */
  readonly mutable?: true
  /** This hyperparameter has no effect if any of the listed ones is not null. */
  readonly replacedBy?: readonly string[]
  /**
   * Set if the hyperparameter describes a schedule over the whole run. If the user sets it, all schedules are stretched to the run's
   * length, even if the preset has its own `horizonSteps`.
   */
  readonly endsWithRun?: true
}

export type HyperparameterRule = Described &
  (
    | { readonly kind: 'integer' | 'number'; readonly initial: number; readonly min: number; readonly max: number }
    /** A number, or null to turn the feature off. */
    | { readonly kind: 'optional'; readonly initial: number | null; readonly min: number; readonly max: number }
    | { readonly kind: 'boolean'; readonly initial: boolean }
    | { readonly kind: 'choice'; readonly initial: string; readonly choices: readonly string[] }
  )

export type HyperparameterRules = Readonly<Record<string, HyperparameterRule>>

/**
 * The range that `--search` uses if the user gives none: either `ends`, widened to include the run's value, or a total span of `factor`
 * centred on that value. The hyperparameter is not searched if the one named by `unless` is not null.
 */
export type DefaultRange = { readonly scale: SearchScale; readonly unless?: string } & (
  | { readonly ends: readonly [low: number, high: number] }
  | { readonly factor: number }
)

export type DefaultRanges = Readonly<Record<string, DefaultRange>>

type ValueOf<Rule> = Rule extends { kind: 'integer' | 'number' }
  ? number
  : Rule extends { kind: 'optional' }
    ? number | null
    : Rule extends { kind: 'boolean' }
      ? boolean
      : Rule extends { kind: 'choice'; choices: readonly (infer Choice)[] }
        ? Choice
        : never

/** A valid value for each rule. */
export type ValuesOf<Rules extends HyperparameterRules> = { readonly [Name in keyof Rules]: ValueOf<Rules[Name]> }

/** Completes `given`, which must already be validated, with the defaults. */
export function withDefaults<Rules extends HyperparameterRules>(
  rules: Rules,
  given: Readonly<Record<string, HyperValue>>,
): ValuesOf<Rules> {
  return { ...Object.fromEntries(Object.entries(rules).map(([name, { initial }]) => [name, initial])), ...given } as ValuesOf<Rules>
}

/** Rules that several algorithms share. Each algorithm takes those that it needs, and may override their defaults. */
export const COMMON = {
  environments: { kind: 'integer', initial: 8, min: 1, max: 4096, sb3: 'n_envs', cleanRl: 'num_envs', about: 'parallel environments' },
  rolloutLength: {
    kind: 'integer',
    initial: 5,
    min: 1,
    max: 65_536,
    sb3: 'n_steps',
    cleanRl: 'num_steps',
    about: 'steps of each environment per rollout',
  },
  gamma: { kind: 'number', initial: 0.99, min: 0, max: 1, mutable: true, sb3: 'gamma', cleanRl: 'gamma', about: 'discount factor' },
  lambda: {
    kind: 'number',
    initial: 1,
    min: 0,
    max: 1,
    mutable: true,
    sb3: 'gae_lambda',
    cleanRl: 'gae_lambda',
    about: 'lambda of generalised advantage estimation; 1: n-step returns',
  },
  learningRate: {
    kind: 'number',
    initial: 3e-4,
    min: 1e-9,
    max: 10,
    mutable: true,
    sb3: 'learning_rate',
    cleanRl: 'learning_rate',
    about: 'learning rate at the start of its linear schedule',
  },
  finalLearningRate: { kind: 'number', initial: 3e-4, min: 1e-9, max: 10, mutable: true, about: 'learning rate from horizonSteps on' },
  entropyCoefficient: {
    kind: 'number',
    initial: 0,
    min: 0,
    max: 10,
    mutable: true,
    sb3: 'ent_coef',
    cleanRl: 'ent_coef',
    about: 'weight of the entropy bonus',
  },
  valueCoefficient: {
    kind: 'number',
    initial: 0.5,
    min: 0,
    max: 10,
    mutable: true,
    sb3: 'vf_coef',
    about: 'weight of the mean squared value error',
  },
  maxGradientNorm: {
    kind: 'optional',
    initial: 0.5,
    min: 1e-6,
    max: 1e6,
    mutable: true,
    sb3: 'max_grad_norm',
    cleanRl: 'max_grad_norm',
    about: 'global L2 norm that the gradient is clipped to; null: no clipping',
  },
  optimiser: { kind: 'choice', initial: 'adam', choices: ['rmsprop', 'adam'], about: 'rmsprop in the TensorFlow form, or adam' },
  optimiserDecay: {
    kind: 'number',
    initial: 0.999,
    min: 0,
    max: 0.999999,
    about: 'beta2 of Adam, or the decay of the mean square of RMSprop',
  },
  optimiserEpsilon: { kind: 'number', initial: 1e-5, min: 1e-12, max: 1, about: 'outside the square root for Adam, inside it for RMSprop' },
  policyLag: {
    kind: 'integer',
    initial: 0,
    min: 0,
    max: 1,
    about: '1: the next rollout is collected during the update, with the weights from before it; 0: collecting and updating take turns',
  },
  gammaWarmupSteps: {
    kind: 'integer',
    initial: 0,
    min: 0,
    max: 1e12,
    about: 'steps over which gamma rises to its value; with PPO only where episodes are short',
  },
  noiseCorrelation: {
    kind: 'number',
    initial: 0,
    min: 0,
    max: 1,
    about: "the share of the variance of continuous actions' noise that is correlated in time",
  },
  noiseSteps: { kind: 'number', initial: 20, min: 1, max: 1e6, about: 'the steps for which correlated noise lasts' },
  orthogonalInit: {
    kind: 'boolean',
    initial: true,
    sb3: 'ortho_init',
    about: "orthogonal initial weights; false: weights and biases are uniform within 1 / sqrt(inputs), PyTorch's default",
  },
} as const satisfies HyperparameterRules

/** Rules that the algorithms with a replay buffer share. */
export const OFF_POLICY = {
  demonstrationShare: {
    kind: 'number',
    initial: 0,
    min: 0,
    max: 0.9,
    about: 'share of each batch that is demonstrations, on the peer that has them; 0.25 with demonstrations',
  },
  rolloutLength: { kind: 'integer', initial: 1, min: 1, max: 65_536, about: 'steps of each environment between rounds of updates' },
  updatesPerStep: { kind: 'number', initial: 1, min: 1e-6, max: 64, mutable: true, about: 'gradient steps per environment step' },
  learningStarts: {
    kind: 'integer',
    initial: 1_000,
    min: 1,
    max: 1e9,
    sb3: 'learning_starts',
    cleanRl: 'learning_starts',
    theirValues: { 0: 1 },
    about: 'environment steps before the first update',
  },
  batchSize: {
    kind: 'integer',
    initial: 256,
    min: 1,
    max: 65_536,
    sb3: 'batch_size',
    cleanRl: 'batch_size',
    about: 'transitions per update',
  },
  replayCapacity: {
    kind: 'integer',
    initial: 100_000,
    min: 16,
    max: 1e8,
    sb3: 'buffer_size',
    cleanRl: 'buffer_size',
    about: 'size of the replay buffer',
  },
  hindsight: {
    kind: 'boolean',
    initial: false,
    about: 'hindsight experience replay (HER); on by default for goal-conditioned environments',
  },
  centreValues: {
    kind: 'boolean',
    initial: false,
    about: "move the last layer's bias to the level of the Q values, so that the weights learn only their differences",
  },
} as const satisfies HyperparameterRules

/** Ranges that several algorithms search. */
export const SEARCHED = {
  learningRate: { scale: 'log', factor: 1_000 },
  gamma: { scale: 'horizon', ends: [0.9, 0.999] },
  entropyCoefficient: { scale: 'log', ends: [1e-4, 0.1] },
  // A narrow range, because the time per environment step grows with this value.
  updatesPerStep: { scale: 'log', factor: 4 },
} as const satisfies DefaultRanges
