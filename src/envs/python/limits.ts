/**
 * Limits of the Python bridge, which steps environments in Python child processes. The bridge thread is the Node thread that owns those
 * processes. Times are in milliseconds.
 */

/**
 * The time for Python to import gymnasium, or to create one more instance. That takes a second with warm caches, and minutes only if
 * something hangs.
 */
export const START_TIMEOUT_MS = 60_000

/** The time for `python --version`. It usually takes milliseconds, but seconds when a virus scanner first sees the program. */
export const VERSION_TIMEOUT_MS = 20_000

/**
 * The time that a child process has to finish its step after being asked to exit. The step is then interrupted, and the child closes its
 * environments.
 */
export const INTERRUPT_AFTER_MS = 250

/**
 * A failed child is killed unless it begins to close its environments within this time. Every child also gets this much in addition to
 * CLOSE_TIMEOUT_MS.
 */
export const CLOSE_BEGIN_MS = 1_000

/** The time for the bridge thread to start. It takes a tenth of a second, and longer if every core is busy. */
export const THREAD_START_TIMEOUT_MS = 20_000

/**
 * The bridge thread counts as lost if it is silent for this long beyond a child's own deadline. A healthy thread reports as soon as the
 * child's deadline passes, so this margin is ample.
 */
export const WORKER_GRACE_MS = 10_000

/** How long to wait for the last error output of a child that has exited. */
export const LAST_WORDS_MS = 100

/** The most child processes of one vector environment. More processes than a large machine has cores would not be faster. */
export const PROCESSES_MAX = 128

/**
 * The most shared memory of one vector environment. 1,024 Atari screens take 200 MiB, with room for their final observations.
 */
export const SHARED_BYTES_MAX = 1_073_741_824

/**
 * The largest description or error text from Python. A description lists at most 32,768 individual bounds of the spaces, which take 3 MB.
 */
export const TEXT_BYTES_MAX = 4_194_304

/** The most bytes of a rendered image. An image of 3840 x 2160 pixels takes 24 MiB. */
export const PICTURE_BYTES_MAX = 33_554_432

/** How much of the end of a child's error output is kept: enough for the end of a traceback. */
export const LAST_WORDS_CHARACTERS = 2_000

/** The buffer for reading a child's answers. Node reads this much from a pipe at once. */
export const ANSWER_BUFFER_BYTES = 65_536
