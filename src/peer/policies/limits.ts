/** Limits of keeping trusted peers' best policies: each with its unit and the reason for its value. */

/** Peers whose policies a data folder keeps: evaluating more takes longer than anybody waits. */
export const MAX_KEPT_PEERS = 64

/** Milliseconds between two fetches that nobody asked for, at least: as between checkpoints, so a crash loses as little of others as of this peer. */
export const FETCH_PERIOD_MS = 60_000

/** Milliseconds within which a new peer's policy is first fetched, so that a short run has one even where the handover is missed. */
export const FIRST_FETCH_MS = 10_000

/** Bytes a second that those fetches take on average, at most: under a hundredth of a 100 Mbit/s link. */
export const FETCH_BYTES_PER_SECOND = 100_000

/** Policies that are downloaded at once: each is held in memory, and peers that do not answer should not wait for each other. */
export const FETCHES_AT_ONCE = 8

/** Milliseconds for which a stopping peer exchanges policies with the others: half of the time that it has to stop. */
export const HANDOVER_MS = 750

/** Milliseconds after the last request for an offered policy until a newer one may replace it: longer than a pause between two ranges. */
export const OFFER_KEPT_MS = 2_000
