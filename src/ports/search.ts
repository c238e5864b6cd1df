/**
 * The types of population-based training (`--search`) that the learner, the peer and the displays share. Fields named `member` or `members`
 * refer to the candidates of the search. All values can be structured-cloned.
 */

import type { SearchSpace, SearchValues } from './search-space.ts'

/**
 * A candidate's mean unnormalised return on fresh episodes, and its standard error, after its weights were trained for `steps` environment
 * steps.
 */
export interface Score {
  readonly steps: number
  readonly mean: number
  readonly error: number
}

/** The status of one candidate: a set of weights that trains with its own hyperparameter values. */
export interface CandidateStatus {
  /** The candidate's number on its peer, from 0 to 3. */
  readonly member: number
  /** The environment steps that its weights were trained for, including those of the candidates that it copied. */
  readonly steps: number
  readonly values: SearchValues
  /** The scores in order of their steps. A long run keeps only the latest. */
  readonly scores: readonly Score[]
}

/** A record that one candidate copied another's weights, optimiser state and hyperparameters, and then perturbed the hyperparameters. */
export interface Copy {
  readonly peer: string
  readonly member: number
  readonly fromPeer: string
  readonly fromMember: number
  /**
   * `behind`: the source scored better. `diverged`: the candidate diverged, and copied a healthy candidate or its own earlier state.
   * `added`: the candidate was created because a peer left.
   */
  readonly reason: 'behind' | 'diverged' | 'added'
  /** The training steps of the candidate's weights before the copy. `fromSteps` are those of the copied weights. */
  readonly steps: number
  readonly fromSteps: number
  /** The mean returns of the candidate and of its source on the same fresh episodes. Both are null unless the reason is `behind`. */
  readonly score: number | null
  readonly fromScore: number | null
  readonly oldValues: SearchValues
  readonly values: SearchValues
}

/** An event of one of this peer's own candidates. */
export type SearchEvent =
  ({ readonly event: 'score'; readonly member: number; readonly values: SearchValues } & Score) | ({ readonly event: 'copy' } & Copy)

export interface SearchStatus {
  readonly space: SearchSpace
  /** This peer's candidates, followed by those that the other live peers report. */
  readonly members: readonly (CandidateStatus & { readonly peer: string })[]
  /** The latest copy events of all peers, in the order in which this peer learned of them. */
  readonly copies: readonly Copy[]
}

export interface SearchSettings {
  readonly space: SearchSpace
  /** This peer's id. */
  readonly self: string
  /** True on the run's creator, whose first candidate uses the run's own hyperparameters. All other candidates sample theirs. */
  readonly isCreator: boolean
}

/** The progress of the candidates in one learner. */
export interface SearchProgress {
  /**
   * `isDue` is true if a candidate's latest score was measured with its current hyperparameters, and after enough training to be compared.
   */
  readonly members: readonly (CandidateStatus & { readonly isDue: boolean })[]
  /** The latest events. `eventCount` is the total number so far. */
  readonly events: readonly SearchEvent[]
  readonly eventCount: number
}

/** Everything that one candidate copies from another. Vectors are in canonical order. */
export interface CandidateState {
  readonly parameters: Float32Array
  readonly target: Float32Array | null
  /** The optimiser's step count, and its moments one after the other. */
  readonly moments: { readonly steps: number; readonly values: Float32Array }
  readonly normalisers: readonly { readonly count: number; readonly mean: Float64Array; readonly m2: Float64Array }[]
  /** The environment steps that the weights were trained for. `scheduleSteps` is the position of the hyperparameter schedules. */
  readonly steps: number
  readonly scheduleSteps: number
  /** The hyperparameters with which the weights were last trained. */
  readonly values: SearchValues
}

export type SearchCall =
  /** Sets the number of peers in the search, including this one. */
  | { readonly kind: 'peers'; readonly peers: number }
  /**
   * Tells a joining peer's learner, before its first step, how many peers joined earlier. That determines its candidates' first learning
   * rates.
   */
  | { readonly kind: 'place'; readonly place: number }
  /**
   * Returns the candidate's state as of the end of its last turn at training (a peer trains its candidates in turn), or of its last copy
   * from another candidate.
   */
  | { readonly kind: 'give'; readonly member: number }
  /**
   * Evaluates another peer's candidate, whose reported mean return is `claimed`, against the local candidate `member`, which copies it if
   * it is better. Returns a `Finding`.
   */
  | ({ readonly kind: 'check'; readonly state: CandidateState; readonly claimed: number } & Pick<
      Copy,
      'member' | 'fromPeer' | 'fromMember'
    >)

/** `overstated` means that the other peer's candidate is unusable, or does not achieve its claimed return. */
export type Finding = 'better' | 'no_better' | 'overstated'

/** Null if the call has no result, if the candidate does not exist, or if it is not due for comparison. */
export type SearchAnswer = CandidateState | Finding | null
