/** /grapevine/search/1: members between trusted peers, and the places of joiners. A member is laid out before its score is claimed, so no request waits for the learner. */
import type { PeerId } from '../../ports/network.ts'
import type { MemberState } from '../../ports/search.ts'
import { MAX_REQUEST_BYTES } from '../../wire/limits.ts'
import { normaliserBytes } from '../../wire/normaliser.ts'
import { decodeMember, encodeMember, MEMBER, PLACE, SEARCH_PROTOCOL } from '../../wire/search/messages.ts'
import { decodeStateRequest, encodeStateResponse, type StateResponse } from '../../wire/state.ts'
import { maxBodyBytes, notTrusted } from '../joining/adopt.ts'
import { askForOffer, downloadBody } from '../joining/download.ts'
import { answerDownload, type Offered, offered, refusal } from '../joining/offered.ts'
import type { PeerContext } from '../membership/context.ts'
import { reachPeer } from '../membership/reach-peer.ts'
import { LAST_PLACE, PLACE_TIMEOUT_MS } from './limits.ts'

export class MemberServer {
  readonly #context: PeerContext
  /** By member: the latest, and the one before for a download that is under way. */
  readonly #held = new Map<number, readonly Offered[]>()
  #nextPlace = 0

  constructor(context: PeerContext) {
    this.#context = context
  }

  serve(): void {
    const { network, trusted } = this.#context
    network.serve(SEARCH_PROTOCOL, MAX_REQUEST_BYTES, async (peer, bytes) => {
      if (!trusted.may(peer, 'get', 'member')) return encodeStateResponse(refusal('refused'))
      return bytes[0] === PLACE ? Uint8Array.of(this.#givePlace()) : encodeStateResponse(this.#answer(bytes))
    })
  }

  /** Null: `source` gives none. Those that join through this peer come after it. */
  async takePlace(source: PeerId): Promise<number | null> {
    const { network, signal } = this.#context
    const limits = { maxResponseBytes: 1, timeoutMs: PLACE_TIMEOUT_MS, signal }
    const [place = null] = await network.request(source, SEARCH_PROTOCOL, Uint8Array.of(PLACE), limits).catch(() => [])
    if (place !== null) this.#nextPlace = place + 1
    return place
  }

  /** In the order of the requests. Counting the peers that are there would skip the first places where several join at once. */
  #givePlace(): number {
    return Math.min(this.#nextPlace++, LAST_PLACE)
  }

  /** Null: there is no such member any more. */
  async hold(member: number, state: MemberState | null): Promise<void> {
    if (state === null) return void this.#held.delete(member)
    const latest = await offered(this.#context.compute, encodeMember(state), { ...state, version: 0 })
    this.#held.set(member, [latest, ...(this.#held.get(member) ?? []).slice(0, 1)])
  }

  /** A request that cannot be read throws, which resets its stream. */
  #answer(bytes: Uint8Array): StateResponse {
    if (bytes[0] !== MEMBER) return answerDownload([...this.#held.values()].flat(), decodeStateRequest(bytes))
    const [latest] = this.#held.get(bytes[1]!) ?? []
    return latest === undefined ? refusal('gone') : { kind: 'offer', offer: latest.offer }
  }
}

/** Fails within a deadline, with the codes of download.ts and of `decodeMember`. */
export async function downloadMember(context: PeerContext, peer: PeerId, member: number): Promise<MemberState> {
  const { network, clock, authors, trusted, run, signal } = context
  if (!network.peers().some(({ id }) => id === peer)) await reachPeer(context, authors.get(peer)?.beacon?.addresses ?? [])
  // Only a connection shows whether it is on this machine.
  if (!trusted.may(peer, 'give', 'member')) throw notTrusted(peer)
  const over = { network, clock, protocol: SEARCH_PROTOCOL }
  // Two moments are as large as parameters and target.
  const maxBytes = 2 * maxBodyBytes(run) + normaliserBytes(run.normaliserSizes)
  const offer = await askForOffer(over, peer, Uint8Array.of(MEMBER, member), maxBytes, signal)
  return decodeMember(await downloadBody(over, peer, offer, signal), run.parameterCount)
}
