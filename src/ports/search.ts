/** Population-based training (`--search`) as learner, peer and observers see it. Everything is structured-cloneable. */
import type { SearchSpace } from './search-space.ts'

/** Of the hyperparameters in the search space. */
export type MemberValues = Readonly<Record<string, number>>

/** The mean raw return of a member on fresh episodes after `steps` environment steps behind its weights, and its standard error. */
export interface Score {
  readonly steps: number
  readonly mean: number
  readonly error: number
}

/** One trial of the search: weights that learn with values of their own. */
export interface MemberStanding {
  /** Its number on its peer, from 0 to 3. */
  readonly member: number
  /** Environment steps behind its weights, those of the members that it copied included. */
  readonly steps: number
  readonly values: MemberValues
  /** By rising steps; only the latest in a long run. */
  readonly scores: readonly Score[]
}

/** A member took over another's weights, optimiser state and values, and perturbed the values. */
export interface Copy {
  readonly peer: string
  readonly member: number
  readonly fromPeer: string
  readonly fromMember: number
  /** `behind`: the source played better. `diverged`: the source is a sound member, or its own earlier state. `added`: a peer left, and the member is new. */
  readonly reason: 'behind' | 'diverged' | 'added'
  /** Behind the member's weights before the copy, and after it. */
  readonly steps: number
  readonly fromSteps: number
  /** Mean returns of both on the same fresh episodes; null unless the reason is `behind`. */
  readonly score: number | null
  readonly fromScore: number | null
  readonly oldValues: MemberValues
  readonly values: MemberValues
}

/** Of this peer's own members. */
export type SearchEvent =
  | ({ readonly event: 'score'; readonly member: number; readonly values: MemberValues } & Score)
  | ({ readonly event: 'copy' } & Copy)

export interface SearchStatus {
  readonly space: SearchSpace
  /** This peer's, then those of the other living peers, as they report them. */
  readonly members: readonly (MemberStanding & { readonly peer: string })[]
  /** The latest of all peers, in the order in which this peer learned of them. */
  readonly copies: readonly Copy[]
}
