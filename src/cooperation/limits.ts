/** Thresholds for choosing how peers cooperate. */

/**
 * When a peer joins, or stays in, a synchronous group that averages gradients. The thresholds for staying are the looser ones.
 * - `mostOfGossip`: the group may take this multiple of the time that gossiping parameter deltas is predicted to need for the same return.
 * - `mostExchanging`: in a run without such gossip, all-reduces may take this fraction of an iteration.
 * - `leastGain`: the smallest speed-up that the peer must bring to the group.
 */
export const GROUP = {
  joining: { mostOfGossip: 1, mostExchanging: 0.4, leastGain: 1.02 },
  staying: { mostOfGossip: 1.15, mostExchanging: 0.6, leastGain: 0.95 },
} as const

/** Factor by which two timings of the same work, minutes apart, may differ on a shared machine. */
export const TIMING_NOISE = 1.25

/**
 * The least work between two averaging steps (samples times epochs times parameters) for which a new run of a fast built-in environment
 * averages gradients by default. This much work takes about 10 ms on one core, and a message between two processes takes a tenth of that.
 */
export const LEAST_GROUP_WORK = 20_000_000

/**
 * The wait before a peer retries a way of cooperating that did not help. It doubles from two minutes to half an hour, at which point
 * retries take a sixtieth of the time.
 */
export const BACKOFF_MS = { first: 120_000, last: 1_800_000 } as const

/** The smallest predicted speed-up of two peers over one for which transitions are shared. Below it, parameter averaging gains as much. */
export const LEAST_TIMES_SOONER = 1.3

/**
 * The shortest environment step, in milliseconds, for which peers share transitions by default. Sending a transition takes far less time.
 */
export const LEAST_UNASKED_STEP_MS = 0.5

/**
 * The bytes per second that a peer can expect to send to each other peer. Over the Internet it is 2 Mbit/s, so that four peers fit a home
 * uplink. With `--lan`, `--hosts` or `--rendezvous` it is 20 Mbit/s, so that four fit 100 Mbit/s Ethernet.
 */
export const MAX_SHARED_BYTES_PER_SECOND = { internet: 250_000, lan: 2_500_000 } as const

/** The smallest measured speed-up for which a peer keeps sharing transitions. A smaller one would not be noticeable. */
export const LEAST_GAIN = 1.1
