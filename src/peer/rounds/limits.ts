/** Limits of rounds with a common start: each with its unit and the reason for its value. */

/**
 * A peer that has finished its work waits for a member for twice the time of a round, plus this many milliseconds for a busy machine or a
 * lost TCP segment.
 */
export const LEAST_DEADLINE_MS = 500

/** A peer that needs this many times a round's length for its least work holds the others up. */
export const MOST_OVERRUN = 4 / 3

/** The largest step count or time in a contribution. No run reaches it, and sums of such counts stay exact in float64. */
export const MAX_COUNT = 1e14

/** A round lasts at least this many times the median wait that peers report: waiting then takes an eighth of the time. */
export const WAITS_PER_ROUND = 7

/** Most iterations in a round on a slow link: beyond that, the peers' changes are mostly the same. */
export const MOST_WORK = 16

/** The smallest fraction of an iteration that a slow peer makes. */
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

/**
 * By how many rounds a peer's starting parameters may lag the most advanced ones and still be averaged with them. Ones that lag more are
 * replaced.
 */
export const LAG_ROUNDS = 2

/**
 * A peer falls back to parameter averaging once its poor rounds outnumber its good ones by this many. It needs up to twenty rounds to find
 * its pace.
 */
export const POOR_ROUNDS = 50

/** The weight of the last round in the running mean of r (how much the peers' changes differ), which is used for decisions and display. */
export const R_WEIGHT = 0.1
