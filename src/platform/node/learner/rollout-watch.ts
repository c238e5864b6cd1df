/**
 * Tracks the learner thread's progress within a rollout. The thread answers no calls during a rollout, which takes minutes if a step takes
 * a second, so it reports progress unasked. For custom environments it also increments a shared counter, which stops changing if they hang.
 */
import type { StepWatch } from '../../../learn/collect/environments.ts'
import { ROLLOUT_PROGRESS_MS } from '../limits.ts'
import { STEPPING } from './learner-protocol.ts'

export class RolloutWatch implements StepWatch {
  /** Called at most every ROLLOUT_PROGRESS_MS, with the number of steps since `begun`. */
  onProgress: (steps: number) => void = () => undefined
  /** Called after each vector step, with the number of environment steps that it made. */
  onSteps: (steps: number) => void = () => undefined
  tempo: StepWatch['tempo']
  waiting: StepWatch['waiting']
  /** The total time spent in environment steps, in milliseconds. */
  steppingMs = 0
  readonly #mailbox: Int32Array | null
  readonly #now: () => number
  #steps = 0
  /** The steps counted before the current vector step. */
  #before = 0
  /** Whether the last vector step was so slow that progress is worth reporting after each instance. */
  #slow = false
  #beganAtMs = 0
  #endedAtMs = 0
  #toldAtMs = 0

  /** `mailbox` is null if hangs are not watched for. */
  constructor(mailbox: Int32Array | null, now = () => performance.now()) {
    this.#mailbox = mailbox
    this.#now = now
  }

  /** Resets the step count and the report timer. The learner thread calls this before the next update begins. */
  begun(nowMs: number): void {
    this.#steps = 0
    this.#before = 0
    this.#endedAtMs = nowMs
    this.#toldAtMs = nowMs
  }

  begin(): void {
    this.#beganAtMs = this.#now()
    this.#advanceCounter(1)
  }

  /** Signals that a call of one environment instance begins. This restarts the hang timeout, so each call gets the full time. */
  called(): void {
    this.#advanceCounter(2)
  }

  stepped(): void {
    // Adding 2 keeps the counter odd, which means that a step is in progress.
    this.#advanceCounter(2)
    this.#steps++
    if (this.#slow) this.#tell(this.#now())
  }

  end(steps: number): void {
    this.#advanceCounter(1)
    this.onSteps(steps)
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

  #advanceCounter(by: number): void {
    if (this.#mailbox !== null) Atomics.add(this.#mailbox, STEPPING, by)
  }
}
