/** The experience that learners share, transitions or rollouts, and the formats that say how large each may be. */
import type { Normaliser } from './replica.ts'

/** What experience looks like that peers share. It follows from the manifest, so that all peers of a run agree. */
export type ExperienceFormat = TransitionFormat | RolloutFormat

export interface TransitionFormat {
  readonly kind: 'transitions'
  readonly observationSize: number
  /** Observations are whole numbers from 0 to 255. */
  readonly bytes: boolean
  /** Of a discrete space; null: actions are `actionWidth` numbers from -1 to 1. */
  readonly actions: number | null
  readonly actionWidth?: number
  /** Whether it says what may be chosen; absent: everything, always. */
  readonly masked?: true
  /** Whether peers fill their memories together, so that each takes all; absent: the best of some. */
  readonly together?: true
}

export interface RolloutFormat {
  readonly kind: 'rollout'
  /** T steps of B environments. */
  readonly steps: number
  readonly environments: number
  readonly observationSize: number
  /** Of a discrete space; null: actions are `actionWidth` numbers. */
  readonly actions: number | null
  readonly actionWidth: number
  /** Of a composite space: how many there are to choose from in each of the first numbers of an action; absent: none of them is a choice. */
  readonly choices?: readonly number[]
  /** Whether it says what could be chosen; absent: everything, always. */
  readonly masked?: true
  /** Rows of one environment, where it has several agents. */
  readonly agents?: number
  /** Of a game in turns. */
  readonly players?: 2
  /** Where rollouts are parts of one that peers collect together: values of each normaliser. Absent: each stands for itself. */
  readonly parts?: readonly number[]
}

/** Where a part of a rollout belongs that peers collect together. */
export interface RolloutPart {
  /** Who collected it: a word that a peer drew, by which all put parts in the same order. */
  readonly collector: number
  /** The next one of a collector goes on with its episodes, unless it leaves a number out. */
  readonly number: number
  /** Environment steps behind the schedules when its policy acted. */
  readonly steps: number
  /** What the collector's environments showed its normalisers, as in a snapshot: all scale by the same then. */
  readonly normalisers: readonly Normaliser[]
}

/** n transitions of m steps each, d numbers an observation; for algorithms with a replay memory. */
export interface SharedTransitions {
  readonly kind: 'transitions'
  /** [n, d] */
  readonly observations: Float32Array
  /** [n, d]; the observation itself where the discount is 0 */
  readonly nextObservations: Float32Array
  /** [n] choices, or [n, a] numbers */
  readonly actions: Int32Array | Float32Array
  /** [n]: m-step sums */
  readonly rewards: Float32Array
  /** [n]: gamma^m, or 0 */
  readonly discounts: Float32Array
  /** [n]: sizes of their author's errors, from which first priorities come */
  readonly tdErrors: Float32Array
  /** [n, m]: what may be chosen in the next observations, where the format is masked */
  readonly nextMasks?: Uint8Array
}

/** T steps of B environments, row t * B + b, with the log-probabilities of the policy that acted. */
export interface SharedRollout {
  readonly kind: 'rollout'
  /** [T * B, d] */
  readonly observations: Float32Array
  /** What follows the last step [B, d]. */
  readonly lastObservations: Float32Array
  /** [T * B] numbers of actions, or [T * B, a] */
  readonly actions: Int32Array | Float32Array
  /** [T * B] */
  readonly logProbs: Float32Array
  /** [T * B] */
  readonly rewards: Float32Array
  /** [T * B], 0 or 1 */
  readonly terminated: Uint8Array
  /** [T * B], 0 or 1 */
  readonly truncated: Uint8Array
  /** [T * B], 1: the step of an agent that was absent, which is terminated as well, or in a game a move that no loss counts; left out where there is none. */
  readonly absent?: Uint8Array
  /** Of a game [T * B], 1: the other player is next. */
  readonly handedOver?: Uint8Array
  /** Of the truncated rows, in their order [k, d]. */
  readonly finalObservations: Float32Array
  /** [T * B, m]: what could be chosen, where the format is masked */
  readonly masks?: Uint8Array
  /** Where the format has parts. */
  readonly part?: RolloutPart
}

export type SharedExperience = SharedTransitions | SharedRollout
