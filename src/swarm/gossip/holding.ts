/**
 * Small messages of one topic between their arrival and their forwarding. On a beat the mesh is told of all that came since the last one (IDONTWANT),
 * and those go on of which every neighbour had the time to say the same. So a neighbour gets one packet a beat, however many messages there are.
 */
import type { Clock } from '../../ports/clock.ts'
import { DISCLAIM_WAY_MS } from '../limits.ts'
import { slept } from '../operation.ts'

interface HoldingContext {
  readonly clock: Clock
  readonly stopping: AbortSignal
  /** Time from one beat to the next. */
  readonly beatMs: () => number
  /** Tells the mesh that we have these messages. */
  readonly disclaim: (ids: readonly Uint8Array[]) => void
}

export class Holding {
  readonly #context: HoldingContext
  #untold: Uint8Array[] = []
  /** Oldest first. The beat stands still while there are none. */
  readonly #held: { readonly sinceMs: number; readonly release: () => void }[] = []

  constructor(context: HoldingContext) {
    this.#context = context
  }

  /** Resolves when the message with this id is to be forwarded, or the network stops. */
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
      // What is told only now stays, also where this process stood still: its neighbours' words are not read yet.
      const told = this.#held.slice(0, this.#held.length - this.#untold.length)
      const due = told.filter(({ sinceMs }) => clock.now() - sinceMs >= beatMs + DISCLAIM_WAY_MS)
      for (const { release } of this.#held.splice(0, due.length)) release()
      if (this.#untold.length > 0) disclaim(this.#untold)
      this.#untold = []
    }
    for (const { release } of this.#held.splice(0)) release()
  }
}
