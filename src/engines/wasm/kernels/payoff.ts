/**
 * Whether sharing one kind of pass among threads pays now. It is timed both ways in turn, and the better way is kept for a while: where other programs
 * keep the cores busy, helpers would only take turns with them, and the caller would wait for one that has no core.
 */

/** Milliseconds of passes that are timed with helpers, and without: dozens of the scheduler's time slices. */
const SHARING_PROBE_MS = 100

/** Milliseconds of passes for which the better way is kept, so that the worse one has a fortieth of the time. */
const SHARING_KEPT_MS = 4_000

/** Times as fast as one thread that helpers must be. A second thread on two busy cores reaches 4/3 by taking the time of other programs. */
const SHARING_GAIN_MIN = 1.4

export class Payoff {
  #phase: 'shared' | 'alone' | 'kept' = 'shared'
  #pays = true
  #rows = 0
  #ms = 0
  #sharedRowsPerMs = 0

  /** Whether to share the next pass. */
  get shares(): boolean {
    return this.#phase === 'kept' ? this.#pays : this.#phase === 'shared'
  }

  /** A pass over `rows` rows took `ms`, done as `shares` said. */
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
