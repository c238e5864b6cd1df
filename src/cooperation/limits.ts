/** Thresholds of the choice of cooperation: each with its unit and the reason for its value. */

/**
 * Of gradient averaging: the share of an iteration that exchanges may take, beyond which rounds do better, and how many times sooner a peer must make
 * its group learn. A member stays for less than it would join for.
 */
export const GROUP = { joining: { mostExchanging: 0.4, leastGain: 1.02 }, staying: { mostExchanging: 0.6, leastGain: 0.95 } } as const

/** Factor by which two timings of the same work, minutes apart, may differ on a shared machine. */
export const TIMING_NOISE = 1.25

/** Share of its time that a peer may wait in rounds with a common start; they are sized for an eighth. */
export const MOST_WAITING = 0.25

/** Changes agree where r has come less than this share of the way from 1 to the number of peers: a longer step has next to nothing to gain. */
export const AGREEING_SHARE = 0.1

/**
 * Samples times epochs times parameters of a round from which a new run has such rounds by default: about 10 ms of a core. A message between two
 * processes takes a tenth of that.
 */
export const LEAST_ROUND_WORK = 20_000_000

/** Until a peer retries a way that did not pay, doubling from two minutes to half an hour: retries then take a sixtieth of the time. */
export const BACKOFF_MS = { first: 120_000, last: 1_800_000 } as const

/** How many times sooner two peers must learn than one to share rollouts: below, averaging does as much. */
export const LEAST_TIMES_SOONER = 1.3

/** How many times sooner two peers learn in rounds with a common start: where a run can have those, pooling must gain more. */
export const ROUNDS_TIMES_SOONER = 1.6

/** Milliseconds of a step from which peers pool rollouts by default: a rollout then takes half a second, far longer than its parts travel. */
export const LEAST_UNASKED_STEP_MS = 0.5

/**
 * Bytes a second to each other peer that a link between machines is expected to carry: 2 Mbit/s, four of which fit a home's upstream,
 * and with `--lan`, `--hosts` or `--rendezvous` 20 Mbit/s, four of which fit 100 Mbit/s Ethernet.
 */
export const MAX_SHARED_BYTES_PER_SECOND = { internet: 250_000, lan: 2_500_000 } as const

/** How many times sooner pooling must make a peer learn for it to go on: below, nobody would notice the other machine. */
export const LEAST_GAIN = 1.1
