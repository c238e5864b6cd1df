/**
 * Introduces neighbours to each other. This peer sends a neighbour the addresses of other peers. If the neighbour has few connections, it
 * dials some of them. It then replies with its number of connections to peers other than this one. That lets this peer disconnect without
 * isolating the neighbour, and lets a newcomer whose first contact has no free connection slots find other peers.
 */
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { isRelayed, peerOf, readAddress } from '../../util/addresses/address.ts'
import { byReach } from '../../util/addresses/address-reach.ts'
import { GrapevineError } from '../../util/errors.ts'
import { KeyedGcra } from '../../util/gcra.ts'
import { firstThatWorks } from '../../util/staggered.ts'
import { MAX_ADDRESS_CHARACTERS } from '../../wire/limits.ts'
import { HEAD_START_MS, MAX_CONNECTIONS } from '../limits.ts'
import { Operation } from '../operation.ts'
import { type RequestContext, request } from '../streams/requests.ts'
import { ENOUGH_CONNECTIONS, INTRODUCED_ADDRESSES, INTRODUCTION_MS, INTRODUCTION_RATE, MAX_INTRODUCED } from './limits.ts'

/**
 * The request has one address per line, each with its peer id. The response is one byte: the responder's number of other connected peers.
 */
export const INTRODUCTION_PROTOCOL = '/grapevine/introduction/1'

/** The largest introduction request, in bytes. */
export const MAX_INTRODUCTION_BYTES = MAX_INTRODUCED * INTRODUCED_ADDRESSES * (MAX_ADDRESS_CHARACTERS + 1)

export interface IntroductionContext extends RequestContext {
  readonly random: Random
  readonly dial: (address: string, signal: AbortSignal) => Promise<PeerId>
}

export class Introductions {
  /** A rate limiter, whose `take` returns 0 within the limit, and otherwise the milliseconds to wait. */
  readonly #rateLimit = new KeyedGcra(INTRODUCTION_RATE, MAX_CONNECTIONS)

  /** Sends other peers' addresses to `peer`, and returns its number of other connections afterwards. Throws if `peer` is unreachable. */
  async introduce(context: IntroductionContext, peer: PeerId): Promise<number> {
    const others = directPeers(context, peer)
    const offered: string[] = []
    for (let left = Math.min(MAX_INTRODUCED, others.length); left > 0; left--) {
      const [other] = others.splice(Math.floor(context.random.uniform() * others.length), 1)
      const addresses = other!.addresses.filter((address) => !isRelayed(address) && !('fault' in readAddress(address, 'dial')))
      offered.push(...byReach(addresses).slice(0, INTRODUCED_ADDRESSES))
    }
    const options = { maxResponseBytes: 1, timeoutMs: 2 * INTRODUCTION_MS }
    const [count] = await request(context, peer, INTRODUCTION_PROTOCOL, new TextEncoder().encode(offered.join('\n')), options)
    return count ?? 0
  }

  /** Answers INTRODUCTION_PROTOCOL. */
  async answer(context: IntroductionContext, from: PeerId, body: Uint8Array): Promise<Uint8Array> {
    if (this.#rateLimit.take(from, context.clock.now()) > 0)
      throw new GrapevineError('rate_limited', 'peer', `Peer ${from} introduces too often.`)
    const known = new Set([from, context.node.peerId.toString(), ...directPeers(context, from).map(({ id }) => id)])
    // The 2 accounts for this peer and the requester, which are both in `known`.
    const missing = Math.max(0, ENOUGH_CONNECTIONS + 2 - known.size)
    const addressesByPeer = Map.groupBy(new TextDecoder().decode(body).split('\n'), peerOf)
    const wanted = [...addressesByPeer].filter(([id]) => id !== null && !known.has(id)).slice(0, missing)
    const operation = new Operation(context.clock, context.stopping)
    operation.deadline(INTRODUCTION_MS, () => new Error('took too long'))
    const { clock, dial } = context
    const meet = ([, addresses]: (typeof wanted)[number]) =>
      firstThatWorks(addresses, { clock, attempt: dial, headStartMs: HEAD_START_MS, signal: operation.signal })
    await Promise.allSettled(wanted.map(meet))
    operation.end()
    return Uint8Array.of(Math.min(255, directPeers(context, from).length))
  }
}

function directPeers({ admission }: RequestContext, except: PeerId) {
  return admission.directPeers().filter(({ id }) => id !== except)
}
