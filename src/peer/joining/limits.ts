/**
 * Limits of creating and joining runs and of snapshot downloads. A joiner downloads a snapshot (a copy of the weights) from a peer of the
 * run, called its source peer.
 *
 * The manifest holds the settings that all peers of a run share.
 */

/** A source peer copies ("freezes") its weights for each joiner, and keeps that copy for this long after the joiner's last request. */
export const FROZEN_SNAPSHOT_MS = 60_000

/** The most snapshot downloads served at once. Each holds a copy of the model. */
export const MAX_DOWNLOADS_SERVED = 2

/**
 * Milliseconds from dialling an address to receiving its manifest. Dialling and libp2p's identify exchange can take up to 9 s at worst, but
 * a user will wait only about 10 s in all.
 */
export const ANSWER_TIMEOUT_MS = 8_000

/**
 * How often a joiner tries a peer that closes the connection immediately, and the milliseconds between tries. A full peer frees slots
 * within seconds.
 */
export const JOIN_ATTEMPTS = 5
export const JOIN_RETRY_MS = 1_500

/** Milliseconds to wait for a peer that is itself still joining, and the pause between requests to it. */
export const NO_RUN_MS = 5_000
export const NO_RUN_RETRY_MS = 500

/**
 * Milliseconds that a peer resuming from a checkpoint looks for a peer with newer weights before it trains. A dial to an unreachable
 * address times out after 5 s.
 */
export const CATCH_UP_TIMEOUT_MS = 5_000

/**
 * Milliseconds for finding a source peer that offers a snapshot, excluding the time to copy and hash it. That allows for two addresses,
 * because 15 s is plenty on any link that is fast enough for averaging.
 */
export const JOIN_TIMEOUT_MS = 30_000

/**
 * The most peers whose heartbeats a joiner keeps to check its source peer's snapshot against. A few dishonest peers cannot shift the median
 * of this many.
 */
export const MAX_HEARTBEATS_COMPARED = 64

/**
 * If a snapshot was adopted before any other peer's heartbeat arrived, it is checked after this many milliseconds, which allows two
 * heartbeats per peer.
 */
export const ARRIVAL_CHECK_MS = 5_000

/**
 * How long a joiner waits for a direct connection to a peer that it reached through a relay (two hole-punching attempts of 5 s), and how
 * often it checks.
 */
export const DIRECT_TIMEOUT_MS = 10_000
export const DIRECT_POLL_MS = 100

/** Milliseconds between requests to a busy source peer. */
export const BUSY_RETRY_MS = 500

/** The snapshot bytes per second that even a busy machine can copy and hash twice. An idle machine is twenty times faster. */
export const FREEZE_BYTES_PER_SECOND = 8_388_608

/** A download of `bytes` may take 30 s plus one second per MiB. */
export const DOWNLOAD_BASE_MS = 30_000
export const DOWNLOAD_BYTES_PER_SECOND = 1_048_576

/**
 * The most byte ranges of a download that are requested at once. These 504 KiB sustain DOWNLOAD_BYTES_PER_SECOND if a request takes half a
 * second.
 */
export const MOST_RANGES_AT_ONCE = 8

/**
 * The number of parallel range requests rises by one after QUICK_RANGES consecutive responses that each took less than QUICK_RANGE_MS. A
 * slower response halves it.
 */
export const QUICK_RANGES = 16
export const QUICK_RANGE_MS = 1_000

/**
 * How often a joiner repeats a request for a range or a snapshot after its stream was reset. Resets occur when either side stalls for a few
 * seconds.
 */
export const RESET_RETRIES = 2

/** Memory that one parameter takes in a peer: parameters, gradient, two moments, snapshots, a frozen copy and messages, 4 bytes each. */
export const BYTES_PER_PARAMETER = 48

/**
 * The memory per parameter if a user's own training loop (a "program") does the learning. The Grapevine process that runs beside the loop
 * also keeps the loop's last weights, and the changes that the loop has yet to apply. 70 to 100 bytes were measured.
 */
export const BYTES_PER_PROGRAM_PARAMETER = 100

/**
 * A peer's memory besides its parameters, in bytes. Code, threads and sockets take about 200 MiB, and garbage takes up to 256 MiB before it
 * is collected.
 */
export const PROCESS_BYTES = 536_870_912

/**
 * Extra bytes per parameter if two optimiser moments are averaged. There are six copies: the learner's snapshot, our copy of it, the sent
 * and the received message, the decoded moments, and the difference.
 */
export const BYTES_OF_TRAVELLING_MOMENTS = 2 * 6 * 4

/**
 * The most bytes in a snapshot besides its parameters: a header and the normalisers. The statistics of an Atari observation take 441 KiB.
 */
export const REPLICA_OVERHEAD_BYTES = 1_048_576

/** Milliseconds to wait for a busy source peer before trying another. Serving a small model takes less. */
export const BUSY_PATIENCE_MS = 2_000

/**
 * At a rendezvous (the address where the processes of a cluster job meet), how long the creator may take from listening to having a run. In
 * that time it starts and times its environments.
 */
export const CREATING_MS = 300_000

/**
 * A peer checks every `lookMs` whether its replica is far behind (catch-up.ts). Each failed download lengthens that interval by `retryMs`,
 * up to `longestMs`. After `attemptsAlone` failures in a row, the peer resumes averaging while it keeps trying.
 */
export const CATCH_UP = { lookMs: 250, retryMs: 1_000, longestMs: 30_000, attemptsAlone: 5 }

/** How long a peer that could not join waits for its report to arrive, in milliseconds. Its user waits that long for the error message. */
export const JOIN_REPORT_MS = 2_000
