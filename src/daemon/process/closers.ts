/**
 * The clean-up steps of a daemon. They run one at a time, newest first, and calls of `close` do not overlap. A step that fails is logged
 * and the next step runs. After STOP_TIMEOUT_MS in total, all remaining steps start without waiting for each other, and get STOP_GRACE_MS
 * more to finish.
 */

import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import { within } from '../../util/deadline.ts'
import { messageOf } from '../../util/errors.ts'
import { STOP_GRACE_MS, STOP_TIMEOUT_MS } from '../limits.ts'

type Close = () => Promise<void> | void

export class Closers {
  readonly #clock: Clock
  readonly #log: Log
  readonly #waiting: Close[] = []
  #closing: Promise<void> = Promise.resolve()

  constructor(clock: Clock, log: Log) {
    this.#clock = clock
    this.#log = log
  }

  push(close: Close): void {
    this.#waiting.push(close)
  }

  /** Runs all steps that were pushed so far. Never rejects. */
  close(): Promise<void> {
    this.#closing = this.#closing.then(() => this.#undo())
    return this.#closing
  }

  async #undo(): Promise<void> {
    const deadlineMs = this.#clock.now() + STOP_TIMEOUT_MS
    const done: Promise<void>[] = []
    for (let close = this.#waiting.pop(); close !== undefined; close = this.#waiting.pop()) {
      const closed = this.#closed(close)
      done.push(closed)
      await within(this.#clock, deadlineMs - this.#clock.now(), closed)
    }
    await within(this.#clock, STOP_GRACE_MS, Promise.all(done))
  }

  async #closed(close: Close): Promise<void> {
    try {
      await close()
    } catch (error) {
      this.#log.warn('closing a part failed', { message: messageOf(error) })
    }
  }
}
