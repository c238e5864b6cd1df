/**
 * One thread's wait for an environment that has worked and now does nothing but fail, as when its licence server is away. The outage begins
 * when the immediate recreations (../supervisor.ts) have not helped, and ends with the next good step. All of a
 * thread's training environments share one `Outage`.
 */
import { GrapevineError } from '../../../util/errors.ts'
import { ENVIRONMENT_RECOVERED_STEPS, OUTAGE_PAUSE_MS } from '../../contract/limits.ts'
import { mayPass, nextPauseMs } from './schedule.ts'

/** What the platform provides to a thread that may wait. */
export interface Waiting {
  /** One word that all threads of a learner share. It is 1 once any of their environments has made a good step. */
  readonly worked: Int32Array
  /** A monotonic clock, in milliseconds. */
  now(): number
  /** Blocks the thread. The thread must not count as hung meanwhile, and must still exit when it is asked to. */
  sleep(ms: number): void
  /** Called once with the cause when an outage begins, and once with null when it ends. The cause reads like `it raised OSError`. */
  tell(cause: string | null): void
}

export class Outage {
  readonly #id: string
  readonly #waiting: Waiting
  /** When the outage began, moved back by the time of earlier outages that still count. Null while the environment works. */
  #sinceMs: number | null = null
  /** When the previous outage ended, and how long the wait had been by then. */
  #previous = { endedAtMs: Number.NEGATIVE_INFINITY, waitedMs: 0 }
  /** The good steps since the previous outage. */
  #goodSteps = 0

  constructor(id: string, waiting: Waiting) {
    this.#id = id
    this.#waiting = waiting
  }

  get isOn(): boolean {
    return this.#sinceMs !== null
  }

  /** Records a good step, which ends the outage. */
  stepped(): void {
    if (this.#goodSteps++ === 0) Atomics.store(this.#waiting.worked, 0, 1)
    if (this.#sinceMs === null) return
    const nowMs = this.#waiting.now()
    this.#previous = { endedAtMs: nowMs, waitedMs: nowMs - this.#sinceMs }
    this.#sinceMs = null
    this.#goodSteps = 1
    this.#waiting.tell(null)
  }

  /** Whether `error` is waited out: time may mend it, and the environment has worked. */
  covers(error: unknown): error is GrapevineError {
    return mayPass(error) && Atomics.load(this.#waiting.worked, 0) === 1
  }

  /**
   * Pauses and calls `attempt` until an attempt returns. Rethrows `error`, or an attempt's error, if it is not one to wait out. Throws
   * `environment_failed` when the time is up.
   */
  retry<Result>(error: unknown, attempt: () => Result): Result {
    for (let failure = error; ;) {
      if (!this.covers(failure)) throw failure
      this.#pause(failure)
      try {
        return attempt()
      } catch (next) {
        failure = next
      }
    }
  }

  #pause(failure: GrapevineError): void {
    const nowMs = this.#waiting.now()
    const cause = String(failure.data.lastFault ?? `it failed with "${failure.message.replace(/\.$/, '')}"`)
    if (this.#sinceMs === null) {
      // An environment that fails again as soon as it is back continues its previous outage, so that it too is given up in the end.
      const hasRecovered = this.#goodSteps >= ENVIRONMENT_RECOVERED_STEPS || nowMs - this.#previous.endedAtMs >= OUTAGE_PAUSE_MS.most
      this.#sinceMs = nowMs - (hasRecovered ? 0 : this.#previous.waitedMs)
      this.#waiting.tell(cause)
    }
    const waitedMs = nowMs - this.#sinceMs
    const pauseMs = nextPauseMs(waitedMs)
    if (pauseMs === null) throw givenUp(this.#id, waitedMs, cause)
    this.#waiting.sleep(pauseMs)
  }
}

function givenUp(id: string, waitedMs: number, cause: string): GrapevineError {
  const message = `${id} is given up because it still fails after ${Math.round(waitedMs / 60_000)} minutes of waiting, at last because ${cause}; restore what it needs, or correct it, and then resume the run.`
  return new GrapevineError('environment_failed', 'local', message, { id, waitedMs, isFinal: true })
}
