/**
 * Limits on what a user may choose, and the defaults of what is local: each with its unit and the reason for its value. What bounds other work
 * stands in the `limits.ts` of the folder that does it.
 */

/** Checkpoints follow each other after this many seconds unless `--set checkpointSeconds` says so: what a crash may cost; a day at most. */
export const DEFAULT_CHECKPOINT_SECONDS = 60
export const MAX_CHECKPOINT_SECONDS = 86_400

/** Rounds of one peer, by default: a fast engine makes `period` updates in a few milliseconds and would flood the network. */
export const DEFAULT_MIN_PERIOD_MS = 200

/** Highest limit on a peer's environment steps a second that can be set: no engine is as fast, so more is a mistyped number. */
export const MAX_STEPS_PER_SECOND = 1_000_000_000

/** Longest time between rounds that can be asked for: an hour; more is no averaging. */
export const MAX_MIN_PERIOD_MS = 3_600_000

/** Updates between rounds that can be asked for: a million is no averaging. */
export const MAX_PERIOD_UPDATES = 1_000_000

/** Memory that a run may ask of this peer: models of 256 MiB with target and moments fit in 2 GiB. */
export const DEFAULT_MAX_MEMORY_BYTES = 2_147_483_648

/** Longest name of a run, in characters: one column of a table. */
export const MAX_NAME_LENGTH = 64

/** Addresses to join, listen on or announce; a person pastes one, a script a few. */
export const MAX_ADDRESSES_GIVEN = 64

/** `--until minutes`: a year. */
export const MAX_UNTIL_MINUTES = 525_600

/** `--expect`: peers remember as many others (MAX_AUTHORS of peer/membership). */
export const MAX_EXPECTED_PEERS = 4_096

/** `--nice`: the lowest priority. Values below 0 need privileges. */
export const MAX_NICENESS = 19

/** Seeds have 32 bits. */
export const MAX_SEED = 4_294_967_295

/** `--wait-for-peers`. */
export const MAX_WAIT_FOR_PEERS = 64

/** `--max-memory`: below, not even an idle peer fits; above, no machine has it. */
export const MIN_MAX_MEMORY_BYTES = 268_435_456
export const MAX_MAX_MEMORY_BYTES = 1_099_511_627_776

/**
 * Where experience is shared, averaging comes so many times as seldom as the preset says: sharing alone was as fast or faster than both together
 * (npm run bench -- exploration), and peers that are averaged often explore alike.
 */
export const SHARING_PERIOD_TIMES = 10

/** Of `--set logStdInit`: standard deviations from 0.00005 to 150, beyond which actions are constant or always at their bounds. */
export const LOG_STD_INIT_RANGE = [-10, 5] as const

/** Observations shown at once (`--set frameStack`): Atari has 4, and beyond a few dozen a network sees little more. */
export const MAX_FRAME_STACK = 64

/** Units of a memory (`--set memory`): its weights grow with their square, and the largest that are in use for such tasks have 1,024. */
export const MAX_MEMORY_UNITS = 4_096

/** Most cores of `--cores`: no machine has more, so more is a mistyped number. */
export const MAX_CORES = 4_096

/** Peers on one host of `--hosts`: each takes about 200 MB, and a larger number is more likely a port. */
export const MAX_PEERS_PER_HOST = 256

/** Maps and lists inside each other in settings. What `--dry-run` prints has fewer than 10 levels, and parsers recurse once for each. */
export const MAX_NESTING = 32
