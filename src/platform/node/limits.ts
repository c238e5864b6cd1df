/** The limits of the Node platform. */

import { STEP_TIMEOUT_MS } from '../../envs/host/life/limits.ts'
import { LARGE_BYTES } from '../../util/memory.ts'

/**
 * The number of default data folders tried (`default`, `default-2`, ...). Users who run more daemons on one machine should name their
 * folders.
 */
export const MAX_DEFAULT_FOLDERS = 256

/**
 * A lock file may be read while it is half written, so an unparsable file is read again after this many milliseconds before it counts as
 * broken.
 */
export const LOCK_REREAD_MS = 50

/**
 * A process holds a guard file while it removes a stale lock (lock.ts). An unreadable guard file that is older than this many milliseconds
 * was left by a crash. Removing a stale lock takes only a few milliseconds.
 */
export const TAKEOVER_MAX_MS = 2_000

/**
 * The interval between a lock holder's heartbeats, in milliseconds. A heartbeat only updates a timestamp, which is cheap even on a network
 * file system.
 */
export const LOCK_REFRESH_MS = 5_000

/**
 * A lock from this machine counts as stale after this many milliseconds without a heartbeat (two missed), if the holder's process id cannot
 * settle the question. That is so if the holder ran in another container or before a reboot, or if its id may have been reused.
 */
export const LOCK_QUIET_MS = 15_000

/**
 * A lock held from another machine counts as stale after this many milliseconds without a heartbeat. It is longer than LOCK_QUIET_MS
 * because that machine may be asleep or offline.
 */
export const LOCK_STALE_MS = 300_000

/** The interval between checks for a lock holder's heartbeat, in milliseconds. */
export const LOCK_WATCH_MS = 250

/**
 * The longest time spent trying to lock a folder, in milliseconds. It allows for losing races to other processes and for waiting out a
 * silent holder.
 */
export const LOCK_MAX_MS = 2 * LOCK_QUIET_MS

/** The longest socket path, in bytes. The kernel allows 108 (Linux) or 104 (macOS), and Node silently truncates longer paths. */
export const MAX_SOCKET_PATH_BYTES = 100

/**
 * The longest request line to the daemon, in bytes. A user's program that runs its own environment loop (an agent) sends observations as
 * JSON, and a 480 x 640 colour image takes 3.7 million bytes.
 */
export const MAX_CONTROL_REQUEST_BYTES = 4_194_304

/** The longest answer line from the daemon, in bytes. A status that lists 4096 peers at 200 bytes each fits. */
export const MAX_CONTROL_ANSWER_BYTES = 4_194_304

/** The number of simultaneous control connections: enough for a person, a few scripts and a hundred agents. */
export const MAX_CONTROL_CONNECTIONS = 128

/**
 * The idle timeout of a control connection, in milliseconds. The daemon disconnects a silent client, and a client reports a silent daemon.
 */
export const CONTROL_TIMEOUT_MS = 5_000

/**
 * The time that `stop` waits for the daemon to exit, in milliseconds. The daemon has 2 s to shut down, and this allows five times that for
 * a busy machine.
 */
export const STOP_WAIT_MS = 10_000

/** The interval at which `stop` checks whether the daemon has exited, in milliseconds. */
export const STOP_POLL_MS = 25

/**
 * The time that a learner thread has to finish its update and exit before it is terminated, in milliseconds. The peer's whole shutdown has
 * 2 s.
 */
export const LEARNER_STOP_MS = 500

/**
 * Work on an array of more than this many bytes moves from the main thread to the helper thread. Such arrays are allocated in shared
 * memory.
 */
export const INLINE_PASS_BYTES = LARGE_BYTES

/**
 * The time that one stage of the check before a run may take (importing a module, creating its environment, a reset), in milliseconds: a
 * thousand times what a small environment needs.
 */
export const PREFLIGHT_MS = 10_000

/** After this many milliseconds, a rehearsal says what it is doing. A user notices a silence of about this length. */
export const SLOW_PLAY_MS = 2_000

/**
 * An actor counts as hung after this many milliseconds without a step. Even the slowest operation, Python's first import, takes only a
 * fraction of that.
 */
export const ACTOR_HANG_MS = 30_000

/** An environment in the learner thread counts as hung if one step lasts this many milliseconds. It equals the limit for actors. */
export const LEARNER_HANG_MS = STEP_TIMEOUT_MS

/**
 * The interval between checks for a hung step, in milliseconds. The watchdog counts checks instead of reading a clock, so time in which the
 * whole process was suspended does not count.
 */
export const LEARNER_WATCH_MS = 1_000

/**
 * The learner thread publishes its state in shared memory at most every PUBLISH_EVERY_MS milliseconds, and also before it answers a call. A
 * small state takes 0.1 ms. A large state is published less often, at most PUBLISHED_BYTES_PER_MS bytes per millisecond, so that copying
 * takes 1% of the time. If updates take longer than the interval, the state is published after each one.
 */
export const PUBLISH_EVERY_MS = 20
export const PUBLISHED_BYTES_PER_MS = 20_000

/**
 * The time that the learner has to answer a request for its state before the last published state is used, in milliseconds. With most
 * environments an update takes less.
 */
export const LEARNER_ANSWER_MS = 100

