/** Tracks a simulated peer's pending dials and requests, so that a timeout, a signal, a lost connection or a shutdown can fail them. */
import type { Clock } from '../../ports/clock.ts'
import type { NetworkErrorCode, PeerId } from '../../ports/network.ts'
import { GrapevineError } from '../../util/errors.ts'

type Failure = GrapevineError<NetworkErrorCode>

export interface PendingOperation<T> {
  readonly promise: Promise<T>
  /** Only the first call of `succeed` or `fail` has an effect. */
  readonly succeed: (value: T) => void
  readonly fail: (error: Failure) => void
}

export interface PendingOptions {
  /** Null for no timeout. */
  readonly timeoutMs: number | null
  readonly signal: AbortSignal | undefined
  /** The peer whose connection the operation depends on, or null if there is none. */
  readonly peer: PeerId | null
}

export class Pending {
  readonly #clock: Clock
  readonly #open = new Map<(error: Failure) => void, PeerId | null>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  begin<T>({ timeoutMs, signal, peer }: PendingOptions): PendingOperation<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const settle = (act: () => void) => {
      if (!this.#open.delete(fail)) return
      cancelTimeout()
      signal?.removeEventListener('abort', onAbort)
      act()
    }
    const fail = (error: Failure) => settle(() => reject(error))
    const onAbort = () => settle(() => reject(signal?.reason))
    const late = () => fail(new GrapevineError('timeout', 'network', 'There was no answer in time.'))
    const cancelTimeout = timeoutMs === null ? () => {} : this.#clock.after(timeoutMs, late)
    this.#open.set(fail, peer)
    signal?.addEventListener('abort', onAbort, { once: true })
    return { promise, fail, succeed: (value) => settle(() => resolve(value)) }
  }

  failAll(error: Failure): void {
    for (const fail of [...this.#open.keys()]) fail(error)
  }

  failOf(peer: PeerId, error: Failure): void {
    for (const [fail, of] of [...this.#open]) if (of === peer) fail(error)
  }
}
