/** The times and counts with which a daemon keeps its run's sample, and exchanges it with other peers. All times are in milliseconds. */

/** A peer alone plays the sample after its first iteration, or after this long if that iteration is slow. */
export const FIRST_STEP_MS = 2_000

/**
 * The longest that a peer which has reached its goal, or a launcher that detaches, waits for the sample's plays. An environment that
 * needs longer is slow to start, and its user should not wait for that twice more.
 */
export const SETTLE_MS = 4_000

/** The time between the first play that differed and the last, after which a clock's seconds have changed. */
export const CLOCK_TICK_MS = 1_000

/** How long a request for the sample waits while the run's creator is still recording, and the time for the answer's transfer. */
export const HOLD_MS = 3_000
export const TRANSFER_MS = 30_000

/** How long a joiner waits for a sample that is still being recorded. It then begins to train, and compares once the sample exists. */
export const RECORDING_MS = 120_000

/** How long a resuming peer dials, to ask for the sample or to report a difference, and how long a leaving peer takes for that report. */
export const DIAL_MS = 3_000
export const FAREWELL_MS = 5_000

/** The pauses between the rounds in which a peer asks for the sample, and between repeated reports. They double from `first` to `last`. */
export const PAUSES_MS = { first: 500, last: 60_000 }

/** How often a peer publishes a report without a difference. A difference is repeated for good, so that a restarted creator hears of it. */
export const PLAIN_REPORTS = 3

/** The reports that a peer takes from all others: per second, and at once. Honest peers exceed this only if hundreds start together. */
export const REPORT_RATE = { perSecond: 20, burst: 400 }

/** The most peers whose reports are remembered, and so the most warnings that other peers can cause. */
export const REPORTERS_MAX = 1_024
