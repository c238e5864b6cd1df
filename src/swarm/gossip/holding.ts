/**
 * Delays the forwarding of one topic's small messages. On each tick of a timer, the mesh neighbours get one IDONTWANT (gossipsub's "I
 * already have these, do not send them") for all messages received since the previous tick. A message is forwarded once every neighbour has
 * had time to send its own IDONTWANT. Each neighbour thus gets one control packet per tick, however many messages there are.
 */
import type { Clock } from '../../ports/clock.ts'
import { DISCLAIM_WAY_MS } from '../limits.ts'
import { slept } from '../operation.ts'

interface HoldingContext {
  readonly clock: Clock
  readonly stopping: AbortSignal
  /** The interval between ticks. */
  readonly beatMs: () => number
  /** The time by which a neighbour's IDONTWANT comes later than on a fast link. */
  readonly wayMs?: () => number
  /** Sends IDONTWANT for these messages to the mesh neighbours. */
  readonly disclaim: (ids: readonly Uint8Array[]) => void
}

export class Holding {
  readonly #context: HoldingContext
  #untold: Uint8Array[] = []
  /** The messages waiting to be forwarded, oldest first. The timer runs only while there are any. */
  readonly #held: { readonly sinceMs: number; readonly release: () => void }[] = []

  constructor(context: HoldingContext) {
    this.#context = context
  }

  /** Resolves when the message with this id should be forwarded, or when the network stops. */
  hold(id: Uint8Array): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#untold.push(id)
    this.#held.push({ sinceMs: this.#context.clock.now(), release: resolve })
    if (this.#held.length === 1) void this.#beat()
    return promise
  }

  async #beat(): Promise<void> {
    const { clock, stopping, disclaim } = this.#context
    while (this.#held.length > 0) {
      const beatMs = this.#context.beatMs()
      if (!(await slept(clock, beatMs, stopping))) break
      // A message that is announced in this tick is never released in it. After a long stall of this process, its waiting time may seem to
      // be over, although the neighbours' IDONTWANTs have not been read yet.
      const told = this.#held.slice(0, this.#held.length - this.#untold.length)
      const wayMs = DISCLAIM_WAY_MS + (this.#context.wayMs?.() ?? 0)
      const due = told.filter(({ sinceMs }) => clock.now() - sinceMs >= beatMs + wayMs)
      for (const { release } of this.#held.splice(0, due.length)) release()
      if (this.#untold.length > 0) disclaim(this.#untold)
      this.#untold = []
    }
    for (const { release } of this.#held.splice(0)) release()
  }
}
