/**
 * Waits on a word (a 32-bit integer) in shared memory with a short spin and then a sleep. This blocks the thread, so never use it where an
 * event loop must keep running.
 */
import { SLEEP_MS, SPINS_BEFORE_SLEEP } from '../../limits.ts'

/** Returns once `words[index]` differs from `value`, or after SLEEP_MS. The caller must check which of the two happened. */
export function waitWhile(words: Int32Array, index: number, value: number): void {
  for (let i = 0; i < SPINS_BEFORE_SLEEP; i++) if (Atomics.load(words, index) !== value) return
  Atomics.wait(words, index, value, SLEEP_MS)
}
