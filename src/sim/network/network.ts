/**
 * The hub of the in-memory network, for tests and the simulator. Peers join it, and its simulated links (`Wires`) decide whether and when a
 * message arrives.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import { KEEP_ALIVE_MS } from '../limits.ts'
import { type Admit, type Hub, MemoryPeer } from './memory-peer.ts'
import { perfectWires, type Wires } from './wires.ts'

/** Either a fixed latency in virtual milliseconds, for a network without faults, or custom links. */
export type MemoryHubOptions = { readonly delayMs: number } | { readonly wires: Wires }

export function memoryNetwork(clock: Clock, options: MemoryHubOptions): MemoryHub {
  return new MemoryHub(clock, 'wires' in options ? options.wires : perfectWires(options.delayMs))
}

export class MemoryHub implements Hub {
  readonly clock: Clock
  readonly wires: Wires
  accepts: Hub['accepts'] = () => true
  readonly #slots = new Map<PeerId, number>()
  readonly #peers: MemoryPeer[] = []
  readonly #relayed = new Set<string>()

  constructor(clock: Clock, wires: Wires) {
    this.clock = clock
    this.wires = wires
  }

  /**
   * Adds a peer, which is not started yet. It gets the next slot, or that of a stopped peer with the same `id`. `admit` can delay its
   * incoming events.
   */
  join(id: PeerId, admit: Admit = (act) => act()): Network {
    const slot = this.#slots.get(id) ?? this.#peers.length
    if (this.#peers[slot]?.running) throw new RangeError(`peer ${id} is on this hub already`)
    this.#slots.set(id, slot)
    this.#peers[slot] = new MemoryPeer(this, id, slot, admit)
    return this.#peers[slot]
  }

  /** Sets whether two peers reach each other only through a relay. If so, they exchange no gossip, and only requests that allow a relay. */
  relay(a: PeerId, b: PeerId, through: boolean): void {
    for (const pair of [`${a} ${b}`, `${b} ${a}`]) {
      if (through) this.#relayed.add(pair)
      else this.#relayed.delete(pair)
    }
  }

  isRelayed(a: PeerId, b: PeerId): boolean {
    return this.#relayed.size > 0 && this.#relayed.has(`${a} ${b}`)
  }

  at(slot: number): MemoryPeer | undefined {
    return this.#peers[slot]
  }

  /** Closes, on both sides, the connections that are cut now and are still cut after KEEP_ALIVE_MS. */
  watchSevered(): void {
    const severed = this.#severed()
    this.clock.after(KEEP_ALIVE_MS, () => {
      const still = new Set(this.#severed().map(([a, b]) => `${a.slot} ${b.slot}`))
      for (const [a, b] of severed) if (still.has(`${a.slot} ${b.slot}`)) a.lose(b)
    })
  }

  /** The connected pairs, in both orders, in which one peer cannot reach the other. */
  #severed(): [MemoryPeer, MemoryPeer][] {
    const dead = (a: MemoryPeer, b: MemoryPeer) => this.wires.severed(a.slot, b.slot) || this.wires.severed(b.slot, a.slot)
    return this.#peers.flatMap((peer) =>
      peer
        .neighbours()
        .filter((other) => dead(peer, other))
        .map((other): [MemoryPeer, MemoryPeer] => [peer, other]),
    )
  }
}
