/**
 * The only module that sets V8 flags. An unexpected flag can abort the process, so flags are set only on the V8 versions listed here.
 * Callers also work without them, a little more slowly. Flags apply to the whole process, so threads take a lock to change them
 * temporarily.
 */
import { setFlagsFromString } from 'node:v8'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

/**
 * The V8 versions of Node 24 to 26. Add a version once the built package's tests and the bit-exactness tests of the WebAssembly kernels
 * pass on it.
 */
const TRIED_V8 = ['13.6', '14.1', '14.6']

/**
 * Milliseconds after which a thread that still holds the lock is assumed to have been terminated. It is a hundred times as long as the
 * longest use of the lock, compiling the WebAssembly kernels.
 */
const LOCK_TIMEOUT_MS = 5_000

const LOCK_KEY = 'grapevine V8 flags'
/** The lock, which is 1 while a thread has temporary flags set. */
const lock = (getEnvironmentData(LOCK_KEY) as Int32Array | undefined) ?? new Int32Array(new SharedArrayBuffer(4))

const [major, minor] = process.versions.v8.split('.')

/** The major version of this V8, or null if the flags have not been tested on it. */
export const triedV8: number | null = TRIED_V8.includes(`${major}.${minor}`) ? Number(major) : null

/** Shares the lock with the threads that this thread starts from now on. */
export function shareFlagTurns(): void {
  setEnvironmentData(LOCK_KEY, lock)
}

/** Sets a flag for the rest of the process's life. */
export function setFlag(flag: string): void {
  if (triedV8 !== null) setFlagsFromString(flag)
}

/** Runs `work` with `flags` set, and then unsets them in reverse order. A numeric flag is reset to 0. */
export function withFlags<Result>(flags: readonly string[], work: () => Result): Result {
  if (triedV8 === null) return work()
  while (Atomics.compareExchange(lock, 0, 0, 1) !== 0) if (Atomics.wait(lock, 0, 1, LOCK_TIMEOUT_MS) === 'timed-out') break
  try {
    for (const flag of flags) setFlagsFromString(flag)
    return work()
  } finally {
    for (const flag of flags.toReversed()) setFlagsFromString(opposite(flag))
    Atomics.store(lock, 0, 0)
    Atomics.notify(lock, 0)
  }
}

function opposite(flag: string): string {
  if (flag.includes('=')) return flag.replace(/=.*/, '=0')
  return flag.startsWith('--no-') ? `--${flag.slice('--no-'.length)}` : `--no-${flag.slice('--'.length)}`
}
