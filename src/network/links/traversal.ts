/**
 * NAT traversal. A peer finds out whether it is reachable by asking other peers to dial it back. They dial only the IP address that its
 * connection comes from, so the request cannot be aimed at a third party. An unreachable peer makes reservations with relays among its
 * neighbours, and advertises the relayed addresses. A relayed connection serves to set up a direct one: both sides try each other's
 * addresses, and also dial each other's external NAT address at the same moment (hole punching, DCUtR).
 */
import type { Connection, IdentifyResult } from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import type { PeerId, RequestOptions } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { isLoopback, isRelayed, readAddress, withPeer } from '../../util/addresses/address.ts'
import { networkOf } from '../../util/addresses/address-range.ts'
import { Gcra, KeyedGcra } from '../../util/gcra.ts'
import { setLatest } from '../../util/latest.ts'
import * as limits from '../limits.ts'
import type { Components } from '../node.ts'
import { Operation, slept } from '../operation.ts'
import { type RequestContext, request } from '../streams/requests.ts'
import { closeConnection, isDirect } from './admission.ts'

/**
 * Asks a peer to dial the requester back. The request lists ports as 16-bit numbers. The response is one byte, which is 1 if any port
 * reached the requester.
 */
export const DIAL_BACK_PROTOCOL = '/grapevine/dial-back/1'

/** The largest dial-back request, in bytes. */
export const MAX_DIAL_BACK_BYTES = 2 * limits.MAX_DIAL_BACK_PORTS

const REACHED = 1

export interface TraversalOptions {
  /** Multiaddrs that we listen on. */
  readonly listen: readonly string[]
  /** Multiaddrs to advertise instead of the listening ones. A user who gives them is assumed to know that they are reachable. */
  readonly announce: readonly string[]
  readonly random: Random
  readonly dial: (address: string, signal: AbortSignal) => Promise<PeerId>
}

export class Traversal {
  readonly #options: TraversalOptions
  /** For each peer that tried to dial us back, whether it succeeded. */
  readonly #answers = new Map<PeerId, boolean>()
  /** A rate limiter, whose `take` returns 0 within the limit, and otherwise the milliseconds to wait. */
  readonly #perPeer = new KeyedGcra(limits.DIAL_BACK_RATE, limits.MAX_CONNECTIONS)
  readonly #total = new Gcra(limits.TOTAL_DIAL_BACK_RATE)
  readonly #observed = new Map<string, Multiaddr>()
  #components: Components | null = null
  #context: RequestContext | null = null
  #relaysAsked = false

  constructor(options: TraversalOptions) {
    this.#options = options
  }

  attach(components: Components): void {
    this.#components = components
  }

