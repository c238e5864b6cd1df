/**
 * Limits the work that other peers' parameter frames can cause: the bytes read per second, and the number of senders per IP address that
 * are averaged with.
 *
 * A `Gcra` is a rate limiter, whose `take` returns 0 within the limit.
 */
import type { Network, PeerId } from '../../../ports/network.ts'
import { networkOf } from '../../../util/addresses/address-range.ts'
import { Gcra, KeyedGcra } from '../../../util/gcra.ts'
import { MAX_REMOTE_PEERS } from '../../membership/limits.ts'
import {
  FLOOD_BYTE_RATE,
  FRAME_BYTE_RATE,
  MAX_SENDERS_PER_ADDRESS,
  MAX_SENDERS_PER_SUBNET,
  MIN_FRAME_COST_BYTES,
  QUOTA_MEMORY_MS,
  TOTAL_FRAME_BYTE_RATE,
} from './limits.ts'

/** Limits the bytes per second from each sender, and from all senders together. */
export class FrameRates {
  readonly #perPublisher = new KeyedGcra(FRAME_BYTE_RATE, MAX_REMOTE_PEERS)
  readonly #floods = new KeyedGcra(FLOOD_BYTE_RATE, MAX_REMOTE_PEERS)
  readonly #total = new Gcra(TOTAL_FRAME_BYTE_RATE)

  /**
   * Counts a frame, and returns null if it is within the limits. Otherwise returns `excess` if the sender is flooding, `ignore` if the
   * sender is over its own limit, or `total` if only all senders together are over theirs.
   */
  over(sender: PeerId, bytes: number, nowMs: number): 'ignore' | 'excess' | 'total' | null {
    const cost = Math.max(bytes, MIN_FRAME_COST_BYTES)
    if (this.#floods.take(sender, nowMs, cost) > 0) return 'excess'
    if (this.#perPublisher.take(sender, nowMs, cost) > 0) return 'ignore'
    return this.#total.take(nowMs, cost) > 0 ? 'total' : null
  }
}

interface QuotaOptions {
  /** Applies the quota to private and loopback addresses too. */
  readonly strict: boolean
  /** The multiaddr that a sender's connection comes from, or null if it has no direct connection to us. */
  readonly observed: (sender: PeerId) => string | null
  /** Whether any connection comes from a public IP address. */
  readonly anyPublic: () => boolean
}

const UNSEEN = { address: 'unseen', subnet: 'unseen' }

interface Origin {
  readonly address: string
  readonly subnet: string
  mixedAtMs: number
}

/**
 * Limits how many peers from one IP address this peer averages with, because identities are free but public addresses are not. It admits
 * MAX_SENDERS_PER_ADDRESS senders per public IPv4 address (or IPv6 /64), and MAX_SENDERS_PER_SUBNET per /24 (or /48), first come, first
 * served. A slot is freed once its sender has not been admitted for QUOTA_MEMORY_MS. Private and loopback addresses cost nothing either,
 * but their owner is nearby, so they are exempt unless `strict` is set. If this peer has any public neighbours, all senders without a
 * direct connection to it count as one address.
 */
export class MixQuota {
  readonly #options: QuotaOptions
  /** The senders that hold a slot, each with its address and subnet. */
  readonly #places = new Map<PeerId, Origin>()

  constructor(options: QuotaOptions) {
    this.#options = options
  }

  /** Creates a quota that looks up senders' addresses in the connections of `network`. */
  static over(network: Network, strict: boolean): MixQuota {
    const observed = (sender: PeerId) => network.peers().find(({ id }) => id === sender)?.observed ?? null
    const anyPublic = () => network.peers().some((peer) => peer.observed !== undefined && networkOf(peer.observed)?.isPublic === true)
    return new MixQuota({ strict, observed, anyPublic })
  }

  /** Whether this sender's data may be averaged. If so, the sender takes or renews its slot. */
  admit(sender: PeerId, nowMs: number): boolean {
    for (const [holder, { mixedAtMs }] of this.#places) if (nowMs - mixedAtMs > QUOTA_MEMORY_MS) this.#places.delete(holder)
    const where = this.#originOf(sender)
    if (where === null) {
      this.#places.delete(sender)
      return true
    }
    const held = this.#places.get(sender)
    if (held === undefined || held.address !== where.address) {
      const others = [...this.#places].flatMap(([holder, place]) => (holder === sender ? [] : [place]))
      if (others.filter(({ address }) => address === where.address).length >= MAX_SENDERS_PER_ADDRESS) return false
      if (others.filter(({ subnet }) => subnet === where.subnet).length >= MAX_SENDERS_PER_SUBNET) return false
    }
    this.#places.set(sender, { ...where, mixedAtMs: nowMs })
    return true
  }

  /** The address and subnet that a sender counts towards, or null if it is exempt. */
  #originOf(sender: PeerId): { readonly address: string; readonly subnet: string } | null {
    const { strict, observed, anyPublic } = this.#options
    const from = observed(sender)
    const range = from === null ? null : networkOf(from)
    if (range === null) return strict || anyPublic() ? UNSEEN : null
    return range.isPublic || strict ? range : null
  }
}
