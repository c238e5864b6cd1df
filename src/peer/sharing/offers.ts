/** The giving side of a lane: keeps the learner's last offers, encoded beforehand, so that a request costs its answer and nothing else. */
import type { PeerId } from '../../ports/network.ts'
import { within } from '../../util/deadline.ts'
import { GrapevineError } from '../../util/errors.ts'
import { KeyedGcra } from '../../util/gcra.ts'
import {
  decodeExperienceRequest,
  decodeExperienceResponse,
  encodeExperienceResponse,
  mostTransitions,
  type OfferNumber,
} from '../../wire/experience.ts'
import { MAX_REQUEST_BYTES } from '../../wire/limits.ts'
import { isNewer } from '../members/authors.ts'
import { MAX_AUTHORS } from '../members/limits.ts'
import { type LaneOptions, protocolOf } from './lane.ts'

interface OfferLimits {
  /** Offers that are kept. */
  readonly kept: number
  /** Requests that one peer may make. */
  readonly rate: { readonly perSecond: number; readonly burst: number }
  /** Milliseconds that a request waits for the next offer where there is no new one; 0: it is answered at once. */
  readonly waitMs: number
  /** Whether this peer gets any. */
  readonly isFor: (peer: PeerId) => boolean
}

interface Offer {
  readonly number: OfferNumber
  readonly bytes: Uint8Array
  /** Transitions, or steps of a rollout. */
  readonly size: number
}

export class Offers {
  readonly counts = { experienceOut: 0, experienceWithheld: 0 }
  readonly #options: LaneOptions
  readonly #limits: OfferLimits
  readonly #asked: KeyedGcra
  /** The newest last. */
  #offers: readonly Offer[] = []
  #sequence = 0
  /** Wakes the requests that wait for the next offer. */
  #next = Promise.withResolvers<void>()

  constructor(options: LaneOptions, limits: OfferLimits) {
    this.#options = options
    this.#limits = limits
    this.#asked = new KeyedGcra(limits.rate, MAX_AUTHORS)
  }

  serve(): void {
    const { network, format } = this.#options
    network.serve(protocolOf(format), MAX_REQUEST_BYTES, async (peer, bytes) => this.#answer(peer, bytes))
  }

  /** Asks the learner for what others may pull from now on. */
  async make(): Promise<void> {
    const { learner, format, run, incarnation } = this.#options
    const experience = await learner.offerExperience(format.kind === 'transitions' ? mostTransitions(format) : 1)
    if (experience === null) return
    const number = { incarnation, sequence: this.#sequence + 1 }
    try {
      const bytes = encodeExperienceResponse({ kind: 'experience', runPrefix: run.prefix, number, experience }, format)
      // What others would refuse, because an environment gave it, is not shown to them.
      decodeExperienceResponse(bytes, format)
      this.#sequence++
      this.#offers = [...this.#offers, { number, bytes, size: experience.rewards.length }].slice(-this.#limits.kept)
      this.#next.resolve()
      this.#next = Promise.withResolvers()
    } catch {
      this.counts.experienceWithheld++
    }
  }

  async #answer(peer: PeerId, bytes: Uint8Array): Promise<Uint8Array> {
    const { clock, format } = this.#options
    const { waitMs, isFor } = this.#limits
    let after: OfferNumber
    try {
      after = decodeExperienceRequest(bytes).after
    } catch (error) {
      const unknown = error instanceof GrapevineError && error.code === 'unknown_request'
      return encodeExperienceResponse({ kind: 'error', code: unknown ? 'unknown_request' : 'refused' }, format)
    }
    if (!isFor(peer) || this.#asked.take(peer, clock.now()) > 0) return encodeExperienceResponse({ kind: 'error', code: 'refused' }, format)
    if (waitMs > 0 && this.#after(after) === undefined) await within(clock, waitMs, this.#next.promise)
    const offer = this.#after(after)
    if (offer === undefined) return encodeExperienceResponse({ kind: 'nothing' }, format)
    this.counts.experienceOut += offer.size
    return offer.bytes
  }

  /** The oldest offer that is newer; a peer that had none before begins with the newest. */
  #after(number: OfferNumber): Offer | undefined {
    return number.incarnation === this.#options.incarnation
      ? this.#offers.find((offer) => isNewer(offer.number, number))
      : this.#offers.at(-1)
  }
}
