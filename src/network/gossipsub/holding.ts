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
  /** The milliseconds between two batches of IDONTWANTs (ticks). */
  readonly beatMs: () => number
  /** The extra milliseconds to wait for the neighbours' IDONTWANTs when links are slow or distant. */
  readonly wayMs?: () => number
  /** Sends IDONTWANT for these messages to the mesh neighbours. */
  readonly disclaim: (ids: readonly Uint8Array[]) => void
}

export class Holding {
  readonly #context: HoldingContext
  /** The ids of the messages for which no IDONTWANT has been sent yet. */
  #unannounced: Uint8Array[] = []
  /** The messages waiting to be forwarded, oldest first. The timer runs only while there are any. */
  readonly #held: { readonly sinceMs: number; readonly release: () => void }[] = []

  constructor(context: HoldingContext) {
    this.#context = context
  }

  /** Resolves when the message with this id should be forwarded, or when the network stops. */
  hold(id: Uint8Array): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#unannounced.push(id)
    this.#held.push({ sinceMs: this.#context.clock.now(), release: resolve })
    if (this.#held.length === 1) void this.#runTicks()
    return promise
  }

  async #runTicks(): Promise<void> {
    const { clock, stopping, disclaim } = this.#context
    while (this.#held.length > 0) {
      const beatMs = this.#context.beatMs()
      if (!(await slept(clock, beatMs, stopping))) break
      // A message that is announced in this tick is never released in the same tick. After a long stall of this process, the message's
      // waiting time may seem to be over, although the neighbours' IDONTWANTs have not been read yet.
      const announced = this.#held.slice(0, this.#held.length - this.#unannounced.length)
      const wayMs = DISCLAIM_WAY_MS + (this.#context.wayMs?.() ?? 0)
      const due = announced.filter(({ sinceMs }) => clock.now() - sinceMs >= beatMs + wayMs)
      for (const { release } of this.#held.splice(0, due.length)) release()
      if (this.#unannounced.length > 0) disclaim(this.#unannounced)
      this.#unannounced = []
    }
    for (const { release } of this.#held.splice(0)) release()
  }
}
