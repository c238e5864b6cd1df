/**
 * Handles peers that are reachable only through a relay. Gossip does not run over relayed connections, so every second heartbeat is sent to
 * each of these peers as a request. A relay has no capacity for larger messages, such as parameters. A peer with only relayed connections
 * trains alone. Its user is warned each time that has lasted for RELAYED_ONLY_AFTER_MS.
 */

import { RELAYED_ONLY } from '../../observe/terminal/status-text.ts'
import type { Network, PeerId } from '../../ports/network.ts'
import { flag } from '../../util/advice.ts'
import { MAX_HEARTBEAT_BYTES } from '../../wire/limits.ts'
import { heartbeatTopic, relayedHeartbeatProtocol } from '../../wire/protocol.ts'
import type { PeerContext } from './context.ts'
import { RELAYED_ONLY_AFTER_MS, REQUEST_TIMEOUT_MS } from './limits.ts'

interface RelayedOptions extends PeerContext {
  /** Processes a heartbeat that its sender delivered directly. */
  readonly receive: (sender: PeerId, bytes: Uint8Array) => void
}

const NOTHING = new Uint8Array(0)

export class Relayed {
  readonly #options: RelayedOptions
  readonly #protocol: string
  #heartbeats = 0
  #aloneSinceMs: number | null = null
  #told = false

  constructor(options: RelayedOptions) {
    this.#options = options
    this.#protocol = relayedHeartbeatProtocol(options.run.id)
  }

  serve(): void {
    const receive = async (sender: PeerId, bytes: Uint8Array) => {
      this.#options.receive(sender, bytes)
      return NOTHING
    }
    this.#options.network.serve(this.#protocol, MAX_HEARTBEAT_BYTES, receive, { overRelay: true })
  }

  /** Call for each heartbeat that this peer gossips. */
  published(heartbeat: Uint8Array): void {
    this.#watch()
    if (this.#heartbeats++ % 2 === 0) this.hand(heartbeat, relayedPeers(this.#options.network))
  }

  /** Sends a heartbeat to each of `peers` as a request, without gossip. */
  hand(heartbeat: Uint8Array, peers: Iterable<PeerId>): void {
    const { network, signal } = this.#options
    for (const id of peers) {
      const options = { maxResponseBytes: 0, timeoutMs: REQUEST_TIMEOUT_MS, signal, overRelay: true }
      // A failure means that the peer is in another run or has left. The next heartbeat tries again.
      network.request(id, this.#protocol, heartbeat, options).catch(() => undefined)
    }
  }

  /** True if this peer is connected to other peers of the run, but only through relays. */
  get isAlone(): boolean {
    const { network, run, remotes } = this.#options
    if (network.subscribers(heartbeatTopic(run.id)).length > 0) return false
    return [...relayedPeers(network)].some((id) => remotes.get(id)?.state === 'alive')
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
