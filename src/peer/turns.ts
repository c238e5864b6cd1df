/** Gradient averaging and rounds with a common start both hold the learner to their pace. One has it at a time, and averaging mixes in between. */
import type { PeerId } from '../ports/network.ts'
import type { Beside } from './averaging/beside.ts'
import type { PeerContext } from './membership/context.ts'

export interface TurnTaker {
  /** One iteration or round with other peers; false: there is none to take part in. */
  once(): Promise<boolean>
  /** The peers that hold the same parameters. */
  mates(): readonly PeerId[]
  /** Keeps a mix, to add it when its mates do. Absent: it is added at once. */
  absorb?(delta: Float32Array): void
  /** Lets the learner train without waiting. */
  leave(): Promise<void>
}

export class Turns implements Beside {
  /** Who has the learner. */
  holder: TurnTaker | null = null
  #last: Promise<unknown> = Promise.resolve()
  #ownSquares = 0

  /** Takes the learner from whoever has it, unless `yields`. `taker` keeps it while `work` resolves with true. */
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

  /** The squared distance that this peer's own updates account for. */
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

/** Calls `once` again and again, with a `rest` after each in vain. Resolves as soon as the peer stops: the current iteration may take minutes. */
export async function takeTurns({ signal, onFailure }: PeerContext, taker: TurnTaker, rest: () => Promise<void>): Promise<void> {
  const loop = async () => {
    while (!signal.aborted) if (!(await taker.once().catch(onFailure))) await rest()
  }
  await Promise.race([loop(), new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }))])
}
