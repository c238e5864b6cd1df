/** Thresholds for choosing how peers cooperate. */

/**
 * Thresholds of gradient averaging. A group may take `mostOfGossip` times as long as the gossip of changes is expected to take for the same
 * return. That favours the group, because it learns exactly as one learner does, whereas gossip falls short on some tasks. In a run without
 * that gossip, all-reduces may take the fraction `mostExchanging` of an iteration. `leastGain` is the smallest speed-up that a peer must
 * bring to its group. The thresholds for staying are looser than those for joining.
 */
export const GROUP = {
  joining: { mostOfGossip: 1.1, mostExchanging: 0.4, leastGain: 1.02 },
  staying: { mostOfGossip: 1.5, mostExchanging: 0.6, leastGain: 0.95 },
} as const

/** Factor by which two timings of the same work, minutes apart, may differ on a shared machine. */
export const TIMING_NOISE = 1.25

/**
 * The least work (`Facts.periodWork`) for which a new run of a fast built-in environment gets a group by default. It takes about 10 ms on
 * one core, and a message between two processes takes a tenth of that.
 */
export const LEAST_GROUP_WORK = 20_000_000

/**
 * The wait before a peer retries a way of cooperating that did not help. It doubles from two minutes to half an hour, at which point
 * retries take a sixtieth of the time.
 */
export const BACKOFF_MS = { first: 120_000, last: 1_800_000 } as const

/** The smallest predicted speed-up of two peers over one for which transitions are shared. Below it, parameter averaging gains as much. */
export const LEAST_TIMES_SOONER = 1.3

/** The shortest environment step, in milliseconds, for which peers share transitions by default. Sending one takes far less. */
export const LEAST_UNASKED_STEP_MS = 0.5

/**
 * The bytes per second that a peer can expect to send to each other peer. Over the Internet it is 2 Mbit/s, so that four peers fit a home
 * uplink. With `--lan`, `--hosts` or `--rendezvous` it is 20 Mbit/s, so that four fit 100 Mbit/s Ethernet.
 */
export const MAX_SHARED_BYTES_PER_SECOND = { internet: 250_000, lan: 2_500_000 } as const

/** The smallest measured speed-up for which a peer keeps sharing transitions. A smaller one would not be noticeable. */
export const LEAST_GAIN = 1.1
