/**
 * Decides whether helper threads currently speed up one kind of pass. It times the pass with and without helpers, keeps the better choice
 * for a while, and repeats. If other programs keep the cores busy, helpers only compete with them, and the caller ends up waiting for a
 * helper that has no core.
 */

/** Passes are timed for this many milliseconds with helpers, and as long again without. That spans dozens of scheduler time slices. */
const SHARING_PROBE_MS = 100

/** The milliseconds of passes for which the better choice is kept. The worse choice then gets a fortieth of the time. */
const SHARING_KEPT_MS = 4_000

/**
 * The speed-up over one thread that helpers must reach. It is above 4/3 because that much can come just from taking time from other
 * programs: on two cores shared with one other busy thread, our two threads get 4/3 of a core, where one would get a whole core.
 */
const SHARING_GAIN_MIN = 1.4

export class Payoff {
  #phase: 'shared' | 'alone' | 'kept' = 'shared'
  #pays = true
  #rows = 0
  #ms = 0
  #sharedRowsPerMs = 0

  /** Whether the next pass should use the helper threads. */
  get shares(): boolean {
    return this.#phase === 'kept' ? this.#pays : this.#phase === 'shared'
  }

  /** Records that a pass over `rows` rows took `ms` milliseconds. The pass must have used the helpers if and only if `shares` was true. */
  note(rows: number, ms: number): void {
    this.#rows += rows
    this.#ms += ms
    if (this.#ms < (this.#phase === 'kept' ? SHARING_KEPT_MS : SHARING_PROBE_MS)) return
    const rowsPerMs = this.#rows / this.#ms
    if (this.#phase === 'shared') this.#sharedRowsPerMs = rowsPerMs
    if (this.#phase === 'alone') this.#pays = this.#sharedRowsPerMs >= SHARING_GAIN_MIN * rowsPerMs
    this.#phase = NEXT_PHASE[this.#phase]
    this.#rows = 0
    this.#ms = 0
  }
}

const NEXT_PHASE = { shared: 'alone', alone: 'kept', kept: 'shared' } as const
