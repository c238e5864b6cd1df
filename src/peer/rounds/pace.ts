/**
 * In a round with a common start, all peers train from the same parameters and then combine their changes. This class decides how long a
 * round lasts, and how much work this peer does in it so that all peers finish together. Work is counted in iterations (one rollout and its
 * updates), whose size depends on the number of peers (averaging/scaling.ts). A round lasts for one iteration of the fastest peer, or
 * longer if too much of it would be spent waiting. The caller measures the times.
 */
import type { Contributed } from './contribution.ts'
import { LEAST_WORK, MOST_TIME_RISE, MOST_WORK, TIME_WEIGHT, WAITS_PER_ROUND, WHOLE_TOLERANCE, WORK_TOLERANCE } from './limits.ts'

type Times = Pick<Contributed, 'iterationMs' | 'waitMs'>

export class RoundPace {
  /** Iterations in the current round. */
  work = 1
  /** The times that this peer published for the current round. */
  times: Times = { iterationMs: 0, waitMs: 0 }
  #iterationMs: number | null = null
  #waitMs = 0
  #roundMs: number | null = null

  get roundMs(): number {
    return this.#roundMs ?? this.#iterationMs ?? 0
  }

  /** The fraction of its time that this peer has recently spent waiting. */
  get waiting(): number {
    return this.#waitMs === 0 ? 0 : this.#waitMs / (this.#waitMs + this.roundMs)
  }

  /** True if this peer's work per round is already at the minimum. */
  get isAtLeast(): boolean {
    return this.work === LEAST_WORK
  }

  worked(ms: number): void {
    const before = this.#iterationMs
    const iterationMs = ms / this.work
    this.#iterationMs = before ? followed(before, Math.min(iterationMs, MOST_TIME_RISE * before)) : iterationMs
    this.times = { iterationMs: this.#iterationMs, waitMs: this.#waitMs }
  }

  waited(ms: number): void {
    const counted = Math.min(ms, this.roundMs)
    this.#waitMs = this.#waitMs === 0 ? counted : followed(this.#waitMs, counted)
  }

  /** Sets the length of the next round from published times only, so that all peers compute the same. */
  agree(others: readonly Times[]): void {
    const all = [this.times, ...others]
    const fastestMs = Math.min(...all.map(({ iterationMs }) => iterationMs))
    const waitMs = all.map(({ waitMs }) => waitMs).sort((a, b) => a - b)[all.length >> 1]!
    this.#roundMs = Math.min(MOST_WORK * fastestMs, Math.max(fastestMs, WAITS_PER_ROUND * waitMs))
  }

  /** Sets this peer's work for the next round. `resized` is the factor by which an iteration has become longer. */
  plan(resized: number): void {
    const { roundMs } = this
    this.#iterationMs! *= resized
    if (roundMs === 0 || this.#iterationMs === 0) return
    const wanted = roundMs / this.#iterationMs!
    if (isNear(wanted, 1, WHOLE_TOLERANCE)) this.work = 1
    else if (!isNear(wanted, this.work, WORK_TOLERANCE)) this.work = Math.max(LEAST_WORK, wanted)
  }
}

function followed(mean: number, value: number): number {
  return mean + TIME_WEIGHT * (value - mean)
}

function isNear(wanted: number, work: number, tolerance: number): boolean {
  return Math.abs(wanted - work) <= tolerance * work
}
