/** The experience that learners share (transitions or rollouts), and the formats that describe its dimensions. */
import type { PackedPart } from './frames.ts'

/** The layout of shared experience. It is derived from the manifest, so all peers of a run agree on it. */
export type ExperienceFormat = TransitionFormat | RolloutFormat

export interface TransitionFormat {
  readonly kind: 'transitions'
  readonly observationSize: number
  /** Set if messages hold each frame of their observations once, in its own type. */
  readonly packing?: Packing
  /** The number of discrete actions, or null if an action is `actionWidth` continuous values from -1 to 1. */
  readonly actions: number | null
  readonly actionWidth?: number
  /** Set if the experience includes action masks. If absent, every action is always allowed. */
  readonly masked?: true
  /**
   * Set for a shared replay buffer, where every peer receives all transitions. If absent, peers share only a selection of the most useful
   * transitions.
   */
  readonly together?: true
}

export interface Packing {
  /** The values of an observation that are in none of the `parts`, and are sent as floats. */
  readonly plainSize: number
  /** The images and long vectors. Each has `planes` planes of `length` values in an observation. */
  readonly parts: readonly { readonly planes: number; readonly length: number }[]
  /** The bytes that the parts of one transition take if it shares no frame with another. */
  readonly transitionBytes: number
}

export interface RolloutFormat {
  readonly kind: 'rollout'
  /** A rollout has T = `steps` steps of B = `environments` environments. */
  readonly steps: number
  readonly environments: number
  readonly observationSize: number
  /** The number of discrete actions, or null if an action is `actionWidth` floats. */
  readonly actions: number | null
  readonly actionWidth: number
  /**
   * For a composite action space: the number of options in each discrete component. These components come first in an action. Absent if
   * there are none.
   */
  readonly choices?: readonly number[]
  /** Set if the experience includes action masks. If absent, every action is always allowed. */
  readonly masked?: true
  /** For a multi-agent environment: the number of agents, each of which has its own row. */
  readonly agents?: number
}

/** n transitions of m steps each, with d floats per observation, for algorithms with a replay buffer. */
export interface SharedTransitions {
  readonly kind: 'transitions'
  /** Present if the format has a `packing`: the parts of the n observations, and then of the n next ones. d is then `plainSize`. */
  readonly parts?: readonly PackedPart[]
  /** [n, d] */
  readonly observations: Float32Array
  /** [n, d]. If the discount is 0, this repeats the observation. */
  readonly nextObservations: Float32Array
  /** [n] discrete actions, or [n, a] continuous actions. */
  readonly actions: Int32Array | Float32Array
  /** [n]: the m-step sums of rewards. */
  readonly rewards: Float32Array
  /** [n]: gamma^m, or 0 */
  readonly discounts: Float32Array
  /** [n]: the sender's absolute TD errors, which set the initial priorities. */
  readonly tdErrors: Float32Array
  /** The action masks of the next observations, one row per transition. Present if the format is masked. */
  readonly nextMasks?: Uint8Array
}

/** T steps of B environments, row t * B + b, with the log-probabilities of the policy that acted. */
export interface SharedRollout {
  readonly kind: 'rollout'
  /** [T * B, d] */
  readonly observations: Float32Array
  /** The observations after the last step, [B, d]. */
  readonly lastObservations: Float32Array
  /** [T * B] discrete actions, or [T * B, a] continuous or composite actions. */
  readonly actions: Int32Array | Float32Array
  /** [T * B] */
  readonly logProbs: Float32Array
  /** [T * B] */
  readonly rewards: Float32Array
  /** [T * B], 0 or 1 */
  readonly terminated: Uint8Array
  /** [T * B], 0 or 1 */
  readonly truncated: Uint8Array
  /** [T * B]. 1 marks a step of an absent agent, which is also marked as terminated. Omitted if there are no such steps. */
  readonly absent?: Uint8Array
  /** The final observations of the k truncated rows, in row order, [k, d]. */
  readonly finalObservations: Float32Array
  /** The action masks, one row for each of the T * B steps. Present if the format is masked. */
  readonly masks?: Uint8Array
}

export type SharedExperience = SharedTransitions | SharedRollout
