/**
 * Finds peers of the same run on the local network by multicast DNS (RFC 6762). The service name contains the run id, so discovery starts
 * once that is known, and peers of other runs are never dialled. A discovered peer is dialled after a random delay, and at most once per
 * DISCOVERY_RETRY_MS.
 */
import { type PeerInfo, start, stop } from '@libp2p/interface'
import { type MulticastDNSComponents, mdns } from '@libp2p/mdns'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { toDial } from '../../util/addresses/address-reach.ts'
import { firstThatWorks } from '../../util/staggered.ts'
import { HEAD_START_MS, MAX_ADDRESSES_PER_PEER } from '../limits.ts'
import { slept } from '../operation.ts'
import { DISCOVERY_INTERVAL_MS, DISCOVERY_JITTER_MS, DISCOVERY_RETRY_MS, MAX_DISCOVERED } from './limits.ts'

/** The DNS-SD service name for a run's topic, or null for any other topic. DNS-SD allows 15 characters: here `_gv` and 12 of the run id. */
export function serviceName(topic: string): string | null {
  const match = /^\/grapevine\/\d+\/([0-9a-f]{12,64})\//.exec(topic)
  return match?.[1] === undefined ? null : `_gv${match[1].slice(0, 12)}._udp.local`
}

export interface DiscoveryContext {
  readonly self: PeerId
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly connected: (peer: PeerId) => boolean
  readonly dial: (address: string, signal: AbortSignal) => Promise<PeerId>
}

export class Discovery {
  readonly #context: DiscoveryContext
  readonly #triedAtMs = new Map<PeerId, number>()
  readonly #stopping = new AbortController()
  #components: MulticastDNSComponents | null = null
  #service: ReturnType<ReturnType<typeof mdns>> | null = null

  constructor(context: DiscoveryContext) {
    this.#context = context
  }

  /** Provides the libp2p components from which multicast DNS gets the addresses to announce. */
  attach(components: MulticastDNSComponents): void {
    this.#components = components
  }

  /** Starts announcing and searching for the run that `topic` belongs to. Once started, further calls do nothing. */
  async begin(topic: string): Promise<void> {
    const serviceTag = serviceName(topic)
    if (serviceTag === null || this.#components === null || this.#service !== null || this.#stopping.signal.aborted) return
    this.#service = mdns({ serviceTag, interval: DISCOVERY_INTERVAL_MS })(this.#components)
    this.#service.addEventListener('peer', (event) => void this.found(event.detail))
    try {
      await start(this.#service)
    } catch (error) {
      this.#context.log.warn('peers on the local network cannot be found; connect to them by address', { error: String(error) })
    }
  }

  async found(info: PeerInfo): Promise<void> {
    const { clock, random, connected, dial, log, self } = this.#context
    const peer = info.id.toString()
    const nowMs = clock.now()
    for (const [known, at] of this.#triedAtMs) if (nowMs - at >= DISCOVERY_RETRY_MS) this.#triedAtMs.delete(known)
    if (peer === self || connected(peer) || this.#triedAtMs.has(peer) || this.#triedAtMs.size >= MAX_DISCOVERED) return
    this.#triedAtMs.set(peer, nowMs)
    const { signal } = this.#stopping
    if (!(await slept(clock, random.uniform() * DISCOVERY_JITTER_MS, signal))) return
    const addresses = toDial(info.multiaddrs.slice(0, MAX_ADDRESSES_PER_PEER).map((address) => `${address}/p2p/${peer}`))
    if (connected(peer) || addresses.length === 0) return
    try {
      await firstThatWorks(addresses, { clock, attempt: dial, headStartMs: HEAD_START_MS, signal })
    } catch (error) {
      log.debug('a peer on the local network could not be reached', { peer, error: String(error) })
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Error('stopping'))
    if (this.#service !== null) await stop(this.#service)
  }
}
