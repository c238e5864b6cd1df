/**
 * Limits of pairwise exchanges and push-sum messages. In an exchange, two peers swap their
 * encoded weights ("frames") and each moves by half the difference. It is "settled" once both are known to have done so.
 */

/**
 * An exchange may take 10 s, plus 2 s per MiB of frame size (both frames at 1 MiB/s). A slower one is abandoned, so that other peers get
 * their turn.
 */
export const EXCHANGE_BASE_MS = 10_000
export const EXCHANGE_BYTES_PER_SECOND = 1_048_576

/**
 * A request's timeout grows by one second for this many bytes of frame size, because a partner cannot respond while it is adding two large
 * models.
 */
export const FRAME_BYTES_PER_WORK_SECOND = 8_388_608

/** The number of byte ranges of a frame that are requested at once, so that the next ones are in flight while one is being read. */
export const RANGES_AT_ONCE = 4

/** A partner may request at most this multiple of a frame's size: the frame itself, and one retransmission. */
export const MAX_PULLS = 2

/**
 * Milliseconds to wait for the partner that the partner rule assigns for a round, in addition to the transfer time. This covers several
 * rounds of a synchronised swarm, and limits the delay that a slow partner causes.
 */
export const PAIR_BASE_MS = 1_000

/**
 * The most rounds by which a partner may lag and still be waited for. With the partner rule `exponential`, n peers that start together can
 * be log2 n rounds apart, which is 8 for 256 peers.
 */
export const MAX_ROUNDS_WAITED = 8

/**
 * A partner is slow if its last response took more than SLOW_TIMES the median of at least SLOW_LEAST_PARTNERS partners; similar partners
 * differ by less. It must also have taken over SLOW_LEAST_MS, because below that the two responses of an exchange fit into a 200 ms round.
 */
export const SLOW_TIMES = 4
export const SLOW_LEAST_PARTNERS = 3
export const SLOW_LEAST_MS = 100

/** The most partners whose last response time is kept. It equals the connection limit. */
export const MAX_ANSWER_TIMES = 64

/** The most partners for which we remember an exchange that was completed before we reached its round. It equals the connection limit. */
export const MAX_PAIRS_ANSWERED = 64

/**
 * The longest that a responder holds a request while it prepares a snapshot or digest, in milliseconds. It is well below the requester's
 * timeout.
 */
export const PATIENCE_MS = 2_000

/** The pause before repeating a request that was answered with `wait`, in milliseconds. It doubles from the first value to the last. */
export const WAIT_FIRST_MS = 10
export const WAIT_LAST_MS = 500

/**
 * The most committed exchanges whose results a responder keeps until their initiators confirm them. At 5 exchanges a second, that is about
 * a minute's worth.
 */
export const MAX_OUTCOMES = 256

/**
 * Queries for a lost result are repeated after a pause, in milliseconds, that doubles from the first value to the last. They stop after ten
 * minutes, by which time most crashed peers have restarted.
 */
export const ASK_AGAIN_FIRST_MS = 500
export const ASK_AGAIN_LAST_MS = 30_000
export const GIVE_UP_MS = 600_000

/** The most bytes of differences that are kept for exchanges with an unknown result. It fits one model of the largest size. */
export const MAX_UNSETTLED_BYTES = 268_435_456

/** Confirmations of settled exchanges are collected for this many milliseconds, and then sent in one batch. */
export const SETTLED_DELAY_MS = 5_000

/** The most never-settled exchanges that are stored individually. Only the latest few are of interest, and totals are kept for all. */
export const MAX_LEDGER_ENTRIES = 256
