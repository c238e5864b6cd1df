/**
 * A daemon's lifecycle: one start and one stop. A start that fails closes everything that it opened. A stop may come at any time, and
 * aborts a start in progress. Resources are closed in reverse order, within STOP_TIMEOUT_MS + STOP_GRACE_MS.
 */

import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import { within } from '../../util/deadline.ts'
import { GrapevineError } from '../../util/errors.ts'
import { STOP_TIMEOUT_MS } from '../limits.ts'
import { Closers } from './closers.ts'

export class Life {
  /** Settles once everything is closed, also after a failed start. Rejects with the error if the daemon failed. */
  readonly finished: Promise<{ readonly reason: string }>
  readonly closers: Closers
  readonly #clock: Clock
  readonly #finish = Promise.withResolvers<{ readonly reason: string }>()
  #starting: Promise<void> | null = null
  #stopping: Promise<void> | null = null
  /** The reason for stopping, or null before `stop` is called. */
  reason: string | null = null
  /** Aborts a start that is in progress. */
  readonly #leaving = new AbortController()
  /** The first fatal error, with which `finished` will reject. */
  failure: { readonly error: unknown } | null = null
  /** The error that ended the start, which the clean-up steps can read. Null if the start was interrupted or has not failed. */
  startFailure: { readonly error: unknown } | null = null

  constructor(clock: Clock, log: Log) {
    this.#clock = clock
    this.closers = new Closers(clock, log)
    this.finished = this.#finish.promise
    // A caller that only listens to events need not also watch `finished`.
    this.finished.catch(() => undefined)
  }

  /**
   * Runs `open`, which must push a clean-up step to `closers` for each thing that it opens. Rejects with `stopped` if `stop` was called
   * before.
   */
  start(signal: AbortSignal, open: (leaving: AbortSignal) => Promise<void>): Promise<void> {
    if (this.#stopping !== null) {
      const message = 'This peer was stopped, and a peer starts only once: make another one with createPeer.'
      return Promise.reject(new GrapevineError('stopped', 'local', message))
    }
    this.#starting ??= this.#start(signal, open)
    return this.#starting
  }

  /** `conclude` runs before anything is closed. `onStopped` is called when everything is closed, before `finished` settles. */
  stop(reason: string, onStopped: () => void, conclude?: () => Promise<void>): Promise<void> {
    this.reason ??= reason
    this.#stopping ??= conclude?.().finally(() => this.#stop(reason, onStopped)) ?? this.#stop(reason, onStopped)
    return this.#stopping
  }

  async #start(signal: AbortSignal, open: (leaving: AbortSignal) => Promise<void>): Promise<void> {
    const interrupt = () => void this.#interrupt(signal.reason)
    if (signal.aborted) interrupt()
    signal.addEventListener('abort', interrupt, { once: true })
    try {
      await open(this.#leaving.signal)
    } catch (error) {
      if (!this.#leaving.signal.aborted) this.startFailure = { error }
      await this.closers.close()
      // After an interruption, report the interruption and not the error that it caused.
      const reason = this.#leaving.signal.aborted ? this.#leaving.signal.reason : error
      // If `stop` has been called, that call settles `finished`.
      if (this.#stopping === null) this.#finish.reject(reason)
      throw reason
    } finally {
      signal.removeEventListener('abort', interrupt)
    }
  }

  /** Aborts a start that is in progress. Closing the resources that the start has opened also ends whatever the start is waiting for. */
  async #interrupt(reason: unknown): Promise<void> {
    this.#leaving.abort(reason)
    await this.closers.close()
  }

  async #stop(reason: string, onStopped: () => void): Promise<void> {
    const deadlineMs = this.#clock.now() + STOP_TIMEOUT_MS
    await this.#interrupt(this.failure?.error ?? new GrapevineError('stopped', 'local', 'This peer was stopped.'))
    // Wait for the aborted start, which closes anything that it opened meanwhile.
    const started = this.#starting?.catch(() => undefined)
    if (started !== undefined) await within(this.#clock, deadlineMs - this.#clock.now(), started)
    onStopped()
    if (this.failure === null) this.#finish.resolve({ reason })
    else this.#finish.reject(this.failure.error)
  }
}
