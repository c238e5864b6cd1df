/**
 * Peers that nobody can dial, such as browser tabs, meet through one that both are connected to: it tells each who else has asked, and passes on one
 * message each way. From then on the two have a line of their own, which stays when the one between them is gone. Questions are text; their first line
 * says what is wanted, and each is answered at once:
 *
 *   who                       identities of others that have asked, one a line
 *   to PEER offer|answer      what follows is passed on to that peer
 *   from PEER offer|answer    the same as it arrives there
 *
 * A protocol of its own: released peers do not answer it.
 */
import { multiaddr } from '@multiformats/multiaddr'
import type { PeerId } from '../../ports/network.ts'
import type { Random } from '../../ports/random.ts'
import { peerIdBytes } from '../../util/addresses/peer-id.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { KeyedGcra } from '../../util/gcra.ts'
import type { Dials } from '../libp2p-internals.ts'
import { MAX_CONNECTIONS } from '../limits.ts'
import { Operation, slept } from '../operation.ts'
import { type RequestContext, request } from '../streams/requests.ts'
import { MAX_LINES, MAX_MEETING_BYTES, MEETING_LOOK_MS, MEETING_MS, MEETING_RATE, MEETING_WAIT_MS } from './limits.ts'

export const MEETING_PROTOCOL = '/grapevine/meeting/1'

/** What a peer's transport turns into a connection, once both sides know each other's words. */
export type Line = object

/** How a peer that cannot be dialled comes to lines. A promise rejects where no line can be made. */
export interface Lines {
  /** The words for the other side; `answered` takes what it says. */
  offer(): Promise<{ readonly words: string; readonly answered: (words: string) => Promise<Line> }>
  answer(words: string): Promise<{ readonly words: string; readonly line: Promise<Line> }>
}

export interface MeetingContext extends RequestContext {
  readonly random: Random
  readonly dials: Dials
}

export class Meetings {
  readonly #lines: Lines | null
  readonly #taken = new KeyedGcra(MEETING_RATE, MAX_CONNECTIONS)
  /** Who can be met, and when it asked last. */
  readonly #asked = new Map<PeerId, number>()
  /** Whose answer to our offer is awaited. */
  readonly #offered = new Map<PeerId, (words: string) => void>()

  /** `lines`: null where this peer can be dialled, and only helps others. */
  constructor(lines: Lines | null) {
    this.#lines = lines
  }

  /** Answers MEETING_PROTOCOL. Throws GrapevineErrors, which reset the stream. */
  async answer(context: MeetingContext, from: PeerId, body: Uint8Array): Promise<Uint8Array> {
    const now = context.clock.now()
    if (this.#taken.take(from, now) > 0) throw new GrapevineError('rate_limited', 'peer', `Peer ${from} asks for others too often.`)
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

  /** Looks for others that cannot be dialled either, and makes lines to some, until the network stops. */
  async run(context: MeetingContext): Promise<void> {
    const lines = this.#lines
    if (lines === null) return
    while (await slept(context.clock, MEETING_LOOK_MS, context.stopping)) {
      for (const { id } of context.admission.peers()) {
        if (context.node.getConnections().filter(({ remoteAddr }) => remoteAddr.toString().startsWith(LINE)).length >= MAX_LINES) break
        await this.#meet(context, lines, id).catch((error: unknown) => noLine(context, id, error))
      }
    }
  }

  /** One of those that `friend` knows. Of two that meet, the one whose identity comes first begins. */
  async #meet(context: MeetingContext, lines: Lines, friend: PeerId): Promise<void> {
    const known = new TextDecoder().decode(await ask(context, friend, 'who')).split('\n')
    const self = context.node.peerId.toString()
    const strangers = known.filter((id) => peerIdBytes(id) !== null && self < id && !context.admission.has(id))
    const peer = strangers[Math.floor(context.random.uniform() * strangers.length)]
    if (peer === undefined) return
    const { words, answered } = await lines.offer()
    const answer = Promise.withResolvers<string>()
    this.#offered.set(peer, answer.resolve)
    const operation = new Operation(context.clock, context.stopping)
    operation.deadline(MEETING_MS, () => new Error('no answer to an offer'))
    try {
      await ask(context, friend, `to ${peer} offer`, words)
      const line = await answered(await operation.race(answer.promise))
      await connect(context, peer, line, true)
    } finally {
      operation.end()
      this.#offered.delete(peer)
    }
  }

  /** Never rejects. */
  async #accept(context: MeetingContext, lines: Lines, friend: PeerId, peer: PeerId, offer: string): Promise<void> {
    try {
      const { words, line } = await lines.answer(offer)
      await ask(context, friend, `to ${peer} answer`, words)
      await connect(context, peer, await line, false)
    } catch (error) {
      noLine(context, peer, error)
    }
  }

  /** Who can be met by `from`, which from now on can be met itself. */
  #others({ admission }: MeetingContext, from: PeerId, now: number): readonly PeerId[] {
    for (const [peer, at] of this.#asked) if (now - at > MEETING_WAIT_MS || !admission.has(peer)) this.#asked.delete(peer)
    const others = [...this.#asked.keys()].filter((peer) => peer !== from)
    this.#asked.set(from, now)
    return others
  }
}

/** Where a line leads to, before the identity. */
const LINE = '/webrtc/p2p/'

function noLine({ log }: MeetingContext, peer: PeerId, error: unknown): void {
  log.debug('no connection was made', { peer, reason: messageOf(error) })
}

function ask(context: MeetingContext, peer: PeerId, question: string, words = ''): Promise<Uint8Array> {
  const body = new TextEncoder().encode(`${question}\n${words}`)
  return request(context, peer, MEETING_PROTOCOL, body, { maxResponseBytes: MAX_MEETING_BYTES, timeoutMs: MEETING_MS })
}

async function connect({ dials, clock, stopping }: MeetingContext, peer: PeerId, line: Line, initiator: boolean): Promise<void> {
  const operation = new Operation(clock, stopping)
  operation.deadline(MEETING_MS, () => new Error('took too long'))
  try {
    await operation.race(dials.dial(multiaddr(LINE + peer), { signal: operation.signal, line, initiator }))
  } finally {
    operation.end()
  }
}
