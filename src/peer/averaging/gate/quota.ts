/**
 * What bounds the work that others can make us do with their parameters: how many bytes a second are read, and how many peers of one address are
 * mixed.
 */
import type { Network, PeerId } from '../../../ports/network.ts'
import { networkOf } from '../../../util/addresses/address-range.ts'
import { Gcra, KeyedGcra } from '../../../util/gcra.ts'
import { MAX_AUTHORS } from '../../membership/limits.ts'
import {
  FLOOD_BYTE_RATE,
  FRAME_BYTE_RATE,
  MAX_AUTHORS_PER_ADDRESS,
  MAX_AUTHORS_PER_SUBNET,
  MIN_FRAME_COST_BYTES,
  QUOTA_MEMORY_MS,
  TOTAL_FRAME_BYTE_RATE,
} from './limits.ts'

/** Bytes per second of one author and of all. */
export class FrameRates {
  readonly #perAuthor = new KeyedGcra(FRAME_BYTE_RATE, MAX_AUTHORS)
  readonly #floods = new KeyedGcra(FLOOD_BYTE_RATE, MAX_AUTHORS)
  readonly #total = new Gcra(TOTAL_FRAME_BYTE_RATE)

  /** How the network is to treat a frame that is too much; null: it is not, and counts. */
  over(author: PeerId, bytes: number, nowMs: number): 'ignore' | 'excess' | null {
    const cost = Math.max(bytes, MIN_FRAME_COST_BYTES)
    if (this.#floods.take(author, nowMs, cost) > 0) return 'excess'
    return this.#perAuthor.take(author, nowMs, cost) > 0 || this.#total.take(nowMs, cost) > 0 ? 'ignore' : null
  }
}

interface QuotaOptions {
  readonly strict: boolean
  /** Where an author's connection comes from (multiaddr); null when it has none. */
  readonly observed: (author: PeerId) => string | null
  /** Does any connection come from a public address? */
  readonly anyPublic: () => boolean
}

const UNSEEN = { address: 'unseen', subnet: 'unseen' }

interface Origin {
  readonly address: string
  readonly subnet: string
  mixedAtMs: number
}

/**
 * How many peers of one address may take part in our averages. Identities cost nothing, public addresses do: so of one public IPv4 address (of
 * one /64 of IPv6) MAX_AUTHORS_PER_ADDRESS authors are mixed, and MAX_AUTHORS_PER_SUBNET of one /24 (/48), first come, first served; a place
 * is free again when its author was not mixed for QUOTA_MEMORY_MS. Private and loopback addresses, which cost nothing either but whose owner
 * is nearby, are exempt unless `strict`. Authors without a connection to us share the places of one address wherever we have public neighbours.
 */
export class MixQuota {
  readonly #options: QuotaOptions
  /** Authors that hold a place, with where it is. */
  readonly #places = new Map<PeerId, Origin>()

  constructor(options: QuotaOptions) {
    this.#options = options
  }

  /** By where the connections of `network` come from. */
  static over(network: Network, strict: boolean): MixQuota {
    const observed = (author: PeerId) => network.peers().find(({ id }) => id === author)?.observed ?? null
    const anyPublic = () => network.peers().some((peer) => peer.observed !== undefined && networkOf(peer.observed)?.isPublic === true)
    return new MixQuota({ strict, observed, anyPublic })
  }

  /** May what this author sent be mixed? If so it holds its place from now on. */
  admit(author: PeerId, nowMs: number): boolean {
    for (const [holder, { mixedAtMs }] of this.#places) if (nowMs - mixedAtMs > QUOTA_MEMORY_MS) this.#places.delete(holder)
    const where = this.#originOf(author)
    if (where === null) {
      this.#places.delete(author)
      return true
    }
    const held = this.#places.get(author)
    if (held === undefined || held.address !== where.address) {
      const others = [...this.#places].flatMap(([holder, place]) => (holder === author ? [] : [place]))
      if (others.filter(({ address }) => address === where.address).length >= MAX_AUTHORS_PER_ADDRESS) return false
      if (others.filter(({ subnet }) => subnet === where.subnet).length >= MAX_AUTHORS_PER_SUBNET) return false
    }
    this.#places.set(author, { ...where, mixedAtMs: nowMs })
    return true
  }

  /** Null: exempt. */
  #originOf(author: PeerId): { readonly address: string; readonly subnet: string } | null {
    const { strict, observed, anyPublic } = this.#options
    const from = observed(author)
    const range = from === null ? null : networkOf(from)
    if (range === null) return strict || anyPublic() ? UNSEEN : null
    return range.isPublic || strict ? range : null
  }
}
