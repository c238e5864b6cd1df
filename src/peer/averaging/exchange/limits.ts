/** Limits of exchanges and pushes of parameters over direct requests: each with its unit and the reason for its value. */

/** An exchange of frames of n bytes takes at most 10 s, plus 2 s for each MiB: both frames at 1 MiB/s. One that takes longer is given up, so that others get their turn. */
export const EXCHANGE_BASE_MS = 10_000
export const EXCHANGE_BYTES_PER_SECOND = 1_048_576

/** Each request may take a second longer for so many bytes of a frame: a partner answers nobody while it adds a large model to another. */
export const FRAME_BYTES_PER_WORK_SECOND = 8_388_608

/** Ranges of a frame asked for at once: the next are on their way while one is taken in. */
export const RANGES_AT_ONCE = 4

/** Times that a partner may ask for the whole of a frame: once, and what was lost again. */
export const MAX_PULLS = 2

/** Waiting for the partner that the rule names, in milliseconds, besides the time of an exchange: several rounds of a swarm in step, and no more than a slow one costs others. */
export const PAIR_BASE_MS = 1_000

/** Rounds that a partner may be behind and is still waited for: with `exponential`, peers that start together can be log2 n rounds apart, 8 in a swarm of 256. */
export const MAX_ROUNDS_WAITED = 8

/**
 * A partner is slow when its last answer took longer than this many times the median of at least so many partners, and longer than an exchange of
 * two answers can take without costing a round of 200 ms. Answers of partners that are alike differ by less.
 */
export const SLOW_TIMES = 4
export const SLOW_LEAST_PARTNERS = 3
export const SLOW_LEAST_MS = 100

/** Partners whose last answer times are kept: as many as a peer is connected to. */
export const MAX_ANSWER_TIMES = 64

/** Partners whose exchange was answered before the own round came to it: as many as a peer is connected to. */
export const MAX_PAIRS_ANSWERED = 64

/** Longest that a request is held while a snapshot or a digest is made, in milliseconds: well below the silence that ends a request. */
export const PATIENCE_MS = 2_000

/** Pauses between questions that were answered by `wait`, in milliseconds, doubling from the first to the last. */
export const WAIT_FIRST_MS = 10
export const WAIT_LAST_MS = 500

/** Committed exchanges whose initiator has not said that they are settled; the design's limit. At 5 exchanges a second, a minute's worth. */
export const MAX_OUTCOMES = 256

/** Asking for a lost outcome: first and last pause in milliseconds, doubling; given up after ten minutes, when most crashed peers are back. */
export const ASK_AGAIN_FIRST_MS = 500
export const ASK_AGAIN_LAST_MS = 30_000
export const GIVE_UP_MS = 600_000

/** Differences kept for exchanges whose outcome is unknown, in bytes: one model of the largest size. */
export const MAX_UNSETTLED_BYTES = 268_435_456

/** Exchanges are told as settled together: after this many milliseconds, or at once when there are so many. */
export const SETTLED_DELAY_MS = 5_000
export const SETTLED_MANY = 64

/** Exchanges that never settled and are remembered one by one: a person looks at the latest few, sums are kept of all. */
export const MAX_LEDGER_ENTRIES = 256
