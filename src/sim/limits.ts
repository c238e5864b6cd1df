/** Limits of the simulator: each with its unit and the reason for its value. */

/** Peers of one simulation: a thousand replicas of a small network fit in 2 GiB; more is a mistyped number. */
export const MAX_NODES = 4_096

/** Rounds of one simulation: a million lines of a curve. */
export const MAX_ROUNDS = 1_000_000

/** Least parameters of a replica that does not learn. A joiner checks that it is a network of the environment, and a small output takes five. */
export const MIN_DIMENSION = 6

export const MAX_DIMENSION = 10_000_000

/** Virtual milliseconds that an update takes unless said otherwise: a small network on one core needs about as long. */
export const DEFAULT_UPDATE_MS = 1

/** Longest virtual time of one update, in milliseconds. */
export const MAX_UPDATE_MS = 3_600_000

/** Virtual milliseconds from one peer to another where no latency is given: one machine room. */
export const DEFAULT_LATENCY_MS = 1

/** Connections that every peer opens before a free-running simulation begins: gossip needs about six. */
export const FIRST_CONNECTIONS = 6

/** A peer that has not answered the first dials after this many virtual milliseconds is dialled later, by the other peer itself. */
export const FIRST_DIALS_MS = 5_000

/** Peers whose steps a second are limited begin at most so many virtual milliseconds after the one before: eight within a second. */
export const START_GAP_MS = 125

/** Virtual milliseconds that one lock-step averaging step may take: all deadlines and back-offs of an exchange pass in it. */
export const STEP_LIMIT_MS = 600_000

/** A connection over which nothing comes is given up after this many milliseconds: libp2p pings every 10 s and waits as long. */
export const KEEP_ALIVE_MS = 20_000

/** Connections that a peer keeps, as over libp2p (swarm/links/limits.ts): beyond them, the one that was silent for the longest ends. */
export const KEPT_CONNECTIONS = 20

/**
 * Neighbours up to which a peer forwards gossip to all of them, at once. With more it does what gossipsub does (swarm/limits.ts): it waits so many
 * milliseconds, and forwards to so many of those that have not got the message by then.
 */
export const FLOOD_NEIGHBOURS = 12
export const FORWARD_HOLD_MS = 400
export const MESH_DEGREE = 6

/** Beacons wait longer there: for the first of a peer's beats, one in so many milliseconds, that comes a whole beat after them. */
export const BEACON_BEAT_MS = 1_000

/** Peers that a restarted one dials at once, as many as it keeps connections. Of a larger swarm it knows FIRST_CONNECTIONS, drawn at random. */
export const REJOIN_ADDRESSES = 20

/** Restarted peers that find no peer to join try again after this many milliseconds. */
export const REJOIN_MS = 5_000

/** Steps of a scenario; more is written by a program, which can use the library. */
export const MAX_SCENARIO_STEPS = 10_000

/** Virtual milliseconds in which all peers have stopped: every deadline of theirs is shorter. */
export const STOP_LIMIT_MS = 3_600_000

/** Mixes of the creator that a page is shown between two figures: more than an eye follows. */
export const MAX_WATCHED_MIXES = 20

/** Rounds that `--delay` may keep a message: beyond, nothing is left to see of averaging. */
export const MAX_DELAY_ROUNDS = 100
