/** Limits of a peer's reporting, observing and stopping. */

/**
 * Milliseconds between two downloads of the weights by an observer, which is a peer that follows a run without training. That keeps a
 * dashboard current, and costs a few KiB a second for a small model.
 */
export const OBSERVE_PERIOD_MS = 5_000

/**
 * An observer waits this many times as long as its last download took, so that it never monopolises the download slots or the bandwidth of
 * the peer that serves it.
 */
export const OBSERVE_REST = 10

/** Milliseconds between `stats` events. */
export const STATS_PERIOD_MS = 2_000

/** The time over which a steady speed is averaged, in milliseconds. With a batch of steps each second, one batch more or less is 3 %. */
export const STEADY_SPEED_MS = 30_000

/**
 * A speed that differs from the mean by more than this factor has changed, and the mean starts again. Batches alone cause a factor of up to
 * 2, because an interval may hold one batch or two.
 */
export const STEADY_SPEED_FACTOR = 2.2

/**
 * Milliseconds that a peer's loops get to finish when it stops. They finish immediately unless one is waiting for the learner, and the
 * whole shutdown has 1.5 s.
 */
export const LOOPS_END_MS = 200

/**
 * Milliseconds between saves of other peers' addresses, if they have changed. A peer that is killed rejoins the swarm with addresses that
 * are at most this old.
 */
export const ADDRESSES_PERIOD_MS = 2_000

/** The ledger is saved this often, in milliseconds, and with each checkpoint. A peer that is killed alone loses the counts since then. */
export const LEDGER_PERIOD_MS = 4_000

/**
 * How long a stopping peer waits for the current training iteration to end, in milliseconds. It waits longer to save a replay buffer, which
 * is possible only between iterations, and longest if the run has finished.
 */
export const SETTLE_MS = { usual: 100, withReplay: 3_000, finishedWithReplay: 120_000 }

/**
 * The deadlines of a stopping peer's last checkpoint, in milliseconds from its beginning. The learner has `replay` to copy its replay buffer
 * and `state` to give any state. `all` allows for writing 2 GiB to a slow disk, within the minute that Python's `train` waits.
 */
export const LAST_SAVE_MS = { replay: 8_000, state: 10_000, all: 45_000 }
