/**
 * Tracks the pairwise exchange of weights that is in progress, whichever side proposed it, and the proposals that wait for it to end. When
 * it ends, the first waiting proposal whose round has come goes next. A second slot holds an exchange with a slow partner
 * (answer-times.ts), which mostly waits for the network. There are never two exchanges with the same partner.
 */
import type { Clock } from '../../../../ports/clock.ts'
import type { PeerId } from '../../../../ports/network.ts'
import type { ExchangeId } from '../../../../wire/exchange.ts'
import type { OwnFrame } from '../own-frames.ts'
import { isSameExchange } from './outcomes.ts'
import type { Theirs } from './taking.ts'

export interface ExchangeName {
  readonly role: 'initiator' | 'responder'
  readonly partner: PeerId
  readonly id: ExchangeId
  /** The initiator's round number, which also decides which parameters both frames hold if the codec sends only some of them. */
  readonly draw: number
  /** True if the partner rule pairs the two peers in the round `draw`. */
  readonly paired: boolean
  /** True if the exchange uses the second slot, which is for slow partners. */
  readonly aside: boolean
}

export interface Exchange extends ExchangeName {
  readonly ended: PromiseWithResolvers<void>
  /** This peer's frame (its encoded weights), once it exists. */
  own: OwnFrame | null
  /** The promise of `own`, set as soon as this peer starts to create its frame. */
  making: Promise<OwnFrame> | null
  /**
   * On the responder, `ready` resolves when its own frame exists. `theirs` resolves with the partner's validated frame, or null on failure.
   */
  ready: Promise<unknown>
  theirs: Promise<Theirs | null>
  /** On the initiator: true once the partner has accepted. */
  accepted: boolean
  /** True once the initiator has told the responder to apply its half of the difference. */
  committed: boolean
  /** The bytes of this peer's frame that the partner has requested so far. */
  pulledBytes: number
  cancelExpiry: () => void
}

interface Waiter {
  readonly ready: () => boolean
  readonly enter: () => void
  readonly leave: (entered: boolean) => void
}

export class ExchangeSlots {
  readonly #clock: Clock
  readonly #waiting = new Map<PeerId, Waiter>()
  #current: Exchange | null = null
  #aside: Exchange | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get current(): Exchange | null {
    return this.#current
  }

  /** The exchange under way with this peer. */
  with(peer: PeerId): Exchange | null {
    return [this.#current, this.#aside].find((exchange) => exchange?.partner === peer) ?? null
  }

  isFree(aside: boolean): boolean {
    return (aside ? this.#aside : this.#current) === null
  }

  /** Starts an exchange in its slot, which must be free. */
  begin(name: ExchangeName): Exchange {
    const exchange: Exchange = {
      ...name,
      ended: Promise.withResolvers(),
      own: null,
      making: null,
      ready: Promise.resolve(),
      theirs: Promise.resolve(null),
      accepted: false,
      committed: false,
      pulledBytes: 0,
      cancelExpiry: () => undefined,
    }
    if (exchange.aside) this.#aside = exchange
    else this.#current = exchange
    return exchange
  }

  end(exchange: Exchange): void {
    this.giveWay(exchange)
    this.letIn()
  }

  /** Frees the exchange's slot without admitting a waiting proposal, because the caller is about to use the slot. */
  giveWay(exchange: Exchange): void {
    if (this.#current === exchange) this.#current = null
    if (this.#aside === exchange) this.#aside = null
    exchange.cancelExpiry()
    exchange.ended.resolve()
  }

  /** Call when `peer` disconnects. Cancels its waiting or uncommitted proposal, so that it does not block others. */
  lose(peer: PeerId): void {
    this.#waiting.get(peer)?.leave(false)
    const exchange = this.with(peer)
    if (exchange?.role === 'responder' && !exchange.committed) this.end(exchange)
  }

  holds(exchange: Exchange): boolean {
    return this.#current === exchange || this.#aside === exchange
  }

  /** The exchange in progress that `peer` proposed with this id, or null if there is none. */
  answering(peer: PeerId, id: ExchangeId): Exchange | null {
    const exchange = this.with(peer)
    return exchange?.role === 'responder' && isSameExchange(exchange.id, id) ? exchange : null
  }

  /**
   * Waits until the slot is free and `ready` returns true, and then calls `enter`, which must take the slot. Returns false after `ms`, or
   * if `peer` starts another wait.
   */
  async wait(peer: PeerId, ms: number, ready: () => boolean, enter: () => void): Promise<boolean> {
    this.#waiting.get(peer)?.leave(false)
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const waiter: Waiter = {
      ready,
      enter,
      leave: (entered) => {
        if (this.#waiting.get(peer) === waiter) this.#waiting.delete(peer)
        resolve(entered)
      },
    }
    this.#waiting.set(peer, waiter)
    const cancel = this.#clock.after(ms, () => waiter.leave(false))
    const entered = await promise
    cancel()
    return entered
  }

  /** If the slot is free, admits the first waiting proposal whose round has come. */
  letIn(): void {
    for (const waiter of [...this.#waiting.values()]) {
      if (this.#current !== null) return
      if (!waiter.ready()) continue
      waiter.enter()
      waiter.leave(true)
    }
  }
}
