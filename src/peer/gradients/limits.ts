/** Limits of gradient averaging: each with its unit and the reason for its value. */

/** Parameters up to which a state, three float32 for each, is sent as one message. */
export const MAX_PARAMETERS = 8_000_000

/** Bytes of `sums` beside those of the normalisers: three float64 for each of 16,384 minibatches. */
export const SUMS_BYTES = 400_000

/** Between two presences that say the same, and after which one is forgotten. */
export const PRESENCE_MS = { every: 2_000, kept: 7_000 }

/** A presence with the ids of a whole group. */
export const MAX_PRESENCE_BYTES = 2_048

/** How often a peer that is in no group looks for one, if no message wakes it. */
export const LOOK_PERIOD_MS = 250

/** Messages that are kept of one peer. A member is at most a roll call, a state and two parts ahead of another. */
export const KEPT_MESSAGES = 8

/**
 * A member is waited for as long as so many iterations take, and longer than a busy machine or a lost TCP segment holds it up. In a group's first
 * iteration it also copies the state and may create its environments again.
 */
export const DEADLINE = { iterations: 2, leastMs: 1_000, firstMs: 5_000 }

/** After a knock that was not answered, doubling: the peer stood still meanwhile. */
export const KNOCK_AGAIN_MS = { first: 500, last: 120_000 }

/** Of an equal share: the least that a member gets, and by how much its share must be off to be changed, which allocates its rollout again. */
export const SHARE = { least: 0.125, tolerance: 0.06 }

/** Weight of the last iteration in the running means of times. */
export const TIME_WEIGHT = 0.1

/** Over which a peer that is in no group times its steps. */
export const TIMED_MS = 200

/** For so long, and so many iterations, the chooser must be against a group before a member leaves it. */
export const POOR = { ms: 5_000, iterations: 20 }

/** Round trips of a probe, of which the fastest counts; bytes of a large one; its deadline; the time until the next, doubling. */
export const PROBE = { trips: 3, bytes: 65_536, timeoutMs: 2_000, againMs: { first: 1_000, last: 30_000 } }
