/**
 * Limits of rounds with a common start, in which all peers train from the same parameters and then combine their changes. A peer's "work"
 * is the number of iterations (rollout plus updates) that it makes in a round, and may be a fraction.
 */

/**
 * A peer that has finished its work waits for another member of its group for twice the time of a round, plus this many milliseconds for a
 * busy machine or a lost TCP segment.
 */
export const LEAST_DEADLINE_MS = 500

/**
 * A peer counts as too slow for rounds if even its smallest amount of work (LEAST_WORK) takes more than this many times the length of a
 * round.
 */
export const MOST_OVERRUN = 4 / 3

/** The largest step count or time in a contribution. No run reaches it, and sums of such counts stay exact in float64. */
export const MAX_COUNT = 1e14

/** A round lasts at least this many times the median wait that peers report: waiting then takes an eighth of the time. */
export const WAITS_PER_ROUND = 7

/**
 * The longest round, in iterations of the fastest peer. Rounds get longer on a slow link, but beyond this length the peers' parameter
 * changes are mostly the same, so combining them gains little.
 */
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
 * A peer falls back to parameter averaging once its poor rounds outnumber its good ones by this many. The number is high because a peer
 * needs up to twenty rounds to adjust its work to the speed of the others.
 */
export const POOR_ROUNDS = 50

/** The weight of the last round in the running mean of r (how much the peers' changes differ), which is used for decisions and display. */
export const R_WEIGHT = 0.1
