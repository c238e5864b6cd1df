/** Limits of a peer as a whole: what it tells and observes: each with its unit and the reason for its value. */

/** Between two snapshots that an observer takes over: a dashboard stays live, and of a small model that is a few KiB a second. */
export const OBSERVE_PERIOD_MS = 5_000

/** An observer rests this many times as long as its last download took, so that it never fills a source peer's places or link. */
export const OBSERVE_REST = 10

/** `stats` events. */
export const STATS_PERIOD_MS = 2_000

/** Milliseconds that the loops of a peer have to end once it stops: they do at once, unless one waits for the learner, and leaving has 1.5 s in all. */
export const LOOPS_END_MS = 200

/** Addresses of others are stored this often where they changed: a peer that is killed finds the swarm again by addresses that are at most this old. */
export const ADDRESSES_PERIOD_MS = 2_000
