/**
 * How long a round with a common start lasts, and how much a peer does in it so that all finish together. Work is counted in iterations of the size
 * that scaling.ts gives. A round lasts one iteration of the fastest peer, or longer where waiting would take too much of it. Knows no clock.
 */
import type { RoundNote } from '../../wire/rounds/contribution.ts'
import { DEADLINE_SHARE, LEAST_WORK, MOST_TIME_RISE, MOST_WORK, TIME_WEIGHT, WAITS_PER_ROUND, WORK_STEP, WORK_TOLERANCE } from './limits.ts'

type Times = Pick<RoundNote, 'iterationMs' | 'waitMs'>

export class RoundPace {
  /** Of the round under way. */
  work = 1
  /** What it does in a round that it begins in time. */
  #usualWork = 1
  #iterationMs: number | null = null
  #waitMs = 0
  #roundMs: number | null = null

  /** What other peers are told. */
  get times(): Times {
    return { iterationMs: this.#iterationMs ?? 0, waitMs: this.#waitMs }
  }

  get roundMs(): number {
    return this.#roundMs ?? this.#iterationMs ?? 0
  }

  get deadlineMs(): number {
    return DEADLINE_SHARE * this.roundMs
  }

  /** Share of its time that this peer has waited lately. */
  get waiting(): number {
    return this.#waitMs === 0 ? 0 : this.#waitMs / (this.#waitMs + this.roundMs)
  }

  /** It cannot do less. */
  get isAtLeast(): boolean {
    return this.#usualWork === LEAST_WORK
  }

  worked(ms: number): void {
    const before = this.#iterationMs
    const iterationMs = ms / this.work
    this.#iterationMs = before ? followed(before, Math.min(iterationMs, MOST_TIME_RISE * before)) : iterationMs
  }

  waited(ms: number): void {
    this.#waitMs = followed(this.#waitMs, Math.min(ms, this.roundMs))
  }

  /** Sizes the next round, which this peer begins `lateMs` after the `others`. */
  plan(others: readonly Times[], lateMs: number): void {
    const all = [this.times, ...others]
    const fastestMs = Math.min(...all.map(({ iterationMs }) => iterationMs))
    const wantedMs = WAITS_PER_ROUND * Math.max(...all.map(({ waitMs }) => waitMs))
    const roundMs = Math.min(MOST_WORK * fastestMs, Math.max(fastestMs, wantedMs))
    this.#roundMs = roundMs
    if (roundMs === 0) return
    const wanted = roundMs / this.#iterationMs!
    if (isNear(wanted, 1)) this.#usualWork = 1
    else if (!isNear(wanted, this.#usualWork)) this.#usualWork = stepped(wanted)
    this.work = lateMs === 0 ? this.#usualWork : stepped(this.#usualWork * (1 - lateMs / roundMs))
  }
}

function followed(mean: number, value: number): number {
  return mean + TIME_WEIGHT * (value - mean)
}

function isNear(wanted: number, work: number): boolean {
  return wanted >= WORK_TOLERANCE.below * work && wanted <= WORK_TOLERANCE.above * work
}

function stepped(work: number): number {
  return Math.max(LEAST_WORK, WORK_STEP * Math.floor(work / WORK_STEP))
}
