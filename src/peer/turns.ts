/**
 * Gradient averaging and rounds with a common start both need to control the learner's pace. Only one of them controls it at a time, and
 * parameter averaging is applied between their iterations.
 */
import type { PeerId } from '../ports/network.ts'
import type { Beside } from './averaging/beside.ts'
import type { PeerContext } from './membership/context.ts'

export interface TurnTaker {
  /** Runs one iteration or round with other peers. Returns false if there is none to take part in. */
  once(): Promise<boolean>
  /** The other peers that train in step with this one, and so have the same parameters. */
  mates(): readonly PeerId[]
  /**
   * Keeps a delta from parameter averaging, so that all members can add it together. If this method is absent, the delta is added
   * immediately.
   */
  absorb?(delta: Float32Array): void
  /** Lets the learner train without waiting. */
  leave(): Promise<void>
}

export class Turns implements Beside {
  /** The way of cooperating that currently controls the learner, or null if none does. */
  holder: TurnTaker | null = null
  #last: Promise<unknown> = Promise.resolve()
  #ownSquares = 0

  /**
   * Gives `taker` control of the learner and runs `work`. If another holder has control, it is displaced, or with `yields` this returns
   * false. `taker` keeps control if `work` resolves with true.
   */
  take(taker: TurnTaker, work: () => Promise<boolean>, yields = false): Promise<boolean> {
    return this.#inTurn(async () => {
      if (this.holder !== null && this.holder !== taker) {
        if (yields) return false
        await this.holder.leave()
      }
      this.holder = taker
      let keeps = false
      try {
        keeps = await work()
        return keeps
      } finally {
        if (!keeps) this.holder = null
        if (!keeps) await taker.leave()
      }
    })
  }

  mates(): readonly PeerId[] {
    return this.holder?.mates() ?? []
  }

  mix(delta: Float32Array, add: () => Promise<void>): Promise<void> {
    return this.#inTurn(async () => (this.holder?.absorb === undefined ? add() : this.holder.absorb(delta)))
  }

  /** Adds to the squared distance that this peer's own updates have covered. */
  moved(squares: number): void {
    this.#ownSquares += squares
  }

  takeOwnMove(): number {
    const move = Math.sqrt(this.#ownSquares)
    this.#ownSquares = 0
    return move
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(work)
    this.#last = done.catch(() => undefined)
    return done
  }
}

/**
 * Calls `taker.once` repeatedly, with a `rest` whenever it returns false. Resolves as soon as the peer stops, without waiting for the
 * current iteration, which may take minutes.
 */
export async function takeTurns({ signal, onFailure }: PeerContext, taker: TurnTaker, rest: () => Promise<void>): Promise<void> {
  const loop = async () => {
    while (!signal.aborted) if (!(await taker.once().catch(onFailure))) await rest()
  }
  await Promise.race([loop(), new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))])
}
