/**
 * `--share-experience auto` while a run goes on: whether this peer learns from other peers' rollouts, or uses only its own and averages. It stops
 * taking their parts where these save it next to no time, because updates take the time or the link brings too few of them in time. It tries again
 * later, and whenever another peer does. Knows no clock: the caller says what happened in each window of time with other peers.
 */
import { FIRST_REST_WINDOWS, LAST_REST_WINDOWS, LEAST_GAIN, LEAST_TIMES_SOONER, POOR_WINDOWS } from './limits.ts'
import type { PeerReason } from './mode.ts'

export interface SharingWindow {
  /** Environment steps of this peer. */
  readonly ownSteps: number
  /** Steps of others that came in time to be learned from. */
  readonly othersSteps: number
  /** Share of the learner's time that went into its environments. */
  readonly collecting: number
  /** Whether another peer took parts of this one. */
  readonly asked: boolean
}

export class SharingWorth {
  /** Why this peer uses only its own rollouts; null: it pools them with the others'. */
  against: PeerReason | null = null
  /** Windows in a row in which sharing did not pay, or since it was given up. */
  #windows = 0
  #restWindows = FIRST_REST_WINDOWS
  #wasAsked = false

  judge(window: SharingWindow): void {
    if (this.against === null) this.#judgeTogether(window)
    else this.#judgeApart(window)
    this.#wasAsked = window.asked
  }

  #judgeTogether({ ownSteps, othersSteps, collecting }: SharingWindow): void {
    // What collecting all of it would have taken, in lengths of this window.
    const alone = (collecting * (ownSteps + othersSteps)) / Math.max(1, ownSteps)
    const times = alone + 1 - collecting
    if (times >= LEAST_GAIN) {
      this.#windows = 0
      this.#restWindows = FIRST_REST_WINDOWS
      return
    }
    if (++this.#windows < POOR_WINDOWS) return
    this.#windows = 0
    this.against = couldPay(alone / times) ? 'late_rollouts' : 'slow_updates'
  }

  #judgeApart({ collecting, asked }: SharingWindow): void {
    // Parts of a peer that does not keep step are soon too old, so all try at once.
    const isDue = ++this.#windows >= this.#restWindows || (asked && !this.#wasAsked)
    if (!isDue || !couldPay(collecting)) return
    this.#windows = 0
    this.#restWindows = Math.min(LAST_REST_WINDOWS, 2 * this.#restWindows)
    this.against = null
  }
}

/**
 * How many times sooner one more peer would learn the same, were it as fast as the others: each of `peers` spends the share `collecting` of its time
 * on an equal part of the steps, and the rest on updates, which every peer makes.
 */
export function timesSooner(collecting: number, peers: number): number {
  return 1 / ((collecting * peers) / (peers + 1) + 1 - collecting)
}

/** Whether pooling could beat averaging. `collecting`: of a peer that collects everything itself. */
export function couldPay(collecting: number): boolean {
  return timesSooner(collecting, 1) >= LEAST_TIMES_SOONER
}
