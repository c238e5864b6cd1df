/** Limits of launching peers on hosts. */

/** The seconds in which a host must accept the connection and send its banner. This is ssh's ConnectTimeout. */
export const CONNECT_SECONDS = 10

/**
 * Milliseconds from starting ssh until Node must be running on the host. Even with the launcher's own start-up time added, a failed login
 * is then reported within 20 s.
 */
export const LOGIN_MS = 13_000

/** The number of logins that may start at once. Beyond 10, a jump host drops logins at random (sshd's MaxStartups). */
export const LOGINS_AT_ONCE = 8

/** A login stops counting towards LOGINS_AT_ONCE after this many milliseconds, because a jump host has accepted the login by then. */
export const LOGIN_SLOT_MS = 1_000

/** The delays before each retry of a login that the server dropped, in milliseconds. All attempts together must fit in LOGIN_MS. */
export const LOGIN_RETRY_MS = [250, 1_000, 3_000]

/**
 * The timeout for a program that only reports on its machine, such as loginctl, in milliseconds. It allows for a slow network file system.
 */
export const QUESTION_MS = 20_000

/**
 * ssh sends a keep-alive every ALIVE_SECONDS and gives up after ALIVE_QUESTIONS unanswered ones, so it notices a dead connection within
 * half a minute.
 */
export const ALIVE_SECONDS = 10
export const ALIVE_QUESTIONS = 3

/** Major version of the oldest Node that runs the built package. It is the newest that pip can install. */
export const OLDEST_NODE = 24

/** The oldest glibc with which Dawn's builds for Linux load. */
export const DAWN_OLDEST_GLIBC = '2.34'

/** The number of characters kept from the end of the output of ssh, a build or a peer. The last lines give the cause of a failure. */
export const KEPT_OUTPUT_CHARACTERS = 8_192

/** The most bytes of a file that one message carries, so that a large file never has to be in memory at once. */
export const CHUNK_BYTES = 262_144

/**
 * The time in which an address must accept a TCP connection, in milliseconds. A firewall that drops packets can be detected only by a
 * timeout.
 */
export const REACH_MS = 2_000

/** The head start that each address gets before the next one is tried in parallel, in milliseconds. [RFC 8305, section 5] */
export const HEAD_START_MS = 100

/** Polling intervals in milliseconds: POLL_MS for a peer that is starting or stopping, and WATCH_MS for one that is running. */
export const POLL_MS = 100
export const WATCH_MS = 1_000

/** The time between SIGTERM and SIGKILL, in milliseconds. A peer normally takes up to 2 s for its verdict, and 2 s to exit. */
export const PEER_STOP_MS = 5_000

/**
 * A user's training script runs a Grapevine daemon as a separate process. This is the time to wait for that daemon after the script has
 * exited, in milliseconds. It covers the daemon's 2 s to shut down, and fits in HOST_STOP_MS.
 */
export const SCRIPT_DAEMON_STOP_MS = 2_500

/** The time that a connected host has to stop its peers, including those that it must kill, in milliseconds. */
export const HOST_STOP_MS = PEER_STOP_MS + 3_000

/** The time for stopping all hosts, in milliseconds. It allows for finding a connection dead and logging in again. */
export const HOSTS_STOP_MS = LOGIN_MS + 2 * HOST_STOP_MS

/** The time that ssh has to exit after its stdin is closed, in milliseconds. Meanwhile the host removes unfinished copies. */
export const HANG_UP_MS = 2_000

/**
 * The attempts that the launcher makes to dial a peer directly, after closing the ssh tunnel through which that peer joined. The first
 * attempt may find the tunnelled connection still open.
 */
export const MEET_ATTEMPTS = 3

/** The time for which a package built from older sources is kept, in milliseconds. Another launcher may still be copying it. */
export const BUILD_KEPT_MS = 3_600_000

/**
 * A launcher restarts a host's peers up to `most` times. Peers that die more often have a lasting problem, such as too little memory. For
 * each restart the launcher tries up to `attempts` logins, after waits that double from `firstMs` to `lastMs`. Together the waits cover a
 * reboot of 15 minutes.
 */
export const RESTARTS = { most: 3, attempts: 20, firstMs: 2_000, lastMs: 60_000 }

/** A job is tried on this many machines that are lost while they run it. The job itself is then the likely cause, as by exhausting memory. */
export const JOB_LOSSES = 3

/** The interval at which running jobs are asked for their steps, in milliseconds. */
export const JOB_POLL_MS = 5_000

/** The file in its folder to which a job writes its answer as JSON. A job that exits normally without it was interrupted. */
export const ANSWER_FILE = 'answer.json'
