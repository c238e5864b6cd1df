/**
 * Guards an arena (a buffer of parameters) that several threads write without a lock. While the gate is closed, no thread is inside, and
 * the owner (the learner) can read and write the arena safely. A thread enters only to take a copy or apply an update, so closing is quick,
 * and a hung environment does not delay it.
 *
 * The shared buffer holds 32-bit words: whether the gate is open, then for each thread whether it is inside.
 */
import { GATE_PATIENCE_SLEEPS } from '../../limits.ts'
import { waitWhile } from './waiting.ts'

const OPEN = 0
const INSIDE = 1

export function gateBuffer(threads: number): SharedArrayBuffer {
  return new SharedArrayBuffer((INSIDE + threads) * Int32Array.BYTES_PER_ELEMENT)
}

export class Gate {
  readonly #words: Int32Array

  constructor(buffer: SharedArrayBuffer) {
    this.#words = new Int32Array(buffer)
  }

  /** For a thread: returns true once inside. If the gate is closed, waits briefly and returns false. */
  enter(thread: number): boolean {
    Atomics.store(this.#words, INSIDE + thread, 1)
    // The thread sets its flag before it reads the gate, and the owner closes the gate before it reads the flags, so one of them always
    // sees the other.
    if (Atomics.load(this.#words, OPEN) === 1) return true
    this.leave(thread)
    waitWhile(this.#words, OPEN, 0)
    return false
  }

  leave(thread: number): void {
    Atomics.store(this.#words, INSIDE + thread, 0)
    if (Atomics.load(this.#words, OPEN) === 0) Atomics.notify(this.#words, INSIDE + thread)
  }

  /** For the owner: lets the threads in. */
  open(): void {
    Atomics.store(this.#words, OPEN, 1)
    Atomics.notify(this.#words, OPEN)
  }

  /**
   * For the owner: closes the gate, and returns once no thread is inside. The flag of a thread that died inside is cleared after a timeout.
   */
  close(): void {
    Atomics.store(this.#words, OPEN, 0)
    for (let i = INSIDE; i < this.#words.length; i++) this.#awaitLeaving(i)
  }

  #awaitLeaving(word: number): void {
    for (let sleeps = 0; sleeps < GATE_PATIENCE_SLEEPS; sleeps++) {
      if (Atomics.load(this.#words, word) === 0) return
      waitWhile(this.#words, word, 1)
    }
    Atomics.store(this.#words, word, 0)
  }
}
