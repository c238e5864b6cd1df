/** Limits of rounds with a common start: each with its unit and the reason for its value. */

/**
 * How long a peer waits for others after the end of a round, as a fraction of the round's length. It covers twice the usual wait, which is
 * what a forwarded message takes.
 */
export const DEADLINE_SHARE = 1 / 3

/** A round lasts at least this many times the median wait that peers report: waiting then takes an eighth of the time. */
export const WAITS_PER_ROUND = 7

/** Most iterations in a round on a slow link: beyond that, the peers' changes are mostly the same. */
export const MOST_WORK = 16

/** The smallest fraction of an iteration that a slow or late peer makes. */
export const LEAST_WORK = 1 / 8

/**
 * A peer's work per round changes only if the ideal amount differs by more than this fraction, because each change reallocates a rollout.
 */
export const WORK_TOLERANCE = 0.03

/**
 * Work within this fraction of one iteration is rounded to exactly one, because the measured times of equal machines differ by that much.
 */
export const WHOLE_TOLERANCE = 0.08

/**
 * The weight of the last round in the running means of times. A peer thus adapts to a change of speed within a few rounds, but ignores one
 * slow round.
 */
export const TIME_WEIGHT = 0.2

/** A measured time counts as at most this many times its running mean: a stall says little about the next round. */
export const MOST_TIME_RISE = 2

/** Rounds after its last message for which a peer still counts as taking part. */
export const MATE_ROUNDS = 4

/**
 * By how many rounds a peer's starting parameters may lag the most advanced ones and still be averaged with them. Ones that lag more are
 * replaced.
 */
export const LAG_ROUNDS = 2

/**
 * The largest contribution that is gossiped, in bytes, because gossipsub caches every message for seconds. A larger one is only announced
 * by gossip, and then fetched.
 */
export const MAX_GOSSIP_CONTRIBUTION_BYTES = 262_144

/** Contributions kept per peer, including this one: a peer is at most one round ahead of one that it waits for. */
export const KEPT_CONTRIBUTIONS = 2

/**
 * Fetching a large contribution. A lost request is repeated within the round's deadline. The first attempt's timeout is `times` the longest
 * recent fetch, which decays by `fading` per fetch. It is at least `leastMs`, because a busy machine can stall for that long. The last
 * attempt gets `mostMs`, in case the link has become slower.
 */
export const PULL = { attempts: 3, times: 2, fading: 0.9, leastMs: 100, mostMs: 60_000 } as const

/** Milliseconds between two checks for trusted peers that are ready for rounds. */
export const LOOK_PERIOD_MS = 100

/**
 * A peer falls back to parameter averaging once its poor rounds outnumber its good ones by this many. It needs up to twenty rounds to find
 * its pace.
 */
export const POOR_ROUNDS = 50

/** The weight of the last round in the running mean of r (how much the peers' changes differ), which is used for decisions and display. */
export const R_WEIGHT = 0.1
