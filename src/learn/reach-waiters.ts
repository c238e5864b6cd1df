/** The pending calls of `Learner.reach`, for a learner in the caller's thread. */
import type { Progress } from '../ports/learner.ts'

export class ReachWaiters {
  /** Maps the function that resolves each pending call to the update count that the call waits for. */
  readonly #waiting = new Map<(progress: Progress) => void, number>()

  /** The lowest update count that a call waits for. Infinite if none waits. */
  get next(): number {
    return Math.min(...this.#waiting.values())
  }

  wait(updates: number, signal?: AbortSignal): Promise<Progress> {
    const { promise, resolve, reject } = Promise.withResolvers<Progress>()
    const abort = () => {
      this.#waiting.delete(settle)
      reject(signal?.reason)
    }
    const settle = (progress: Progress) => {
      signal?.removeEventListener('abort', abort)
      this.#waiting.delete(settle)
      resolve(progress)
    }
    this.#waiting.set(settle, updates)
    signal?.addEventListener('abort', abort, { once: true })
    return promise
  }

  /** Resolves the calls that wait for at most `reached` updates. */
  settle(reached: number, learner: { progress(): Progress }): void {
    for (const [settle, updates] of this.#waiting) if (updates <= reached) settle(learner.progress())
  }
}