  /** This peer's external addresses, as observed by the peers that it dialled, newest first. */
  observed(): readonly Multiaddr[] {
    return [...this.#observed.values()].reverse()
  }

  /** Whether other peers can reach us directly, or null if that is not known yet. */
  get reachable(): boolean | null {
    const answers = [...this.#answers.values()]
    return answers.includes(true) ? true : answers.length > 0 ? false : null
  }

  /** Checks reachability periodically until the network stops. Never rejects. */
  async run(context: RequestContext): Promise<void> {
    this.#context = context
    this.#confirmOwnAddresses()
    const { clock, stopping, admission } = context
    const cancelRelayTimer = clock.after(limits.RELAY_PATIENCE_MS, () => this.#askRelays())
    stopping.addEventListener('abort', cancelRelayTimer, { once: true })
    while (await slept(clock, limits.DIAL_BACK_AGAIN_MS, stopping)) {
      const direct = admission.directPeers()
      const chosen = direct[Math.floor(this.#options.random.uniform() * direct.length)]
      if (chosen !== undefined && this.reachable !== true) await this.#requestDialBack(chosen.id)
    }
  }

  /**
   * Confirms the addresses of this machine's own interfaces. libp2p does not advertise a public listening address until it is confirmed.
   */
  #confirmOwnAddresses(): void {
    const manager = this.#components?.addressManager
    for (const { multiaddr: address, type, verified } of manager?.getAddressesWithMetadata() ?? []) {
      if (type === 'transport' && !verified) manager?.confirmObservedAddr(address, { type })
    }
  }

  /** Call when a connection is admitted. */
  admitted(connection: Connection, { listenAddrs, observedAddr }: Pick<IdentifyResult, 'listenAddrs' | 'observedAddr'>): void {
    const peer = connection.remotePeer.toString()
    if (isDirect(connection) && connection.direction === 'outbound' && observedAddr !== undefined) this.#recordObserved(observedAddr)
    if (!isDirect(connection)) void this.#upgrade(peer, listenAddrs.map(String))
    else if (this.reachable !== true) void this.#requestDialBack(peer)
  }

  /** Answers DIAL_BACK_PROTOCOL. */
  async dialBack(peer: PeerId, body: Uint8Array): Promise<Uint8Array> {
    const context = this.#context
    const connection = context?.admission.connections(peer).find(isDirect)
    const [, kind, host] = connection?.remoteAddr.toString().split('/') ?? []
    const nowMs = context?.clock.now() ?? 0
    if (context === null || connection === undefined || (kind !== 'ip4' && kind !== 'ip6')) throw new Error('not connected directly')
    if (context.node.getConnections().length >= limits.MAX_CONNECTIONS) throw new Error('full')
    if (this.#perPeer.take(peer, nowMs) > 0 || this.#total.take(nowMs) > 0) throw new Error('asked too often')
    const view = new DataView(body.buffer, body.byteOffset, body.byteLength)
    const ports = Array.from({ length: body.length >>> 1 }, (_, i) => view.getUint16(2 * i)).filter((port) => port > 0)
    const operation = new Operation(context.clock, context.stopping)
    operation.deadline(limits.DIAL_BACK_TIMEOUT_MS, () => new Error('cannot be reached'))
    const attempts = ports.map(async (port) => {
      const back = multiaddr(`/${kind}/${host}/tcp/${port}/p2p/${peer}`)
      const reached = await context.node.dial(back, { force: true, signal: operation.signal })
      await closeConnection(reached, context.clock)
    })
    try {
      await Promise.any(attempts)
      return Uint8Array.of(REACHED)
    } catch {
      return Uint8Array.of(0)
    } finally {
      operation.end()
    }
  }

  #recordObserved(address: Multiaddr): void {
    const text = address.toString()
    if (networkOf(text)?.isPublic !== true) return
    setLatest(this.#observed, text, address, limits.MAX_OBSERVED)
  }

  async #requestDialBack(peer: PeerId): Promise<void> {
    const context = this.#context
    if (context === null || this.#isDisabled()) return
    const body = new Uint8Array(MAX_DIAL_BACK_BYTES)
    const view = new DataView(body.buffer)
    for (const [i, port] of this.#ports(context).entries()) view.setUint16(2 * i, port)
    const timeoutMs = limits.DIAL_BACK_TIMEOUT_MS + limits.HANDSHAKE_TIMEOUT_MS
    const options: RequestOptions = { maxResponseBytes: 1, timeoutMs }
    try {
      const [answer] = await request(context, peer, DIAL_BACK_PROTOCOL, body, options)
      setLatest(this.#answers, peer, answer === REACHED, limits.MAX_CONNECTIONS)
    } catch {
      // The request failed, which says nothing about reachability. Other peers will be asked later.
      return
    }
    if (this.reachable === false) this.#askRelays()
  }

  /** The ports that we might be reached at. */
  #ports({ node }: RequestContext): readonly number[] {
    const ports = node.getMultiaddrs().flatMap((address) => {
      const text = address.toString()
      return isRelayed(text) ? [] : [Number(/\/tcp\/(\d+)/.exec(text)?.[1])]
    })
    return [...new Set(ports)].filter((port) => port > 0).slice(0, limits.MAX_DIAL_BACK_PORTS)
  }

  /**
   * True if relays and dial-backs must not be used: either the user gave the addresses to advertise, or this peer listens only on loopback
   * and must stay unreachable from other machines.
   */
  #isDisabled(): boolean {
    const { listen, announce } = this.#options
    return announce.length > 0 || (listen.length > 0 && listen.every(isLoopback))
  }

  /** Makes libp2p ask every relay among our current and future neighbours for a reservation, until it has RELAYS_WANTED. */
  #askRelays(): void {
    if (this.#relaysAsked || this.#isDisabled() || this.reachable === true || this.#components === null) return
    this.#relaysAsked = true
    const { log, stopping } = this.#context!
    const search = multiaddr('/p2p-circuit')
    const listening = this.#components.transportManager.listen(Array.from({ length: limits.RELAYS_WANTED }, () => search))
    listening.catch((error: unknown) => {
      if (!stopping.aborted) log.warn('no relay reservation could be made', { error: String(error) })
    })
  }

  /** Tries to replace a relayed connection with a direct one, by dialling the peer's announced addresses in parallel. */
  async #upgrade(peer: PeerId, announced: readonly string[]): Promise<void> {
    const context = this.#context
    if (context === null) return
    const { log, stopping } = context
    const addresses = announced.filter((address) => !isRelayed(address) && !('fault' in readAddress(address, 'dial')))
    const attempts = addresses
      .slice(0, limits.MAX_UPGRADE_ADDRESSES)
      .map((address) => this.#options.dial(withPeer(address, peer), stopping))
    await Promise.any(attempts).catch(() => log.debug('met through a relay, and not reached directly', { peer }))
  }
}
