/** Holds a learner to a share of one processor: it rests in proportion to what its updates took. Knows no clock: times are the caller's, in milliseconds. */

/** Shorter rests are put together: browsers make each at least 4 ms long. */
const LEAST_REST_MS = 20

export class TimeShare {
  /** Above 0, at most 1. */
  share: number
  #owedMs = 0

  constructor(share: number) {
    this.share = share
  }

  /** An update took so long. */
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
