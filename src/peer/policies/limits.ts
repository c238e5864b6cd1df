/** Limits of keeping trusted peers' best policies. */

/** The most peers whose policies a data folder keeps. Evaluating more would take too long. */
export const MAX_KEPT_PEERS = 64

/**
 * The shortest interval between periodic fetches, in milliseconds. It matches the checkpoint interval, so a crash loses no more of other
 * peers' progress than of this peer's.
 */
export const FETCH_PERIOD_MS = 60_000

/** Milliseconds within which a new peer's policy is first fetched, so that a short run has it even if the exchange at shutdown fails. */
export const FIRST_FETCH_MS = 10_000

/** The highest average rate of periodic fetches, in bytes per second. It is under a hundredth of a 100 Mbit/s link. */
export const FETCH_BYTES_PER_SECOND = 100_000

/** The number of policies downloaded at once. Each is held in memory, but unresponsive peers should not be waited for one after another. */
export const FETCHES_AT_ONCE = 8

/** Milliseconds for which a stopping peer exchanges policies with the others: half of the time that it has to stop. */
export const HANDOVER_MS = 750

/**
 * Milliseconds after the last request for an offered policy until a newer one may replace it. This is longer than the pause between two
 * ranges of a download.
 */
export const OFFER_KEPT_MS = 2_000
