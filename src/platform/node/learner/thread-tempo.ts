/** The `Tempo` of a learner thread. It spreads the waits for `maxStepsPerSecond` over the steps of a rollout, as a slow simulator does. */
import { beforeCall } from '../../../envs/host/life/instances.ts'
import type { Tempo } from '../../../learn/collect/tempo.ts'
import { StepPace } from '../../../learn/step-pace.ts'
import { LATE } from './learner-protocol.ts'

/**
 * The bounds of one sleep within a rollout, in milliseconds. Shorter waits are accumulated, because waking costs CPU time. A longer wait is
 * split into several sleeps, so that the thread notices when it should exit.
 */
const SLEEP_MS = { least: 50, most: 250 }

export class ThreadTempo implements Tempo {
  readonly #mailbox: Int32Array
  readonly #pace: StepPace | null
  readonly #sleeper = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  /** The peer's steps, summed over the calls of `count`. It stays null for a learner that is paced only between its updates. */
  #steps: number | null = null

  constructor(mailbox: Int32Array, maxStepsPerSecond: number | null) {
    this.#mailbox = mailbox
    this.#pace = maxStepsPerSecond === null ? null : new StepPace(maxStepsPerSecond)
  }

  /** Counts steps when the environments make them. A learner that collects its next rollout in advance counts those steps only later. */
  count(steps: number): void {
    this.#steps = (this.#steps ?? 0) + steps
  }

  /** The milliseconds until the next step is due. The learner's own count, `steps`, applies if `count` has never been called. */
  waitMs(steps: number | null = null): number {
    const made = this.#steps ?? steps
    return this.#pace === null || made === null ? 0 : this.#pace.waitMs(performance.now(), made)
  }

  isDue(): boolean {
    return this.waitMs() < SLEEP_MS.least
  }

  awaitDue(): void {
    while (!this.isDue()) {
      beforeCall()
      Atomics.wait(this.#sleeper, 0, 0, Math.min(SLEEP_MS.most, this.waitMs()))
    }
  }

  isLate(): boolean {
    return Atomics.load(this.#mailbox, LATE) === 1
  }
}
