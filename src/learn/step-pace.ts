/**
 * Limits a learner's environment steps per second, to leave a machine free for other work or for a fair comparison. The learner asks
 * between steps or updates how long to wait. An update may overshoot, and the next one then waits longer. A learner that has fallen behind
 * may exceed the rate to catch up. If it is more than MAX_CATCH_UP_MS behind, as after a pause, counting starts again instead. The caller
 * supplies all times, in milliseconds.
 */
import { MAX_CATCH_UP_MS } from './limits.ts'

export class StepPace {
  readonly #stepsPerMs: number
  #from: { readonly atMs: number; readonly steps: number } | null = null

  /** A null `maxStepsPerSecond` means no limit. */
  constructor(maxStepsPerSecond: number | null) {
    this.#stepsPerMs = (maxStepsPerSecond ?? Number.POSITIVE_INFINITY) / 1_000
  }

  /** Milliseconds to wait at `nowMs`, with `steps` made so far. The wait includes the time of `next` steps that will be made at once. */
  waitMs(nowMs: number, steps: number, next = 0): number {
    const from = this.#from ?? { atMs: nowMs, steps }
    const earlyMs = from.atMs + (steps - from.steps) / this.#stepsPerMs - nowMs
    const isFarBehind = earlyMs < -MAX_CATCH_UP_MS
    this.#from = isFarBehind ? { atMs: nowMs, steps } : from
    return Math.max(0, (isFarBehind ? 0 : earlyMs) + next / this.#stepsPerMs)
  }
}
