/** Limits of the Python bridge: each with its unit and the reason for its value. */

/** Milliseconds until Python has imported gymnasium or made one more instance: a second when warm; minutes only where something hangs. */
export const START_TIMEOUT_MS = 60_000

/** Milliseconds that `python --version` may take: a few, and seconds where a virus scanner sees it for the first time. */
export const VERSION_TIMEOUT_MS = 20_000

/** Milliseconds that one step or reset of one instance may take: that of a slow simulator takes seconds. */
export const STEP_TIMEOUT_MS = 30_000

/** Milliseconds that a child has to finish its step when it is told to end; then the step is interrupted, and it closes its environments. */
export const INTERRUPT_AFTER_MS = 250

/** Milliseconds in which a child that failed has to begin closing its environments before it is killed, and that any has beyond CLOSE_TIMEOUT_MS. */
export const CLOSE_BEGIN_MS = 1_000

/** Milliseconds between two looks of a thread that waits for Python at whether it is to leave. */
export const LEAVE_WATCH_MS = 100

/** Milliseconds until the thread that owns the children runs: a tenth of a second, and more where every core is busy. */
export const THREAD_START_TIMEOUT_MS = 20_000

/** Milliseconds beyond a child's own deadline after which the thread that watches it counts as lost: it only has to see a timer. */
export const WORKER_GRACE_MS = 10_000

/** Milliseconds that the last lines of a child that has ended may take to arrive. */
export const LAST_WORDS_MS = 100

/** Further attempts to remove a folder whose files are still open: with Node's growing pauses, 1.5 s in all. */
export const REMOVAL_RETRIES = 5

/** Failures of one child without RECOVERED_STEPS good steps in between, after which it is not started again. */
export const FAILURES_MAX = 5

/** Vector steps after which a child counts as healthy again, so that a rare crash never adds up to the end of a long run. */
export const RECOVERED_STEPS = 1_000

/** Children of one vector environment: more than the cores of a large machine help nobody. */
export const PROCESSES_MAX = 128

/** Bytes of shared memory of one vector environment: 1,024 Atari screens with their copies take 400 MiB. */
export const SHARED_BYTES_MAX = 1_073_741_824

/** Bytes of a description or an error as text: 32,768 bounds that all differ, the most that Python tells, take 3 MB. */
export const TEXT_BYTES_MAX = 4_194_304

/** Bytes of a file that an argument names and a digest stands for: levels and robots take less; reading this much takes half a second. */
export const FILE_ARGUMENT_BYTES_MAX = 268_435_456

/** Bytes of a picture for people: one of 3840 x 2160 takes 24 MiB. */
export const PICTURE_BYTES_MAX = 33_554_432

/** Milliseconds between two looks at the deadline of a step that the caller wrote itself; a quarter of a shorter deadline. */
export const STEP_WATCH_MS = 100

/** Characters kept of what a child wrote to its error output: the end of a traceback. */
export const LAST_WORDS_CHARACTERS = 2_000

/** Bytes of answers read at once: as many as Node reads of a pipe. */
export const ANSWER_BUFFER_BYTES = 65_536
