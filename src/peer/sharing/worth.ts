/**
 * `--share-experience auto` while a run goes on: whether this peer learns from what others collect, or collects for itself and only averages. It stops
 * taking their parts where these save it next to no time, because updates take the time or the line brings too little of them in time. It tries again
 * later, and whenever another peer does. Knows no clock: the caller says what happened in each window of time in company.
 */
import { LEAST_GAIN, timesSooner } from '../../observe/forecast.ts'
import { LEAST_TIMES_SOONER } from '../joining/limits.ts'
import { FIRST_REST_WINDOWS, LAST_REST_WINDOWS, POOR_WINDOWS } from './limits.ts'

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
  /** Why this peer collects for itself; null: it collects together with others. */
  against: string | null = null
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
    this.against = couldPay(alone / times) ? 'too little of what others collect arrives in time' : 'updates take most of the time'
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

/** `collecting`: of a peer that collects everything itself. */
function couldPay(collecting: number): boolean {
  return timesSooner(collecting, 1) >= LEAST_TIMES_SOONER
}
