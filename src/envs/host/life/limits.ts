/** Limits for starting and closing the instances of custom environments, and the processes that they start. */

/** The time for one step or reset of one instance, after which it counts as hung. A slow simulator takes seconds. */
export const STEP_TIMEOUT_MS = 30_000

/** How often a thread that waits for another checks whether it has been asked to exit, and whether a call is late. */
export const LEAVE_WATCH_MS = 100

/** The time that one instance has for `close`, and for the call in progress when the peer stops. Unity and CARLA need a few seconds. */
export const CLOSE_TIMEOUT_MS = 10_000

/**
 * The time that the instances of a check, such as the rehearsal, have to finish a call and close when the user ends the program. Nothing
 * has been learned in them, and the processes that they leave behind are ended anyway.
 */
export const CHECK_CLOSE_MS = 700

/** The part of CHECK_CLOSE_MS in which an asynchronous call may still finish before its instance is closed. */
export const CHECK_SETTLING_MS = 200

/** The time between SIGTERM and SIGKILL for a process that an environment left behind. */
export const LEFTOVER_GRACE_MS = 3_000

/** The polling interval while waiting for threads and processes to end. */
export const ENDING_POLL_MS = 50

/** The interval at which an idle thread with open instances looks whether the process is exiting. */
export const IDLE_EXIT_POLL_MS = 250

/** After closing environments for this long, an exiting process tells the user what it is waiting for. */
export const CLOSING_NOTICE_MS = 1_000

/**
 * The most instances at one time that get a number for the placeholder `{index}` in their options. The number usually selects a port, and
 * there are this many TCP ports.
 */
export const INDICES_MAX = 65_536

/**
 * How long to wait for a worker to be forked from the template process, a Python process that imports Gymnasium in advance and may still be
 * doing so. After that, Python is started normally.
 */
export const FORK_TIMEOUT_MS = 5_000

/**
 * The time that a new template process (template.ts) has to open its socket, which happens before it imports Gymnasium. The process usually
 * needs a fifth of this time.
 */
export const TEMPLATE_START_MS = 1_000

/** The polling interval while waiting for the template's socket. */
export const TEMPLATE_POLL_MS = 20

/**
 * If a step takes at least this much CPU time, a single worker lets NumPy and PyTorch use several threads. For shorter steps, waking the
 * threads costs more than it gains.
 */
export const THREADED_STEP_MS = 0.5

/** The most files whose writers a process notes. A further file counts as training's if it exists. */
export const CLAIMED_FILES_MAX = 1_000
