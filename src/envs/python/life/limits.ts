/** Limits of the life of custom environments' instances and of the processes that they start. */

/** Milliseconds that one instance has for `close`, and for the call that is running when the peer stops: Unity and CARLA need a few seconds. */
export const CLOSE_TIMEOUT_MS = 10_000

/** Milliseconds that a process which was left behind has between SIGTERM and SIGKILL. */
export const LEFTOVER_GRACE_MS = 3_000

/** Milliseconds between two looks at what is ending. */
export const ENDING_POLL_MS = 50

/** Milliseconds of closing after which an exiting process says what it waits for. */
export const CLOSING_NOTICE_MS = 1_000

/** Instances with an `{index}` at once: as many as there are ports. */
export const INDICES_MAX = 65_536

/** Milliseconds that a worker waits to be forked, while the template may still be importing, before Python is started for it as usual. */
export const FORK_TIMEOUT_MS = 5_000

/** CPU milliseconds of a step from which on a single worker leaves NumPy and PyTorch their threads: waking them costs more than a shorter step gains. */
export const THREADED_STEP_MS = 0.5
