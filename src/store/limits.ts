/** Limits on what a data folder stores. */

/**
 * The most addresses stored per run. They are enough to find a swarm again after most of its peers have moved, and dialling them all takes
 * a minute.
 */
export const MAX_STORED_ADDRESSES = 128

/** The most runs whose addresses are stored. A data folder may have been used for many runs, and only the latest are kept. */
export const MAX_STORED_RUNS = 8

/**
 * The most stored bans, at about 200 bytes each. That is enough for one night of an attacker who keeps creating new identities (a Sybil
 * attack).
 */
export const MAX_STORED_BANS = 4_096
/**
 * The number of checkpoints kept per run, besides the best. A failing disk may damage both the last checkpoint and the checkpoint before
 * it.
 */
export const KEPT_CHECKPOINTS = 3

/** The training episodes needed before their mean return counts as a checkpoint's score. The mean of the first few is mostly luck. */
export const SCORED_EPISODES = 100

/** The largest checkpoint, in bytes. Node cannot read a file of 2 GiB or more in one call. */
export const MAX_CHECKPOINT_BYTES = 2_147_483_647

/**
 * The most run records (the logs from which reports are made) that a data folder keeps, unless older runs still have checkpoints. Each
 * takes up to about 2 MB, and this many cover a month of experiments.
 */
export const KEPT_RECORDS = 16

/**
 * The factor by which a run's step count grows between two stored snapshots, the earlier policies that a report replays. One snapshot then
 * always lies near the middle of the run, between 42 and 58 % of its steps, and a billion steps take 40 writes.
 */
export const SNAPSHOT_GROWTH = 1.4
