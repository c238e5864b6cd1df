/**
 * How far a learner's thread is in the update that it is at. The thread cannot be asked in the middle of a rollout, which takes minutes where an
 * environment takes a second for a step; so it tells by itself. Environments of one's own also move a shared word, which stands still when they hang.
 */
import type { StepWatch } from '../../../learn/collect/environments.ts'
import { ROLLOUT_PROGRESS_MS } from '../limits.ts'
import { STEPPING } from './learner-protocol.ts'

export class RolloutWatch implements StepWatch {
  /** Called every ROLLOUT_PROGRESS_MS at most, with the steps made since `begun`. */
  onProgress: (steps: number) => void = () => undefined
  /** Milliseconds in which environments were at work, in all. */
  steppingMs = 0
  readonly #mailbox: Int32Array | null
  readonly #now: () => number
  #steps = 0
  /** Steps before the one that the environments are at. */
  #before = 0
  /** Whether the last step of all environments took so long that each of them is worth telling. */
  #slow = false
  #beganAtMs = 0
  #endedAtMs = 0
  #toldAtMs = 0

  /** `mailbox` null: nobody watches whether environments hang. */
  constructor(mailbox: Int32Array | null, now = () => performance.now()) {
    this.#mailbox = mailbox
    this.#now = now
  }

  /** Another update begins, or something else was told. */
  begun(nowMs: number): void {
    this.#steps = 0
    this.#before = 0
    this.#endedAtMs = nowMs
    this.#toldAtMs = nowMs
  }

  begin(): void {
    this.#beganAtMs = this.#now()
    this.#move(1)
  }

  /** A call of one instance begins, which has the whole time before it counts as hung. */
  called(): void {
    this.#move(2)
  }

  stepped(): void {
    // The word stays odd: a step is being made.
    this.#move(2)
    this.#steps++
    if (this.#slow) this.#tell(this.#now())
  }

  end(steps: number): void {
    this.#move(1)
    this.#before += steps
    this.#steps = this.#before
    const nowMs = this.#now()
    this.steppingMs += nowMs - this.#beganAtMs
    this.#slow = nowMs - this.#endedAtMs > ROLLOUT_PROGRESS_MS
    this.#endedAtMs = nowMs
    this.#tell(nowMs)
  }

  #tell(nowMs: number): void {
    if (nowMs - this.#toldAtMs < ROLLOUT_PROGRESS_MS) return
    this.#toldAtMs = nowMs
    this.onProgress(this.#steps)
  }

  #move(by: number): void {
    if (this.#mailbox !== null) Atomics.add(this.#mailbox, STEPPING, by)
  }
}
