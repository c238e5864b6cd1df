/** Population-based training (`--search`) as learner, peer and observers see it. Everything is structured-cloneable. */

import type { SearchSpace, SearchValues } from './search-space.ts'

/** The mean raw return of a member on fresh episodes after `steps` environment steps behind its weights, and its standard error. */
export interface Score {
  readonly steps: number
  readonly mean: number
  readonly error: number
}

/** One member of the search: weights that learn with values of their own. */
export interface MemberStanding {
  /** Its number on its peer, from 0 to 3. */
  readonly member: number
  /** Environment steps behind its weights, those of the members that it copied included. */
  readonly steps: number
  readonly values: SearchValues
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
  readonly oldValues: SearchValues
  readonly values: SearchValues
}

/** Of this peer's own members. */
export type SearchEvent =
  | ({ readonly event: 'score'; readonly member: number; readonly values: SearchValues } & Score)
  | ({ readonly event: 'copy' } & Copy)

export interface SearchStatus {
  readonly space: SearchSpace
  /** This peer's, then those of the other living peers, as they report them. */
  readonly members: readonly (MemberStanding & { readonly peer: string })[]
  /** The latest of all peers, in the order in which this peer learned of them. */
  readonly copies: readonly Copy[]
}

export interface SearchSettings {
  readonly space: SearchSpace
  /** This peer's id. */
  readonly self: string
  /** Its first member has the run's hyperparameters; all others draw theirs. */
  readonly isCreator: boolean
}

/** Of a learner's own members. */
export interface SearchProgress {
  /** `isDue`: its latest score is of its present values, and late enough to be judged. */
  readonly members: readonly (MemberStanding & { readonly isDue: boolean })[]
  /** The latest, and how many there were in all. */
  readonly events: readonly SearchEvent[]
  readonly eventCount: number
}

/** All that a copy takes over. Vectors are canonical. */
export interface MemberState {
  readonly parameters: Float32Array
  readonly target: Float32Array | null
  /** The optimiser's, one after the other, and its steps. */
  readonly moments: { readonly steps: number; readonly values: Float32Array }
  readonly normalisers: readonly { readonly count: number; readonly mean: Float64Array; readonly m2: Float64Array }[]
  /** Environment steps behind the weights, and behind the schedules. */
  readonly steps: number
  readonly scheduleSteps: number
  /** With which the weights last learned. */
  readonly values: SearchValues
}

export type SearchCall =
  /** So many take part, this one included. */
  | { readonly kind: 'peers'; readonly peers: number }
  /** To a joiner before its first step: so many others joined before it. */
  | { readonly kind: 'place'; readonly place: number }
  /** Answered by the member as of its last turn or copy. */
  | { readonly kind: 'give'; readonly member: number }
  /** The member plays against a candidate whose mean return is `claimed`, and copies it if it is better. Answered by a finding. */
  | ({ readonly kind: 'check'; readonly state: MemberState; readonly claimed: number } & Pick<Copy, 'member' | 'fromPeer' | 'fromMember'>)

/** `overstated`: the candidate cannot be used, or does not return what was claimed. */
export type Finding = 'better' | 'no_better' | 'overstated'

/** Null: there is nothing to say, no such member, or none that is due. */
export type SearchAnswer = MemberState | Finding | null
