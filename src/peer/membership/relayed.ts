/**
 * Peers of the run that are reached through a relay only. Gossip does not run there, so every other own beacon is handed to them directly; a relayed
 * connection has room for that, and for nothing larger. A peer that reaches others only through relays learns alone: its user is told so once it has
 * lasted RELAYED_ONLY_AFTER_MS, and again each time it begins anew.
 */

import { RELAYED_ONLY } from '../../observe/terminal/status-text.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import { flag } from '../../util/advice.ts'
import { MAX_BEACON_BYTES } from '../../wire/limits.ts'
import { beaconTopic, relayedBeaconProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { RELAYED_ONLY_AFTER_MS, REQUEST_TIMEOUT_MS } from './limits.ts'

interface RelayedOptions extends PeerContext {
  /** Takes in a beacon that came directly from its author. */
  readonly receive: (author: PeerId, bytes: Uint8Array) => void
}

const NOTHING = new Uint8Array(0)

export class Relayed {
  readonly #options: RelayedOptions
  readonly #protocol: string
  #beacons = 0
  #aloneSinceMs: number | null = null
  #told = false

  constructor(options: RelayedOptions) {
    this.#options = options
    this.#protocol = relayedBeaconProtocol(options.run.id)
  }

  serve(): void {
    const receive = async (author: PeerId, bytes: Uint8Array) => {
      this.#options.receive(author, bytes)
      return NOTHING
    }
    this.#options.network.serve(this.#protocol, MAX_BEACON_BYTES, receive, { overRelay: true })
  }

  /** An own beacon went out through gossip. */
  published(beacon: Uint8Array): void {
    this.#watch()
    if (this.#beacons++ % 2 === 0) this.hand(beacon, relayedPeers(this.#options.network))
  }

  /** Gives a beacon to these peers and no others. */
  hand(beacon: Uint8Array, peers: Iterable<PeerId>): void {
    const { network, signal } = this.#options
    for (const id of peers) {
      const options = { maxResponseBytes: 0, timeoutMs: REQUEST_TIMEOUT_MS, signal, overRelay: true }
      // Of another run, or gone; the next beacon tries again.
      network.request(id, this.#protocol, beacon, options).catch(() => undefined)
    }
  }

  /** Are there peers of the run, all of them reached through relays? */
  get isAlone(): boolean {
    const { network, run, authors } = this.#options
    if (network.subscribers(beaconTopic(run.id)).length > 0) return false
    return [...relayedPeers(network)].some((id) => authors.get(id)?.state === 'alive')
  }

  #watch(): void {
    const { clock, emit } = this.#options
    if (!this.isAlone) {
      this.#aloneSinceMs = null
      this.#told = false
      return
    }
    this.#aloneSinceMs ??= clock.now()
    if (this.#told || clock.now() - this.#aloneSinceMs < RELAYED_ONLY_AFTER_MS) return
    this.#told = true
    const message = `This peer is ${RELAYED_ONLY}. To help: forward a port to it and name it with ${flag('announce')}, or try ${flag('upnp', true)}.`
    emit({ event: 'warning', code: 'relayed_only', message })
  }
}

/** The peers that are reached through a relay only. */
export function relayedPeers(network: Network): Set<PeerId> {
  return new Set(network.peers().flatMap(({ id, relayed }) => (relayed === true ? [id] : [])))
}
