/**
 * Limits how many logins start at once. A login that hangs releases its slot after LOGIN_SLOT_MS, so hosts that are down hardly delay the
 * others.
 */
import type { Clock } from '../../ports/clock.ts'
import { LOGIN_SLOT_MS, LOGINS_AT_ONCE } from '../limits.ts'

export class LoginSlots {
  readonly #clock: Clock
  readonly #waiting: (() => void)[] = []
  #free = LOGINS_AT_ONCE

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Waits for a slot, and resolves with an idempotent function that releases it. */
  async take(): Promise<() => void> {
    if (this.#free > 0) this.#free--
    else await new Promise<void>((resolve) => this.#waiting.push(resolve))
    const { promise, resolve } = Promise.withResolvers<void>()
    const cancel = this.#clock.after(LOGIN_SLOT_MS, resolve)
    void promise.then(() => {
      cancel()
      if (this.#waiting.length === 0) this.#free++
      this.#waiting.shift()?.()
    })
    return resolve
  }
}
