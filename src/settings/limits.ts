/**
 * The limits on what a user may choose, and the defaults of local settings. Other limits are in the `limits.ts` of the folder that uses
 * them.
 */

/**
 * The default and the largest interval between checkpoints, in seconds (`--set checkpointSeconds`). A crash may lose this much training.
 */
export const DEFAULT_CHECKPOINT_SECONDS = 60
export const MAX_CHECKPOINT_SECONDS = 86_400

/**
 * The default minimum interval between a peer's averaging rounds, in milliseconds. A fast learner makes the updates between two rounds
 * (`--period`) in a few milliseconds, and would flood the network.
 */
export const DEFAULT_MIN_PERIOD_MS = 200

/** The largest value of `maxStepsPerSecond`. No engine is that fast, so a larger number is a typo. */
export const MAX_STEPS_PER_SECOND = 1_000_000_000

/** The largest value of `minPeriodMs`: an hour. Anything longer amounts to no averaging. */
export const MAX_MIN_PERIOD_MS = 3_600_000

/** The largest value of `--period`, in updates. Anything longer amounts to no averaging. */
export const MAX_PERIOD_UPDATES = 1_000_000

/**
 * The default limit on the memory that a run may need on this peer, in bytes. A model of 256 MiB with its target network and optimiser
 * moments fits in 2 GiB.
 */
export const DEFAULT_MAX_MEMORY_BYTES = 2_147_483_648

/** The longest name of a run, in characters, so that the name fits in one column of a table. */
export const MAX_NAME_LENGTH = 64

/** The most addresses to join, listen on or announce. A person gives one address, and a script only a few. */
export const MAX_ADDRESSES_GIVEN = 64

/** The largest value of `--until minutes`: a year. */
export const MAX_UNTIL_MINUTES = 525_600

/** The largest value of `--expect`, the expected number of peers: as many as a peer can remember (MAX_REMOTE_PEERS in peer/membership). */
export const MAX_EXPECTED_PEERS = 4_096

/** The largest value of `--nice`, which is the lowest CPU priority. Values below 0 need privileges. */
export const MAX_NICENESS = 19

/** Seeds have 32 bits. */
export const MAX_SEED = 4_294_967_295

/** The largest value of `--wait-for-peers`, the number of peers to wait for before training starts. */
export const MAX_WAIT_FOR_PEERS = 64

/** The range of `--max-memory`, in bytes. Not even an idle peer fits in less than 256 MiB, and more than 1 TiB is unrealistic. */
export const MIN_MAX_MEMORY_BYTES = 268_435_456
export const MAX_MAX_MEMORY_BYTES = 1_099_511_627_776

/**
 * With shared experience, the preset's averaging period is multiplied by this. Peers that only shared experience learned at least as fast
 * as peers that also averaged, and frequent averaging makes all peers explore in the same way.
 */
export const SHARING_PERIOD_TIMES = 10

/**
 * The range of `--set logStdInit`: standard deviations from 0.00005 to 150. Beyond these, actions are constant or always at their bounds.
 */
export const LOG_STD_INIT_RANGE = [-10, 5] as const

/** The largest value of `--set frameStack` and `--set actionHistory`. Atari uses 4, and beyond a few dozen frames a network gains little. */
export const MAX_FRAME_STACK = 64

/**
 * The most units of the GRU (`--set memory`). Its number of weights grows quadratically, and the largest GRUs that are common in
 * reinforcement learning have 1,024 units.
 */
export const MAX_MEMORY_UNITS = 4_096

/** The largest value of `--cores`. No machine has more, so a larger number is a typo. */
export const MAX_CORES = 4_096

/** The most hosts of `--hosts`. The launcher keeps an ssh process for each, and a larger range is more likely a typing error. */
export const MAX_HOSTS = 1_024

/** The most characters in a host's name, once its ranges are expanded. A DNS name has at most 253, to which a user and a port may be added. */
export const MAX_HOST_NAME_LENGTH = 512

/** The most characters of a refused value that a message repeats. The longest valid values, addresses through a relay, fit. */
export const MAX_SHOWN_LENGTH = 500

/**
 * The most peers on one host of `--hosts`. Each peer takes about 200 MB, and a larger number in HOST:PEERS was more likely meant as a port.
 */
export const MAX_PEERS_PER_HOST = 256

/**
 * The deepest nesting of maps and lists in settings. The output of `--dry-run` has fewer than 10 levels, and parsers recurse once per
 * level.
 */
export const MAX_NESTING = 32
