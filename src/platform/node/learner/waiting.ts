/** Lets a learner's or an actor's thread wait for its environment (envs/host/outage), and tracks in the main thread which threads do. */

import { beforeCall } from '../../../envs/host/life/instances.ts'
import { LEAVE_WATCH_MS } from '../../../envs/host/life/limits.ts'
import type { Waiting } from '../../../envs/host/outage/outage.ts'
import { sharedWords } from '../../../util/threads/shared.ts'

/** `meanwhile` is called regularly while the thread sleeps. */
export function threadWaiting(worked: Int32Array, tell: Waiting['tell'], meanwhile = (): void => undefined): Waiting {
  const sleeper = sharedWords(1)
  return {
    worked,
    tell,
    now: () => performance.now(),
    sleep(ms) {
      const untilMs = performance.now() + ms
      for (let leftMs = ms; leftMs > 0; leftMs = untilMs - performance.now()) {
        // This shows the hang watchdog that the thread is alive, and exits if the thread was asked to.
        beforeCall()
        meanwhile()
        Atomics.wait(sleeper, 0, 0, Math.min(leftMs, LEAVE_WATCH_MS))
      }
    },
  }
}

/** The threads of one learner that wait for their environments. The learner has an outage while any of them does. */
export class WaitingThreads {
  /** The word of `Waiting.worked`. It outlives threads that are replaced. */
  readonly worked = sharedWords(1)
  readonly #causes = new Map<string, string>()
  #begun = new AbortController()

  /** The cause of the outage, or undefined if there is none. */
  get cause(): string | undefined {
    return this.#causes.values().next().value
  }

  /** Aborts when an outage begins, or is already aborted during one. */
  get signal(): AbortSignal {
    return this.#begun.signal
  }

  /** Records what a thread passed to `Waiting.tell`. */
  note(thread: string, cause: string | null): void {
    if (cause === null) this.#causes.delete(thread)
    else this.#causes.set(thread, cause)
    if (this.#causes.size > 0) this.#begun.abort()
    else this.clear()
  }

  /** Ends the outage, as when all threads have been replaced. */
  clear(): void {
    this.#causes.clear()
    if (this.#begun.signal.aborted) this.#begun = new AbortController()
  }
}
