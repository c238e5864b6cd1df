/**
 * The lifetime of one network operation. Its signal aborts when a deadline passes or a parent signal aborts.
 * A deadline is counted in several consecutive timers, so that a stall of our own event loop is not blamed on the remote side. `end` must
 * be called: it cancels all timers and removes all listeners, but does not abort the signal.
 */
import { setMaxListeners } from 'node:events'
import type { Clock } from '../ports/clock.ts'
import { follow, unlessAborted } from '../util/abort.ts'
import { DEADLINE_SLICES } from './limits.ts'

export interface Deadline {
  /** Restarts the full timeout from now. */
  restart(): void
  cancel(): void
}

export class Operation {
  readonly #clock: Clock
  readonly #controller = new AbortController()
  readonly #endings: (() => void)[] = []

  constructor(clock: Clock, ...parents: readonly (AbortSignal | undefined)[]) {
    this.#clock = clock
    setMaxListeners(Number.POSITIVE_INFINITY, this.#controller.signal)
    for (const parent of parents) if (parent !== undefined) this.#endings.push(follow(parent, this.#controller))
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** Aborts with `reason()` unless cancelled or restarted within `ms`. */
  deadline(ms: number, reason: () => Error): Deadline {
    let left = DEADLINE_SLICES
    let cancelTimer = () => {}
    const arm = () => {
      cancelTimer = this.#clock.after(ms / DEADLINE_SLICES, () => {
        left--
        if (left > 0) arm()
        else this.#controller.abort(reason())
      })
    }
    arm()
    const cancel = () => {
      left = 0
      cancelTimer()
    }
    this.#endings.push(cancel)
    return {
      restart: () => {
        if (left === 0) return
        cancelTimer()
        left = DEADLINE_SLICES
        arm()
      },
      cancel,
    }
  }

  race<T>(promise: Promise<T>): Promise<T> {
    return unlessAborted(promise, this.signal)
  }

  end(): void {
    for (const ending of this.#endings) ending()
    this.#endings.length = 0
  }
}

/** Runs `work` as one operation. Rejects as soon as `ms` have passed or a parent aborts, even if `work` ignores its signal. */
export async function inTime<T>(
  clock: Clock,
  ms: number,
  parents: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const operation = new Operation(clock, ...parents)
  operation.deadline(ms, () => new Error('took too long'))
  try {
    return await operation.race(work(operation.signal))
  } finally {
    operation.end()
  }
}

/** Waits for `ms`, and returns true. Returns false as soon as `signal` aborts. */
export async function slept(clock: Clock, ms: number, signal: AbortSignal): Promise<boolean> {
  try {
    await clock.sleep(ms, signal)
    return true
  } catch {
    return false
  }
}
