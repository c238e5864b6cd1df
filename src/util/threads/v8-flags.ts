/**
 * The only place that sets flags of V8. A flag that a version does not expect can abort the process, so flags are set on the versions listed here
 * and on no other; callers work without them, a little slower. Flags belong to the whole process, so its threads take turns.
 */
import { setFlagsFromString } from 'node:v8'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'

/** Of Node 22 to 26. Add a version once the tests of the built package and of the kernels' bits pass on it. */
const TRIED_V8 = ['12.4', '12.9', '13.6', '14.1', '14.6']

/** Milliseconds after which a thread that keeps its turn counts as terminated: a hundred times what compiling the kernels takes. */
const TURN_TIMEOUT_MS = 5_000

const TURN = 'grapevine V8 flags'
/** 1 while a thread has flags up. */
const turn = (getEnvironmentData(TURN) as Int32Array | undefined) ?? new Int32Array(new SharedArrayBuffer(4))

const [major, minor] = process.versions.v8.split('.')

/** The major version of this V8; null where flags were not tried on it. */
export const triedV8: number | null = TRIED_V8.includes(`${major}.${minor}`) ? Number(major) : null

/** Threads that this one starts from now on take turns with it. */
export function shareFlagTurns(): void {
  setEnvironmentData(TURN, turn)
}

/** For the rest of the process. */
export function setFlag(flag: string): void {
  if (triedV8 !== null) setFlagsFromString(flag)
}

/** Does `work` with `flags` up, and takes them down in reverse order; a number goes back to 0. */
export function withFlags<Result>(flags: readonly string[], work: () => Result): Result {
  if (triedV8 === null) return work()
  while (Atomics.compareExchange(turn, 0, 0, 1) !== 0) if (Atomics.wait(turn, 0, 1, TURN_TIMEOUT_MS) === 'timed-out') break
  try {
    for (const flag of flags) setFlagsFromString(flag)
    return work()
  } finally {
    for (const flag of flags.toReversed()) setFlagsFromString(opposite(flag))
    Atomics.store(turn, 0, 0)
    Atomics.notify(turn, 0)
  }
}

function opposite(flag: string): string {
  if (flag.includes('=')) return flag.replace(/=.*/, '=0')
  return flag.startsWith('--no-') ? `--${flag.slice('--no-'.length)}` : `--no-${flag.slice('--'.length)}`
}
