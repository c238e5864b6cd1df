/** Limits of launching peers on hosts: each with its unit and the reason for its value. */

/** Seconds in which a host must accept the connection and greet: ssh's ConnectTimeout. */
export const CONNECT_SECONDS = 10

/** Milliseconds from starting ssh until Node runs on the host. With the launcher's own start, a failure is reported within 20 s. */
export const LOGIN_MS = 13_000

/** Logins that begin together: beyond 10, a jump host drops them at random (sshd's MaxStartups). */
export const LOGINS_AT_ONCE = 8

/** Milliseconds after which a login no longer counts among those: a jump host has let it in by then. */
export const LOGIN_SLOT_MS = 1_000

/** Milliseconds before each further attempt at a login that the server dropped. All attempts share LOGIN_MS. */
export const LOGIN_RETRY_MS = [250, 1_000, 3_000]

/** Milliseconds for a program that only reports on its machine, such as loginctl: enough for a slow network file system. */
export const QUESTION_MS = 20_000

/** ssh asks a silent host this often, in seconds, and gives up after this many questions: a dead connection is noticed within half a minute. */
export const ALIVE_SECONDS = 10
export const ALIVE_QUESTIONS = 3

/** Major version of the oldest Node that runs the built package. */
export const OLDEST_NODE = 22

/** Characters kept of the end of what ssh, a build or a peer printed: enough for the last lines, which give the cause. */
export const KEPT_OUTPUT_CHARACTERS = 8_192

/** Bytes of a file in one message: large files are never in memory whole. */
export const CHUNK_BYTES = 262_144

/** Milliseconds in which an address must accept a TCP connection; a firewall that drops packets shows in no other way. */
export const REACH_MS = 2_000

/** Milliseconds that an address is tried before the next one is tried beside it. [RFC 8305, section 5] */
export const HEAD_START_MS = 100

/** Milliseconds between two looks at a peer that starts or stops, and at one that runs. */
export const POLL_MS = 100
export const WATCH_MS = 1_000

/** Milliseconds after SIGTERM until a peer is killed: it promises to leave within 2 s. */
export const PEER_STOP_MS = 5_000

/** Milliseconds that the daemon of a script is waited for after that script's end: as long as it promises, within HOST_STOP_MS. */
export const SCRIPT_DAEMON_STOP_MS = 2_500

/** Milliseconds that a connected host has for stopping its peers, also those that it has to kill. */
export const HOST_STOP_MS = PEER_STOP_MS + 3_000

/** Milliseconds for stopping all hosts, where a connection turns out to be dead and is made again. */
export const HOSTS_STOP_MS = LOGIN_MS + 2 * HOST_STOP_MS

/** Milliseconds that ssh has to end by itself after its input has, while the host removes what it did not need. */
export const HANG_UP_MS = 2_000

/** Times that the launcher dials a peer after closing the tunnel to it: the first dial may find the tunnel's connection still open. */
export const MEET_ATTEMPTS = 3

/** Milliseconds that a package built from other sources is kept: another launcher may still be copying it. */
export const BUILD_KEPT_MS = 3_600_000

/** Added to N of `{index+N}` for each further peer of a host, so that their ports differ: a peer seldom has as many instances. */
export const INDEX_STRIDE = 200
