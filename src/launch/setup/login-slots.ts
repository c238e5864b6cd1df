/** Bounds the logins that begin together. One that hangs gives its slot back after LOGIN_SLOT_MS, so hosts that are down hardly delay the others. */
import type { Clock } from '../../ports/clock.ts'
import { LOGIN_SLOT_MS, LOGINS_AT_ONCE } from '../limits.ts'

export class LoginSlots {
  readonly #clock: Clock
  readonly #waiting: (() => void)[] = []
  #free = LOGINS_AT_ONCE

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves with the function that gives the slot back, which is idempotent. */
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
