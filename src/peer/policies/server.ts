/**
 * Serves this peer's policies to trusted peers (protocol.ts). It holds one copy of each, which all concurrent downloads share.
 *
 * In `trusted.may`, 'give' asks whether the other peer may send to this one, and 'get' whether it may receive from this one.
 */

import type { PeerId } from '../../ports/network.ts'
import { type Checkpoint, checkpointFile } from '../../store/checkpoint-file.ts'
import { actingState } from '../../store/swarm-policies.ts'
import { joined } from '../../util/bytes.ts'
import { decodeCredential } from '../../wire/credential.ts'
import { MAX_CREDENTIAL_BYTES } from '../../wire/limits.ts'
import { decodeStateRequest, encodeStateResponse, type StateResponse } from '../../wire/state.ts'
import { answerDownload, type Offered, offered, refusal } from '../joining/offered.ts'
import type { TrustedPeers } from '../membership/trusted.ts'
import type { PeerPorts } from '../run/run.ts'
import { OFFER_KEPT_MS } from './limits.ts'
import { BEST, LEAVING, POLICY_PROTOCOL, RIVAL } from './protocol.ts'

export interface PolicyServerOptions {
  readonly ports: Pick<PeerPorts, 'network' | 'clock' | 'workers'>
  /** Run id, hex. */
  readonly run: string
  /** The run's secret, with which a requester can prove that it was invited. Null if this peer does not have it. */
  readonly secret: Uint8Array | null
  readonly trusted: TrustedPeers
  /** Returns the policy to serve for a BEST request and, if there is one, an earlier policy that may be better, for a RIVAL request. */
  readonly best: () => Promise<readonly Checkpoint[]>
  /** Fetches the policy of a peer that is leaving, and settles when that has succeeded or failed. */
  readonly onLeaving: (peer: PeerId) => Promise<unknown>
}

const REFUSED = refusal('refused')

export class PolicyServer {
  readonly #options: PolicyServerOptions
  /** The encoded policies, in the order of `best`. They are reused until `#keptUntilMs`. */
  #held: Promise<Offered[]> | null = null
  #keptUntilMs = 0

  constructor(options: PolicyServerOptions) {
    this.#options = options
  }

  serve(): void {
    this.#options.ports.network.serve(POLICY_PROTOCOL, 1 + MAX_CREDENTIAL_BYTES, async (peer, bytes) =>
      encodeStateResponse(await this.#answer(peer, bytes)),
    )
  }

  /** Discards the held copy, even during a download, so that the next offer is up to date. */
  expire(): void {
    this.#held = null
  }

  /** Throws on a malformed request, which resets its stream. */
  async #answer(peer: PeerId, bytes: Uint8Array): Promise<StateResponse> {
    const { trusted, onLeaving } = this.#options
    if (bytes[0] === BEST || bytes[0] === RIVAL)
      return trusted.may(peer, 'get', 'policy') || this.#proves(peer, bytes.subarray(1)) ? this.#offer(bytes[0] === BEST ? 0 : 1) : REFUSED
    if (bytes[0] === LEAVING) return trusted.may(peer, 'give', 'policy') ? onLeaving(peer).then(() => ({ kind: 'done' })) : REFUSED
    const request = decodeStateRequest(bytes)
    const held = request.kind === 'range' ? await this.#held : null
    return answerDownload(held ?? [], request, () => this.#keep())
  }

  /** Whether `credential` proves that `sender` has the run's secret. */
  #proves(sender: PeerId, credential: Uint8Array): boolean {
    const { run, secret } = this.#options
    return credential.length > 0 && decodeCredential(credential, { run, sender, secret }).proof === 'right'
  }

  async #offer(index: number): Promise<StateResponse> {
    if (this.#held === null || this.#options.ports.clock.now() >= this.#keptUntilMs) {
      this.#keptUntilMs = Number.POSITIVE_INFINITY
      this.#held = this.#options
        .best()
        .then((all) => Promise.all(all.map((one) => this.#encodeForDownload(one))))
        .finally(() => this.#keep())
    }
    const held = (await this.#held)[index]
    return held === undefined ? REFUSED : { kind: 'offer', offer: held.offer }
  }

  #keep(): void {
    this.#keptUntilMs = this.#options.ports.clock.now() + OFFER_KEPT_MS
  }

  /** Encodes the parts of `best` that are needed to act as a safetensors file, with the offer (size and digests) for its download. */
  async #encodeForDownload(best: Checkpoint): Promise<Offered> {
    const { compute } = this.#options.ports.workers
    // Copied first, because `sealTensors` may transfer the arrays to another thread.
    const parameters = (best.state.parameters as Float32Array).slice()
    const body = joined(await compute.sealTensors(checkpointFile({ ...best, state: actingState(best.state) })))
    return offered(compute, body, { ...best.facts, parameters })
  }
}
