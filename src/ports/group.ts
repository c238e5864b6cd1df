/** A learner as one member of a group that averages gradients. Its peer orders each stage of an iteration and carries the parts between members. */

/** What each member adds at one point of an iteration, and what all continue with: the sums of `weight` and `sums`, and the weighted mean of `values`. */
export interface Part {
  /** Samples behind `values`. */
  readonly weight: number
  readonly sums: Float64Array
  /** A canonical gradient, or empty. */
  readonly values: Float32Array
}

/** All that members hold alike: parameters and optimiser moments in `values`; counters, normalisers and what is adapted in `sums`. */
export type GroupState = Omit<Part, 'weight'>

export interface Share {
  /** Of the group's rollout. */
  readonly share: number
  /** Its place among the members. */
  readonly rank: number
}

export type GroupOrder =
  | { readonly kind: 'stand' }
  | { readonly kind: 'save' }
  | { readonly kind: 'load'; readonly state: GroupState }
  | ({ readonly kind: 'begin'; readonly scheduleAt: number } & Share)
  | { readonly kind: 'continue'; readonly total: Part }

/** Between two iterations. */
export interface Standing {
  /** Of its `GroupState`. */
  readonly digest: number
  /** Environment steps behind the replica, and where this learner's schedules stand. */
  readonly steps: number
  readonly scheduleAt: number
  /** Of the iteration that has just ended, else 0: its own steps, and the squared distance that the parameters moved. */
  readonly ownSteps: number
  readonly movedSquares: number
}

/** `state` answers `save`; `part` answers `begin` and `continue` until the iteration is over. */
export type GroupAnswer = { readonly part: Part } | { readonly standing: Standing } | { readonly state: GroupState }

export interface GroupDescription {
  /** Of one iteration of the whole group: environment steps, gradients, and exchanges of any kind. */
  readonly steps: number
  readonly updates: number
  readonly exchanges: number
  /** What those steps take at this learner's `maxStepsPerSecond`; absent: it has none. */
  readonly throttledMs?: number
}
