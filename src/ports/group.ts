/**
 * The learner's interface for gradient averaging in a group (trusted peers that wait for each other in every iteration). The peer starts an
 * iteration, and the learner calls the peer's all-reduce between the iteration's stages.
 */

/**
 * One member's contribution to an all-reduce, or the result that all members continue with. In the result, `weight` and `sums` are summed
 * over the members, and `values` is their weighted mean.
 */
export interface Part {
  /** The number of samples that `values` was computed from. */
  readonly weight: number
  readonly sums: Float64Array
  /** A gradient in canonical parameter order, or an empty array. */
  readonly values: Float32Array
}

/**
 * The state that is identical on all members. `values` holds the parameters and optimiser moments; `sums` holds counters, normalisers and
 * adaptive hyperparameters.
 */
export type GroupState = Omit<Part, 'weight'>

export interface Share {
  /** The fraction of the group's rollout that this member collects. */
  readonly share: number
  /** This member's index in the group, in the order of peer ids. */
  readonly rank: number
  /** The factor by which the group has enlarged its minibatches, so that it needs fewer all-reduces. The default is 1. */
  readonly growth?: number
}

/** Combines this member's contribution `own` with those of the other members. The arrays of `own` stay valid until the result arrives. */
export type AllReduce = (own: Part) => Promise<Part>

/**
 * What a peer asks of its learner. `waitForGroup` makes the learner abandon any iteration that it is running alone, and wait. `save` and
 * `load` read and replace the learner's `GroupState`, and `begin` runs a whole iteration.
 */
export type GroupCall =
  | { readonly kind: 'waitForGroup' }
  | { readonly kind: 'save' }
  | { readonly kind: 'load'; readonly state: GroupState }
  | ({ readonly kind: 'begin'; readonly scheduleAt: number } & Share)

/** An order that starts one stage of the learner's work. `continue` delivers the result of the all-reduce that ended the last stage. */
export type GroupOrder = GroupCall | { readonly kind: 'continue'; readonly total: Part }

/** A summary of the learner's state between two iterations. */
export interface StateDigest {
  /** A digest of the learner's `GroupState`. */
  readonly digest: number
  /** The environment steps that the replica has learned from. `scheduleAt` is the position of this learner's hyperparameter schedules. */
  readonly steps: number
  readonly scheduleAt: number
  /**
   * The steps that this member collected in the iteration that has just ended. `movedSquares` is the squared distance that the parameters
   * moved in it. Both are 0 if no iteration has just ended.
   */
  readonly ownSteps: number
  readonly movedSquares: number
  /** How long the learner worked since the previous iteration. The platform that runs the learner adds this. */
  readonly worked?: Worked
}

/** Milliseconds of a learner's work. `ahead` is the part of `collecting` that was done while the learner waited for its group. */
export interface Worked {
  collecting: number
  updating: number
  ahead: number
}

/**
 * The learner's reply to an order. `save` returns `state`. `begin` and `continue` return a `part` until the iteration is over, and then
 * `stateDigest`.
 */
export type GroupAnswer = { readonly part: Part } | GroupResult

export type GroupResult = { readonly stateDigest: StateDigest } | { readonly state: GroupState }

/** The limits on how far a group may enlarge its minibatches, and its rollout along with them. */
export interface Growing {
  /** The environment steps of a rollout before any enlargement. `runSteps` is the expected number of steps of the whole run. */
  readonly rollout: number
  readonly runSteps: number
  /** The largest factor by which the rollout and its minibatches can grow and still fit into this learner's memory. */
  readonly room: number
  /** The fewest steps that this learner adds to a group's rollout, since it cannot step fewer environments. */
  readonly leastSteps?: number
}

export interface GroupDescription {
  /** The size of one iteration of the whole group: environment steps, gradient `updates`, and all-reduces of any kind (`exchanges`). */
  readonly steps: number
  readonly updates: number
  readonly exchanges: number
  /** Set if the rollout is a single minibatch, so that every update uses all its samples. */
  readonly isFullBatch?: true
  /** The time that an iteration's steps take at this learner's `maxStepsPerSecond`. Absent if it has no such limit. */
  readonly throttledMs?: number
  /**
   * The expected time of one iteration if this learner trains alone. Present only if its `maxStepsPerSecond` or the measured step time of
   * its environment accounts for most of that time.
   */
  readonly expectedMs?: number
  /** Absent if a group must not enlarge the minibatches. */
  readonly growing?: Growing | undefined
  /**
   * True if the learner may use steps from its previous policy (a policy lag), and so can collect its next rollout while it waits for an
   * all-reduce.
   */
  readonly collectsAhead?: boolean
}

/**
 * `factor` is a group's steps per second divided by those that its fastest member would make alone. `limit` names what holds that factor
 * back most: the number of members, the slower members, each member working slower than it does alone, or waiting for all-reduces.
 */
export interface Speedup {
  readonly factor: number
  readonly limit: 'members' | 'slower_members' | 'slower_together' | 'waiting'
}

/** A peer's steps per second. `withoutWaits` is the speed of a group's member if it never had to wait for the others. */
export interface PeerSpeed {
  readonly now: number
  readonly withoutWaits?: number | undefined
}
