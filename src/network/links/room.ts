/**
 * Keeps room for new connections by closing those beyond about KEPT_CONNECTIONS. It keeps the connections to gossip mesh neighbours, peers
 * that recently exchanged requests with us (partners), members of this peer's all-reduce group, relays and their clients, newcomers, and
 * peers with few other connections. A peer is given other peers' addresses before it is disconnected (introductions.ts).
 */
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { PeerId } from '../../ports/network.ts'
import { MAX_CONNECTIONS } from '../limits.ts'
import { ENOUGH_CONNECTIONS, INTRODUCED_AT_ONCE, KEPT_CONNECTIONS, KEPT_PARTNERS, PARTNER_MS, ROOM_LOOK_MS, SETTLING_MS } from './limits.ts'

export interface Neighbour {
  readonly id: PeerId
  /** True if the neighbour is in the mesh of a topic, is a member of our all-reduce group, is our relay, or uses us as its relay. */
  readonly isNeeded: boolean
  /** When the neighbour was first seen connected. */
  readonly sinceMs: number
  /** When a request last passed between the neighbour and us, or null if none has. */
  readonly spokeAtMs: number | null
}

/**
 * The neighbours to disconnect in order to get down to KEPT_CONNECTIONS, longest idle first. At MAX_CONNECTIONS, newcomers are no longer
 * exempt.
 */
export function surplusOf(neighbours: readonly Neighbour[], nowMs: number): readonly PeerId[] {
  const isFull = neighbours.length >= MAX_CONNECTIONS
  const byLastRequest = [...neighbours].sort((a, b) => (a.spokeAtMs ?? -1) - (b.spokeAtMs ?? -1))
  const partners = byLastRequest.filter(({ spokeAtMs }) => spokeAtMs !== null && nowMs - spokeAtMs < PARTNER_MS).slice(-KEPT_PARTNERS)
  const spare = byLastRequest.filter(
    (peer) => !peer.isNeeded && !partners.includes(peer) && (isFull || nowMs - peer.sinceMs >= SETTLING_MS),
  )
  return spare.slice(0, Math.max(0, neighbours.length - KEPT_CONNECTIONS)).map(({ id }) => id)
}

export interface RoomContext {
  readonly clock: Clock
  readonly log: Log
  /** The directly connected peers, each with whether its connection must be kept. */
  readonly neighbours: () => ReadonlyMap<PeerId, boolean>
  /** Sends other peers' addresses to `peer`, and returns its number of other connections afterwards. */
  readonly introduce: (peer: PeerId) => Promise<number>
  readonly hangUp: (peer: PeerId) => Promise<void>
}

export class Room {
  readonly #sinceMs = new Map<PeerId, number>()
  readonly #spokeAtMs = new Map<PeerId, number>()
  readonly #protections: ((peer: PeerId) => boolean)[] = []
  #wake = () => {}

  /** Keeps the connection to a peer for as long as `needs` is true of that peer. */
  protect(needs: (peer: PeerId) => boolean): void {
    this.#protections.push(needs)
  }

  #isProtected(peer: PeerId): boolean {
    return this.#protections.some((needs) => needs(peer))
  }

  /** Records that a request passed between `peer` and us. */
  spoke(peer: PeerId, nowMs: number): void {
    this.#spokeAtMs.set(peer, nowMs)
  }

  /** Call when a connection is admitted. At MAX_CONNECTIONS, this starts closing other connections immediately. */
  came(connections: number): void {
    if (connections >= MAX_CONNECTIONS) this.#wake()
  }

  /** Periodically closes surplus connections, until `signal` aborts. Never rejects. */
  async run(context: RoomContext, signal: AbortSignal): Promise<void> {
    const { clock } = context
    signal.addEventListener('abort', () => this.#wake(), { once: true })
    while (!signal.aborted) {
      const woken = Promise.withResolvers<void>()
      this.#wake = woken.resolve
      const cancel = clock.after(ROOM_LOOK_MS, woken.resolve)
      await woken.promise
      cancel()
      if (signal.aborted) return
      const neighbours = this.#refreshNeighbours(context)
      await Promise.all(
        surplusOf(neighbours, clock.now())
          .slice(0, INTRODUCED_AT_ONCE)
          .map((peer) => this.#release(context, peer, neighbours.length).catch(() => undefined)),
      )
    }
  }

  #refreshNeighbours({ clock, neighbours }: RoomContext): readonly Neighbour[] {
    const nowMs = clock.now()
    const connected = neighbours()
    for (const known of [this.#sinceMs, this.#spokeAtMs]) for (const peer of known.keys()) if (!connected.has(peer)) known.delete(peer)
    return [...connected].map(([id, isNeeded]) => {
      const sinceMs = this.#sinceMs.get(id) ?? nowMs
      this.#sinceMs.set(id, sinceMs)
      return {
        id,
        isNeeded: isNeeded || this.#isProtected(id),
        sinceMs,
        spokeAtMs: this.#spokeAtMs.get(id) ?? null,
      }
    })
  }

  /** Gives `peer` other peers' addresses, and then disconnects it, unless that would leave it with too few connections. */
  async #release({ log, introduce, hangUp }: RoomContext, peer: PeerId, connections: number): Promise<void> {
    const others = await introduce(peer)
    // The peer may have joined our all-reduce group during the introduction.
    if (this.#isProtected(peer)) return
    const isFull = connections >= MAX_CONNECTIONS
    if (others < (isFull ? 1 : ENOUGH_CONNECTIONS)) return
    log.debug('hung up to have room for others', { peer, others })
    await hangUp(peer)
  }
}
