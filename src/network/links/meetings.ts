/**
 * WebRTC signalling for peers that cannot be dialled, such as browser tabs. Two such peers meet through a third that both are connected to.
 * The third peer lists the available peers, and relays one offer and one answer. The two then have a direct link (a `Line`), which survives
 * if the third peer leaves.
 *
 * Requests are text, and each is answered immediately. The first line is one of:
 *   who                       list the ids of other available peers, one per line
 *   to PEER offer|answer      relay the rest of the message to PEER
 *   from PEER offer|answer    a relayed message from PEER, as its recipient gets it
 */
import { multiaddr } from '@multiformats/multiaddr'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { peerIdBytes } from '../../util/addresses/peer-id.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { KeyedGcra } from '../../util/gcra.ts'
import type { Dials } from '../libp2p-internals.ts'
import { MAX_CONNECTIONS } from '../limits.ts'
import { inTime, Operation, slept } from '../operation.ts'
import { type RequestContext, request } from '../streams/requests.ts'
import { MAX_MEETING_BYTES, MAX_TAB_LINKS, MEETING_LOOK_MS, MEETING_MS, MEETING_RATE, MEETING_WAIT_MS } from './limits.ts'

export const MEETING_PROTOCOL = '/grapevine/meeting/1'

/** An opaque WebRTC link, which the transport turns into a connection once the offer and the answer have been exchanged. */
export type Line = object

/** Creates WebRTC links for a peer that cannot be dialled. `words` is a session description. The promises reject if no link can be made. */
export interface Lines {
  /** Creates an offer for the other side. Pass that side's answer to `answered`. */
  offer(): Promise<{ readonly words: string; readonly answered: (words: string) => Promise<Line> }>
  answer(words: string): Promise<{ readonly words: string; readonly line: Promise<Line> }>
}

export interface MeetingContext extends RequestContext {
  readonly random: Random
  readonly dials: Dials
}

export class Meetings {
  readonly #lines: Lines | null
  /** A rate limiter, whose `take` returns 0 within the limit, and otherwise the milliseconds to wait. */
  readonly #rateLimit = new KeyedGcra(MEETING_RATE, MAX_CONNECTIONS)
  /** The peers that are available for a link, each with the time of its last request. */
  readonly #available = new Map<PeerId, number>()
  /** The peers from which an answer to our offer is pending, each with the callback that receives it. */
  readonly #offered = new Map<PeerId, (words: string) => void>()

  /** `lines` is null for a peer that can be dialled. Such a peer only relays other peers' signalling. */
  constructor(lines: Lines | null) {
    this.#lines = lines
  }

  /** Answers MEETING_PROTOCOL. Throws GrapevineErrors, which reset the stream. */
  async answer(context: MeetingContext, from: PeerId, body: Uint8Array): Promise<Uint8Array> {
    const now = context.clock.now()
    if (this.#rateLimit.take(from, now) > 0) throw new GrapevineError('rate_limited', 'peer', `Peer ${from} asks for others too often.`)
    const text = new TextDecoder().decode(body)
    const end = text.indexOf('\n')
    const [what, peer = '', kind] = text.slice(0, end).split(' ')
    const words = text.slice(end + 1)
    if (what === 'who') return new TextEncoder().encode(this.#others(context, from, now).join('\n'))
    if (what === 'to' && this.#others(context, from, now).includes(peer)) await ask(context, peer, `from ${from} ${kind}`, words)
    else if (what === 'from' && kind === 'answer') this.#offered.get(peer)?.(words)
    else if (what === 'from' && this.#lines !== null && peerIdBytes(peer) !== null)
      void this.#accept(context, this.#lines, from, peer, words)
    else throw new GrapevineError('not_found', 'peer', 'Nobody of that name can be met here.', { peer: from })
    return new Uint8Array(0)
  }

  /** Periodically looks for other peers that cannot be dialled, and opens links to some of them, until the network stops. */
  async run(context: MeetingContext): Promise<void> {
    const lines = this.#lines
    if (lines === null) return
    while (await slept(context.clock, MEETING_LOOK_MS, context.stopping)) {
      for (const { id } of context.admission.peers()) {
        if (
          context.node.getConnections().filter(({ remoteAddr }) => remoteAddr.toString().startsWith(WEBRTC_PREFIX)).length >= MAX_TAB_LINKS
        )
          break
        await this.#meet(context, lines, id).catch((error: unknown) => logFailure(context, id, error))
      }
    }
  }

  /** Offers a link to a random peer among those that `broker` lists. Of any two peers, only the one with the lower id makes the offer. */
  async #meet(context: MeetingContext, lines: Lines, broker: PeerId): Promise<void> {
    const known = new TextDecoder().decode(await ask(context, broker, 'who')).split('\n')
    const self = context.node.peerId.toString()
    const unconnected = known.filter((id) => peerIdBytes(id) !== null && self < id && !context.admission.has(id))
    const peer = unconnected[Math.floor(context.random.uniform() * unconnected.length)]
    if (peer === undefined) return
    const { words, answered } = await lines.offer()
    const answer = Promise.withResolvers<string>()
    this.#offered.set(peer, answer.resolve)
    const operation = new Operation(context.clock, context.stopping)
    operation.deadline(MEETING_MS, () => new Error('no answer to an offer'))
    try {
      await ask(context, broker, `to ${peer} offer`, words)
      const line = await answered(await operation.race(answer.promise))
      await connect(context, peer, line, true)
    } finally {
      operation.end()
      this.#offered.delete(peer)
    }
  }

  /** Answers an offer from `peer` that `broker` relayed, and connects. Never rejects. */
  async #accept(context: MeetingContext, lines: Lines, broker: PeerId, peer: PeerId, offer: string): Promise<void> {
    try {
      const { words, line } = await lines.answer(offer)
      await ask(context, broker, `to ${peer} answer`, words)
      await connect(context, peer, await line, false)
    } catch (error) {
      logFailure(context, peer, error)
    }
  }

  /** Lists the peers that are available to `from`, and marks `from` as available too. */
  #others({ admission }: MeetingContext, from: PeerId, now: number): readonly PeerId[] {
    for (const [peer, at] of this.#available) if (now - at > MEETING_WAIT_MS || !admission.has(peer)) this.#available.delete(peer)
    const others = [...this.#available.keys()].filter((peer) => peer !== from)
    this.#available.set(from, now)
    return others
  }
}

/** The multiaddr prefix of a WebRTC link, to which the peer id is appended. */
const WEBRTC_PREFIX = '/webrtc/p2p/'

function logFailure({ log }: MeetingContext, peer: PeerId, error: unknown): void {
  log.debug('no connection was made', { peer, reason: messageOf(error) })
}

function ask(context: MeetingContext, peer: PeerId, question: string, words = ''): Promise<Uint8Array> {
  const body = new TextEncoder().encode(`${question}\n${words}`)
  return request(context, peer, MEETING_PROTOCOL, body, { maxResponseBytes: MAX_MEETING_BYTES, timeoutMs: MEETING_MS })
}

/** Turns a WebRTC link into a libp2p connection. The side that made the offer is the `initiator` of the handshake. */
async function connect({ dials, clock, stopping }: MeetingContext, peer: PeerId, line: Line, initiator: boolean): Promise<void> {
  await inTime(clock, MEETING_MS, [stopping], (signal) => dials.dial(multiaddr(WEBRTC_PREFIX + peer), { signal, line, initiator }))
}
