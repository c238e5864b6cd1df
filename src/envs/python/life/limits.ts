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
