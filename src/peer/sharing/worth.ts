/**
 * What trusted peers do while a run goes on. With `--share-experience auto`: whether this peer learns from other peers' rollouts, or uses only its own and averages. It stops
 * taking their parts where these save it next to no time, because updates take the time or the link brings too few of them in time. It tries again
 * later, and whenever another peer does. Knows no clock: the caller says what happened in each window of time with other peers.
 *
 * With `--outer auto`: whether it takes rounds with a common start, or only averages, by r and by what the rounds cost in waiting.
 */
import type { CommonStep } from '../../average/rounds/step.ts'
import {
  AGREEING_SHARE,
  FIRST_REST_WINDOWS,
  LAST_REST_WINDOWS,
  LEAST_GAIN,
  LEAST_TIMES_SOONER,
  MOST_WAITING,
  POOR_ROUNDS,
  POOR_WINDOWS,
  R_WEIGHT,
  SHARING_WINDOW_MS,
} from './limits.ts'
import type { PeerReason, RoundsReason } from './mode.ts'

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

export interface JudgedRound {
  /** Null: this peer's change went into no step with others. */
  readonly step: Pick<CommonStep, 'r' | 'peers'> | null
  /** Other peers that take part. */
  readonly heard: number
  /** Share of its time that this peer has waited lately. */
  readonly waiting: number
  /** Whether it does as little in a round as a peer can. */
  readonly isAtLeast: boolean
}

export class RoundsWorth {
  /** Running mean of the policy's r; null before the first common step. */
  r: number | null = null
  /** By how many the poor rounds outnumber the good ones. */
  #poorRounds = 0
  #restWindows = FIRST_REST_WINDOWS
  #rest: { readonly reason: RoundsReason; readonly untilMs: number } | null = null

  /** Why this peer only averages; null: it takes part in rounds. */
  against(nowMs: number): RoundsReason | null {
    return this.#rest !== null && nowMs < this.#rest.untilMs ? this.#rest.reason : null
  }

  judge(round: JudgedRound, nowMs: number): void {
    if (round.step !== null) this.r = this.r === null ? round.step.r : this.r + R_WEIGHT * (round.step.r - this.r)
    const reason = this.#faultOf(round)
    this.#poorRounds = Math.max(0, this.#poorRounds + (reason === null ? -1 : 1))
    if (reason === null || this.#poorRounds < POOR_ROUNDS) return
    this.#poorRounds = 0
    this.#rest = { reason, untilMs: nowMs + this.#restWindows * SHARING_WINDOW_MS }
    this.#restWindows = Math.min(LAST_REST_WINDOWS, 2 * this.#restWindows)
  }

  #faultOf({ step, heard, waiting, isAtLeast }: JudgedRound): RoundsReason | null {
    if (step === null) return isAtLeast ? 'slow_peer' : heard === 0 ? 'unheard' : 'slow_link'
    if (waiting > MOST_WAITING) return 'slow_link'
    return this.r! - 1 < AGREEING_SHARE * (step.peers - 1) ? 'changes_agree' : null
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
