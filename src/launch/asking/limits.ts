/** Limits of asking hosts about their peers: each with its unit and the reason for its value. */

/** Milliseconds for a short answer of a connected host: a peer that hangs holds it up for 5 s. With the login, that stays under 20 s. */
export const ANSWER_MS = 6_000

/** Milliseconds in which a host must read and check a checkpoint, which may have 2 GiB. */
export const PACK_MS = 120_000

/** Milliseconds for one chunk of a file: enough for 20 kB/s. */
export const CHUNK_MS = 18_000

/** Milliseconds that a launcher which is stopping spends on a host's results. The next command fetches what did not arrive. */
export const LAST_FETCH_MS = 5_000

/** Milliseconds between two questions over an open connection: as often as a terminal shows something new. */
export const ASK_PERIOD_MS = 1_000

/** Milliseconds between two logins of whoever watches hosts without a connection: firewalls commonly allow six in 30 s. */
export const LOGIN_PERIOD_MS = 10_000

/** Seconds after which a launcher stores an answer although no state has changed: as often as it writes a checkpoint. */
export const STORE_SECONDS = 60

/** Bytes of the end of each log where several are shown: some 200 lines. */
export const LOG_TAIL_BYTES = 16_384