/**
 * Replaces LEARNER_ANSWER_MS for a state with the replay buffer while the learner waits for its environment. The thread then looks for that
 * request only between its sleeps, and no other state could be saved. The peer's whole shutdown has 2 s.
 */
export const OUTAGE_ANSWER_MS = 1_000

/**
 * The number of averaging steps, and their total size in bytes, that may be queued for the end of a long iteration without blocking the
 * caller. Beyond either limit, `mix` resolves only when the learner has applied the step. While the learner waits for its environment,
 * further steps are added up instead.
 */
export const WAITING_MIXES = { count: 1_024, bytes: 33_554_432 }

/** The interval between progress reports during a rollout, in milliseconds: half the interval between `stats` events. */
export const ROLLOUT_PROGRESS_MS = 1_000

/** The interval between checks of the actors, in milliseconds: a hundredth of ACTOR_HANG_MS. */
export const ACTOR_WATCH_MS = 300

/** The first pause before a failed actor restarts, in milliseconds. Within one thread, it doubles with each fault. */
export const ACTOR_PAUSE_MS = 100

/** The longest pause before a failed actor restarts, in milliseconds. */
export const MAX_ACTOR_PAUSE_MS = 5_000

/**
 * The largest text file that a user may supply, in bytes. These files hold settings, not data; the largest is an allow-list of ten thousand
 * peer ids with comments.
 */
export const MAX_TEXT_FILE_BYTES = 1_048_576

/**
 * The interval between steps of the policy that plays on the dashboard, in milliseconds. At 30 steps a second, CartPole runs a little
 * slower than real time.
 */
export const PLAY_STEP_MS = 33

/**
 * The time spent on feature importance after each step of the dashboard's player, in milliseconds. It is a quarter of PLAY_STEP_MS, so that
 * the animation stays smooth.
 */
export const EXPLAIN_SLICE_MS = 8

/** The number of episodes played per observation feature to estimate its importance: enough to rank the features. */
export const EXPLAIN_EPISODES = 20

/** The time until feature importance is computed again, in milliseconds. It changes over minutes of training, not seconds. */
export const EXPLAIN_AGAIN_MS = 20_000

/** The number of observation features that the dashboard has room to show. */
export const EXPLAINED_SHOWN = 5

/**
 * The interval at which the dashboard's player gets new parameters, in milliseconds. Progress is visible, and the copies cost the learner
 * little.
 */
export const PLAY_REPLICA_MS = 2_000

/**
 * The niceness (0 to 19) of learner, actor and evaluator threads, relative to the main thread. When cores are scarce, each gets half the
 * main thread's CPU share, so that the main thread still answers other peers promptly.
 */
export const LEARNER_NICENESS = 3

/**
 * The niceness of the dashboard's player thread, relative to the main thread. It gets a third of a learner's CPU share, so it still plays
 * when cores are scarce.
 */
export const PLAY_NICENESS = 8

/**
 * The patient clock (patient-clock.ts) ticks every STALL_TICK_MS milliseconds and counts at most STALL_MS between two ticks. Any further
 * delay is treated as a stall of the process.
 */
export const STALL_TICK_MS = 100
export const STALL_MS = 500

/** Resolution of the measured delay of the event loop, in milliseconds. */
export const LAG_RESOLUTION_MS = 10

/** The interval between checks of the process's memory use, in milliseconds. */
export const MEMORY_CHECK_MS = 1_000

/**
 * The default limit on a peer's memory, as a share of the machine's. Above that, the system might kill the peer before it writes a
 * checkpoint.
 */
export const DEFAULT_MEMORY_SHARE = 0.9

/**
 * The helper thread collects garbage after this many bytes of shared memory have passed through it. A collection of its small heap takes a
 * few milliseconds.
 */
export const HELPER_GARBAGE_BYTES = 67_108_864

/**
 * The main thread runs a full garbage collection after it and the helper thread have allocated this many bytes of shared memory. Minor
 * collections miss these arrays, because they stay in use for a whole exchange of parameters with another peer. A full collection takes
 * tens of milliseconds and discards compiled code, but without it a peer was seen to grow by 8 MiB with each exchange of 4 MB.
 */
export const PASSED_GARBAGE_BYTES = 268_435_456

/**
 * The number of updates that are timed before a run is created. The fastest update counts, because the first updates run before V8 has
 * optimised the code.
 */
export const TIMED_UPDATES = 5

/**
 * The time for which renaming or removing a file is retried while another program has it open, in milliseconds. A virus scanner needs less
 * time than this to read a checkpoint.
 */
export const BUSY_FILE_MS = 3_000

/** The interval between attempts to rename or remove a busy file, in milliseconds. */
export const BUSY_FILE_POLL_MS = 50

/**
 * The timeout for a small system utility, in milliseconds. Such a utility normally takes a hundredth of that, unless a Windows domain
 * server is unreachable.
 */
export const SYSTEM_PROGRAM_MS = 5_000

/**
 * The time that the training environments have to close before the final evaluation, in milliseconds. A simulator may take seconds to
 * return a licence.
 */
export const CLOSING_MS = 10_000

/** The time for one call of the user's code in a run's sample, in milliseconds. A slow simulator may take minutes to import. */
export const SAMPLE_PLAY_MS = 180_000
