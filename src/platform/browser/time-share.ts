/**
 * Limits a learner to a share of one core by making it rest in proportion to the time that its updates took. The caller measures the times,
 * in milliseconds.
 */

/** Rests shorter than this many milliseconds are accumulated, because browsers stretch every timer to at least 4 ms. */
const LEAST_REST_MS = 20

export class TimeShare {
  /** The share of one core, in (0, 1]. */
  share: number
  #owedMs = 0

  constructor(share: number) {
    this.share = share
  }

  /** Records that an update took `ms` milliseconds. */
  worked(ms: number): void {
    this.#owedMs += ms * (1 / this.share - 1)
  }

  /** Milliseconds to wait before the next update. */
  waitMs(): number {
    if (this.#owedMs < LEAST_REST_MS) return 0
    const restMs = this.#owedMs
    this.#owedMs = 0
    return restMs
  }
}
