/**
 * Keeps the peer connected. While it has fewer than TARGET_CONNECTIONS, it dials other peers' known addresses, several peers at a time,
 * with exponential backoff. A recently connected peer is redialled without backoff, because it is likely to return. A peer with only a
 * relayed connection is still dialled directly. Training never waits for any of this.
 */
import type { PeerId } from '../../ports/network.ts'
import { isRelayed, peerOf } from '../../util/addresses/address.ts'
import { messageOf } from '../../util/errors.ts'
import type { PeerContext } from './context.ts'
import { LOST_LATELY_MS, REDIAL_FIRST_MS, REDIAL_LAST_MS, REDIALS_AT_ONCE, RELAYED_TURN_MS, TARGET_CONNECTIONS } from './limits.ts'
import { reachPeer } from './reach-peer.ts'
import { relayedPeers } from './relayed.ts'

interface RedialOptions extends Pick<PeerContext, 'network' | 'clock' | 'random' | 'log' | 'signal'> {
  /** Addresses worth a try, best first. */
  readonly addresses: () => readonly string[]
}

interface Attempt {
  /** Pause before the next try, without jitter; doubles with every failure. */
  readonly delayMs: number
  readonly notBeforeMs: number
}

/** A peer id, or an address that contains no peer id. */
type Target = string

export class Redialler {
  readonly #options: RedialOptions
  readonly #attempts = new Map<Target, Attempt>()
  readonly #underWay = new Set<Target>()
  readonly #connectedAtMs = new Map<PeerId, number>()
  /** When each peer's relayed address was first considered for dialling. */
  readonly #relayedSinceMs = new Map<PeerId, number>()

  constructor(options: RedialOptions) {
    this.#options = options
  }

  /** Checks the connections about once a second, until the peer stops. */
  async run(): Promise<void> {
    const { clock, random, signal } = this.#options
    while (!signal.aborted) {
      await clock.sleep(REDIAL_FIRST_MS * (0.75 + 0.5 * random.uniform()), signal).catch(() => undefined)
      if (!signal.aborted) this.#look()
    }
  }

  #look(): void {
    const { network, clock, addresses } = this.#options
    const nowMs = clock.now()
    const connected = new Set(network.peers().map(({ id }) => id))
    for (const id of connected) this.#connectedAtMs.set(id, nowMs)
    for (const [id, atMs] of this.#connectedAtMs) if (nowMs - atMs >= LOST_LATELY_MS) this.#connectedAtMs.delete(id)
    if (connected.size >= TARGET_CONNECTIONS) return
    const targets = Map.groupBy(addresses(), (address): Target => peerOf(address) ?? address)
    for (const known of [this.#attempts, this.#relayedSinceMs])
      for (const target of known.keys()) if (!targets.has(target) && !connected.has(target)) known.delete(target)
    const relayed = relayedPeers(network)
    for (const [target, known] of targets) {
      if (this.#underWay.size >= REDIALS_AT_ONCE) return
      if (target === network.id || this.#underWay.has(target) || nowMs < (this.#attempts.get(target)?.notBeforeMs ?? 0)) continue
      const isConnected = connected.has(target)
      // A peer that is met through a relay may be reached directly later.
      const useful = known.filter((address) =>
        isRelayed(address) ? !isConnected && this.#isOurTurn(target) : !isConnected || relayed.has(target),
      )
      if (useful.length > 0) void this.#dial(target, useful)
    }
  }

  /** Two peers that both dial through the relay would disturb each other's hole punching: the one with the higher id waits. */
  #isOurTurn(target: PeerId): boolean {
    const { network, clock } = this.#options
    const sinceMs = this.#relayedSinceMs.get(target) ?? clock.now()
    this.#relayedSinceMs.set(target, sinceMs)
    return target > network.id || clock.now() - sinceMs >= RELAYED_TURN_MS
  }

  async #dial(target: Target, addresses: readonly string[]): Promise<void> {
    const { clock, random, log } = this.#options
    this.#underWay.add(target)
    try {
      this.#connectedAtMs.set(await reachPeer(this.#options, addresses), clock.now())
      this.#attempts.delete(target)
    } catch (error) {
      const isLost = clock.now() - (this.#connectedAtMs.get(target) ?? Number.NEGATIVE_INFINITY) < LOST_LATELY_MS
      const before = this.#attempts.get(target)
      const delayMs = before === undefined || isLost ? REDIAL_FIRST_MS : Math.min(REDIAL_LAST_MS, 2 * before.delayMs)
      this.#attempts.set(target, { delayMs, notBeforeMs: clock.now() + delayMs * (0.5 + random.uniform()) })
      log.debug('a known peer does not answer', { target, reason: messageOf(error) })
    } finally {
      this.#underWay.delete(target)
    }
  }
}
