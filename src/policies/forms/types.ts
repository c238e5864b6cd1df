/** The public types of a trained policy. */
import type { PolicyFacts } from '../../ports/policy.ts'
import type { ActionOf, ObservationOf } from './value-types.ts'

/** The policy type for an environment. `Env` is the type of an instance, of its class, or of a function that creates an instance. */
export type PolicyOf<Env> = unknown extends Env ? Policy : Policy<ObservationOf<Env>, ActionOf<Env>>

export interface FormsChoice {
  /**
   * With `own`, every action has the form that the environment's `step` takes. With `flat`, observations and actions are flat arrays, like
   * those of `makeEnv`. A file that was saved by the policy that `train` returns defaults to `own`. With any other file, an array that has
   * the length of a flat observation gets a flat action, and every other observation gets an action in the environment's form.
   */
  readonly forms?: 'own' | 'flat' | undefined
}

/** An action mask: a flat list of flags, or masks nested in lists and objects like the action space. Null allows all actions. */
export type ActionMask = null | ArrayLike<number | boolean> | readonly ActionMask[] | { readonly [key: string]: ActionMask | undefined }

/** A diagonal Gaussian, with one element for each continuous action. */
export interface MeanAndStd {
  readonly mean: Float32Array
  readonly std: Float32Array
}

/** How an action is chosen. */
export interface ActOptions {
  /** Takes the most probable action instead of a sample (default false). Value-based policies always act greedily. */
  readonly deterministic?: boolean
  /** The same seed and observation give the same action. Without a seed, sampling continues the current random stream. */
  readonly seed?: number
  /**
   * The mask as the environment gives it in `info.actionMask`: one flag per discrete action, flat or nested like the action space (null
   * allows all). By default it is the mask within the observation, if there is one. A forbidden action is never taken. A component that
   * allows nothing takes its first value.
   */
  readonly actionMask?: ActionMask | undefined
  /**
   * Marks the first observation of an episode. This acts like `reset`, except that a meta-learning policy keeps its recurrent state
   * throughout a trial, which is a series of `trialEpisodes` episodes of one task.
   */
  readonly episodeStart?: boolean
  /**
   * The reward for the last action, even if that action ended an episode. A meta-learning policy (trained with `trialEpisodes`) takes the
   * reward as an input, and needs it in every call after its first action; other policies ignore it.
   */
  readonly reward?: number | undefined
}

/** The options of `probabilities`, `meanAndStd`, `value` and `qValues`. */
export type LookOptions = Pick<ActOptions, 'actionMask' | 'episodeStart' | 'reward'>

/** A function that takes one observation, or an array of observations with an array of masks. */
export interface Batched<Observation, Result, Options = LookOptions> {
  (observation: unknown extends Observation ? NoBatch : Observation, options?: Options): Result
  (
    observations: readonly Observation[],
    options?: Omit<Options, 'actionMask'> & { readonly actionMask?: readonly (ActionMask | undefined)[] },
  ): Result[]
}

/** The values that count as a single observation, and not as a batch, if the type of observations is unknown. */
type NoBatch = number | ArrayLike<number> | (object & { readonly length?: never })

/** A trained policy that plays one episode at a time. `PolicyOf` gives the types for an environment. */
// biome-ignore lint/suspicious/noExplicitAny: with unknown, a program that implements this interface for arrays would no longer compile
export interface Policy<Observation = any, Action = number | Float32Array> {
  /** The environment, spaces and settings that the policy was trained with. */
  readonly facts: PolicyFacts
  /** Chooses an action. It has the form that the environment's `step` takes; `FormsChoice` names the exception. */
  act(observation: Observation, options?: ActOptions): Action
  /**
   * The probability that the next `act` takes each discrete action, in the order of a flat action mask. Stacked frames and recurrent state
   * do not advance.
   */
  readonly probabilities: Batched<Observation, Float32Array>
  /**
   * The Gaussian that continuous actions are drawn from: in the environment's units and before clipping, or for SAC before tanh. No state
   * advances.
   */
  readonly meanAndStd: Batched<Observation, MeanAndStd>
  /**
   * The discounted return that the critic expects, in the units of the rewards. For DQN it is the best allowed Q value, and for SAC the
   * smaller Q value of the deterministic action. No state advances.
   */
  readonly value: Batched<Observation, number>
  /** DQN only: each action's Q value in the units of the rewards, or minus infinity if the action is forbidden. No state advances. */
  readonly qValues: Batched<Observation, Float32Array>
  /** Clears stacked frames and recurrent state. Call this at the start of an episode or, with `trialEpisodes`, of a trial. */
  reset(): void
}
