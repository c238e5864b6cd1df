/**
 * Two ways of cooperating need to control when the learner trains: gradient averaging, and rounds with a common start (in which all peers
 * train from the same parameters and then combine their changes). Only one of them has control at a time, and parameter averaging is
 * applied between their iterations.
 */
import type { PeerId } from '../ports/network.ts'
import type { Beside } from './averaging/beside.ts'

export interface TurnTaker {
  /** The other peers that train in step with this one, and so have the same parameters. */
  otherMembers(): readonly PeerId[]
  /** Keeps a delta from parameter averaging until the next iteration begins. */
  absorb(delta: Float32Array): void
  /** Lets the learner train without waiting. */
  leave(): Promise<void>
}

export class Turns implements Beside {
  /** The way of cooperating that currently controls the learner, or null if none does. */
  holder: TurnTaker | null = null
  /** Whether gradient averaging expects to take control soon, so that rounds should not begin. */
  isReserved = (): boolean => false
  #last: Promise<unknown> = Promise.resolve()
  #ownSquares = 0

  /**
   * If `isWanted` still holds when its turn comes, gives `taker` control of the learner, which displaces another holder, and runs `work`.
   * `taker` keeps control if `work` resolves with true.
   */
  take(taker: TurnTaker, isWanted: () => boolean, work: () => Promise<boolean>): Promise<boolean> {
    return this.#inTurn(async () => {
      if (this.holder !== taker) {
        if (!isWanted()) return false
        await this.holder?.leave()
      }
      this.holder = taker
      let keeps = false
      try {
        keeps = isWanted() && (await work())
        return keeps
      } finally {
        if (!keeps) this.holder = null
        if (!keeps) await taker.leave()
      }
    })
  }

  otherMembers(): readonly PeerId[] {
    return this.holder?.otherMembers() ?? []
  }

  /** The learner answers calls in order, so the next turn need not wait until it has ended its iteration and added `delta`. */
  async mix(delta: Float32Array, add: () => Promise<void>): Promise<void> {
    const { added } = await this.#inTurn(async () => ({ added: this.holder === null ? add() : this.holder.absorb(delta) }))
    await added
  }

  /** Adds to the squared distance by which this peer's own updates have moved its parameters. */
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
