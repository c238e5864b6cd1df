/**
 * /grapevine/search/2, which transfers the candidates of a hyperparameter search (`members` in the code) between trusted peers. It also
 * tells a joiner its position in the order of joining, which determines the joiner's first learning rates. A candidate is serialised before
 * its score is published, so no request waits for the learner.
 *
 * In `trusted.may`, 'give' asks whether the other peer may send to this one, and 'get' whether it may receive from this one.
 */
import type { PeerId } from '../../ports/network.ts'
import type { CandidateState } from '../../ports/search.ts'
import { MAX_REQUEST_BYTES } from '../../wire/limits.ts'
import { normaliserBytes } from '../../wire/normaliser.ts'
import { decodeCandidate, encodeCandidate, MEMBER, PLACE, SEARCH_PROTOCOL } from '../../wire/search/messages.ts'
import { decodeStateRequest, encodeStateResponse, type StateResponse } from '../../wire/state.ts'
import { maxBodyBytes, notTrusted } from '../joining/adopt.ts'
import { askForOffer, downloadBody } from '../joining/download.ts'
import { answerDownload, type Offered, offered, refusal } from '../joining/offered.ts'
import type { PeerContext } from '../membership/context.ts'
import { reachPeer } from '../membership/reach-peer.ts'
import { LAST_PLACE, PLACE_TIMEOUT_MS } from './limits.ts'

export class CandidateServer {
  readonly #context: PeerContext
  /** For each candidate: its latest serialised state, and the previous one for downloads still in progress. */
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

  /**
   * Asks `source` for this peer's position in the order of joining, and returns null if it gives none. Peers that join through this one get
   * later positions.
   */
  async takePlace(source: PeerId): Promise<number | null> {
    const { network, signal } = this.#context
    const limits = { maxResponseBytes: 1, timeoutMs: PLACE_TIMEOUT_MS, signal }
    const [place = null] = await network.request(source, SEARCH_PROTOCOL, Uint8Array.of(PLACE), limits).catch(() => [])
    if (place !== null) this.#nextPlace = place + 1
    return place
  }

  /**
   * Assigns positions in the order of the requests. Counting the present peers instead would skip the first positions if several joined at
   * once.
   */
  #givePlace(): number {
    return Math.min(this.#nextPlace++, LAST_PLACE)
  }

  /** Serialises a candidate for download. A null `state` means that the candidate no longer exists. */
  async hold(member: number, state: CandidateState | null): Promise<void> {
    if (state === null) return void this.#held.delete(member)
    const latest = await offered(this.#context.compute, encodeCandidate(state), { ...state, version: 0 })
    this.#held.set(member, [latest, ...(this.#held.get(member) ?? []).slice(0, 1)])
  }

  /** Throws on a malformed request, which resets its stream. */
  #answer(bytes: Uint8Array): StateResponse {
    if (bytes[0] !== MEMBER) return answerDownload([...this.#held.values()].flat(), decodeStateRequest(bytes))
    const [latest] = this.#held.get(bytes[1]!) ?? []
    return latest === undefined ? refusal('gone') : { kind: 'offer', offer: latest.offer }
  }
}

/**
 * Downloads candidate number `member` from `peer`. Fails within a deadline, with the error codes of joining/download.ts and
 * `decodeCandidate`.
 */
export async function downloadCandidate(context: PeerContext, peer: PeerId, member: number): Promise<CandidateState> {
  const { network, clock, remotes, trusted, run, signal } = context
  if (!network.peers().some(({ id }) => id === peer)) await reachPeer(context, remotes.get(peer)?.heartbeat?.addresses ?? [])
  // Trust is checked after connecting, because it may be limited to peers on this machine, and only a connection shows where the peer is.
  if (!trusted.may(peer, 'give', 'member')) throw notTrusted(peer)
  const over = { network, clock, protocol: SEARCH_PROTOCOL }
  // A snapshot has up to two parameter vectors (parameters and target). A candidate adds two optimiser moments of the same size, hence the
  // factor 2.
  const maxBytes = 2 * maxBodyBytes(run) + normaliserBytes(run.normaliserSizes)
  const offer = await askForOffer(over, peer, Uint8Array.of(MEMBER, member), maxBytes, signal)
  return decodeCandidate(await downloadBody(over, peer, offer, signal), run.parameterCount)
}
