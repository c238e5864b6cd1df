/** The limits for querying hosts about their peers. */

/**
 * The timeout for a short answer from a connected host, in milliseconds. The host waits up to 5 s for a hung peer before it answers.
 * Together with the timeout for the ssh login, a query takes at most 20 s.
 */
export const ANSWER_MS = 7_000

/** The time that a host has to read and verify a checkpoint, in milliseconds. A checkpoint can be 2 GiB. */
export const PACK_MS = 120_000

/** The timeout for one chunk of a file, in milliseconds. It is long enough for a connection of 20 kB/s. */
export const CHUNK_MS = 18_000

/**
 * The time that a stopping launcher (the process that started the hosts' peers) spends fetching a host's results, in milliseconds. The next
 * command fetches whatever did not arrive.
 */
export const LAST_FETCH_MS = 5_000

/** The interval between queries over an open connection, in milliseconds. It matches the terminal's refresh rate. */
export const ASK_PERIOD_MS = 1_000

/**
 * The interval between ssh logins when a host is watched without an open connection, in milliseconds. Firewalls commonly allow six logins
 * in 30 seconds.
 */
export const LOGIN_PERIOD_MS = 10_000

/**
 * A launcher stores a host's answer at least once in this many seconds, even if no state has changed. This matches the checkpoint interval.
 */
export const STORE_SECONDS = 60

/** The bytes shown from the end of each log when several logs are shown: about 200 lines. */
export const LOG_TAIL_BYTES = 16_384

/** A host's clock is read in whole seconds over a connection, so a difference of up to this many seconds is not corrected. */
export const CLOCK_NOISE_SECONDS = 2
