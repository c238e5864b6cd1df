/**
 * The source peer's side of /grapevine/state/2. It serves the manifest to any peer that asks, unless it holds private text, and a fixed ("frozen") copy of its weights,
 * in byte ranges, to each joiner. A copy is kept until its joiner finishes or disconnects, or for FROZEN_SNAPSHOT_MS after its last
 * request. At most MAX_DOWNLOADS_SERVED copies exist at once; further joiners get `busy`.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import { fromString as decodeText } from 'uint8arrays/from-string'
import { toString as encodeText } from 'uint8arrays/to-string'
import { privateOptions } from '../../envs/identity/privacy/arguments.ts'
import type { PeerId } from '../../ports/network.ts'
import { GrapevineError } from '../../util/errors.ts'
import { decodeCredential } from '../../wire/credential.ts'
import { MAX_REQUEST_BYTES } from '../../wire/limits.ts'
import { decodeManifest, type RunManifest } from '../../wire/manifest.ts'
import { STATE_PROTOCOL } from '../../wire/protocol.ts'
import { decodeStateRequest, encodeStateResponse, type Offer, type StateRequest, type StateResponse } from '../../wire/state.ts'
import type { PeerContext } from '../membership/context.ts'
import { FROZEN_SNAPSHOT_MS, MAX_DOWNLOADS_SERVED } from './limits.ts'
import { answerDownload, type Offered, offerOf, refusal } from './offered.ts'

interface StateServerOptions extends PeerContext {
  /** The run's secret, or null if this peer does not have it. */
  readonly secret?: Uint8Array | null | undefined
  /** Called when a joiner has completed its download. `offer` describes the copy that it got. */
  readonly onServed?: (peer: PeerId, offer: Offer) => void
}

/** A copy that one joiner is downloading. */
interface Frozen extends Offered {
  askedAtMs: number
}

function holdsPrivateText({ environment }: RunManifest): boolean {
  return environment !== undefined && Object.keys(privateOptions(environment)).length > 0
}

export class StateServer {
  readonly #options: StateServerOptions
  readonly #frozen = new Map<PeerId, Frozen>()
  /** Joiners whose copy is being made. */
  readonly #freezing = new Set<PeerId>()
  /** For each kind of request, the connected joiners that have already been sent other peers' addresses. */
  readonly #introduced = { manifest: new Set<PeerId>(), snapshot: new Set<PeerId>() }
  #isPrivate: boolean | undefined
  /** Downloads completed. */
  served = 0

  constructor(options: StateServerOptions) {
    this.#options = options
  }

  serve(): void {
    this.#options.network.serve(STATE_PROTOCOL, MAX_REQUEST_BYTES, async (peer, bytes) =>
      encodeStateResponse(await this.#answer(peer, bytes)),
    )
  }

  /** Discards the copy of a joiner that has disconnected. If it returns, it will ask for a newer one. */
  forget(peer: PeerId): void {
    this.#frozen.delete(peer)
    for (const told of Object.values(this.#introduced)) told.delete(peer)
  }

  async #answer(peer: PeerId, bytes: Uint8Array): Promise<StateResponse> {
    let request: StateRequest
    try {
      request = decodeStateRequest(bytes)
    } catch (error) {
      return refusal(error instanceof GrapevineError && error.code === 'unknown_request' ? 'unknown_request' : 'refused')
    }
    switch (request.kind) {
      case 'manifest':
        if (!this.#mayGetManifest(peer, request.credential)) return { kind: 'private', run: decodeText(this.#options.run.id, 'base16') }
        this.#noteJoiner(peer)
        // Send other peers' addresses now, because this peer may stop while the joiner builds its learner, before it asks for the weights.
        this.#introduce(peer, 'manifest')
        return this.#manifest(request.offset, request.length)
      case 'snapshot':
        return this.#freeze(peer)
      case 'range':
        this.#dropExpired()
        return answerDownload([...this.#frozen.values()], request, (frozen) => {
          frozen.askedAtMs = this.#options.clock.now()
        })
      case 'done':
        return this.#done(peer, request.body)
    }
  }

  #mayGetManifest(peer: PeerId, credential: Uint8Array | undefined): boolean {
    const { run, trusted, secret = null } = this.#options
    // The run's own `manifest` has its seals opened, so only the bytes show what a joiner would read.
    this.#isPrivate ??= holdsPrivateText(decodeManifest(run.manifestBytes))
    if (!this.#isPrivate || trusted.may(peer, 'get', 'private manifest')) return true
    return credential !== undefined && decodeCredential(credential, { run: run.id, sender: peer, secret }).proof === 'right'
  }

  #noteJoiner(peer: PeerId): void {
    const remote = this.#options.remotes.get(peer)
    if (remote !== undefined) remote.isJoining = true
  }

  /** Gives a joiner other peers' addresses, in case this peer stops a moment later. */
  #introduce(peer: PeerId, asked: 'manifest' | 'snapshot'): void {
    if (this.#introduced[asked].has(peer)) return
    this.#introduced[asked].add(peer)
    void this.#options.network.introduce?.(peer)
  }

  #manifest(offset: number, length: number): StateResponse {
    const { manifestBytes } = this.#options.run
    if (offset >= manifestBytes.length) return refusal('refused')
    return { kind: 'manifest', totalBytes: manifestBytes.length, bytes: manifestBytes.subarray(offset, offset + length) }
  }

  async #freeze(peer: PeerId): Promise<StateResponse> {
    const { snapshots, compute, clock, learned, log } = this.#options
    // Introduce again, because more peers may have joined since the manifest request.
    this.#introduce(peer, 'snapshot')
    this.#dropExpired()
    this.#frozen.delete(peer)
    if (this.#freezing.has(peer) || this.#frozen.size + this.#freezing.size >= MAX_DOWNLOADS_SERVED) return refusal('busy')
    this.#freezing.add(peer)
    try {
      const { offer, body } = await snapshots.lend(async (replica) =>
        offerOf(await compute.freeze(replica), { version: replica.version, steps: replica.steps, learnedSteps: learned.steps }),
      )
      this.#frozen.set(peer, { offer, body, askedAtMs: clock.now() })
      log.debug('offered a snapshot', { peer, version: offer.version, digest: encodeText(offer.parameterDigest, 'base16') })
      return { kind: 'offer', offer }
    } finally {
      this.#freezing.delete(peer)
    }
  }

  #done(peer: PeerId, body: Uint8Array): StateResponse {
    const frozen = this.#frozen.get(peer)
    if (frozen === undefined || !equalBytes(frozen.offer.body, body)) return refusal('gone')
    this.#frozen.delete(peer)
    this.served++
    this.#options.onServed?.(peer, frozen.offer)
    this.#tellServed(peer, frozen.offer)
    return { kind: 'done' }
  }

  /** Emits the `served` event. An observer downloads the weights repeatedly, so only its first download is reported. */
  #tellServed(peer: PeerId, { version, parameterDigest }: Offer): void {
    const { remotes, emit } = this.#options
    const remote = remotes.get(peer)
    const again = remote?.served === true && remote.heartbeat?.observing === true
    if (remote !== undefined) remote.served = true
    if (!again) emit({ event: 'served', peer, version, digest: encodeText(parameterDigest, 'base16') })
  }

  #dropExpired(): void {
    const nowMs = this.#options.clock.now()
    for (const [peer, frozen] of this.#frozen) if (nowMs - frozen.askedAtMs > FROZEN_SNAPSHOT_MS) this.#frozen.delete(peer)
  }
}
