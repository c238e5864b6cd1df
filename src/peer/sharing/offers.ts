/**
 * The sending side of shared experience. It keeps the learner's latest batches ("offers") already encoded, so that a request costs only the
 * sending of its response.
 *
 * An offer is numbered by `incarnation`, which rises at each restart of this peer, and then by `sequence`.
 */
import type { SharedExperience } from '../../ports/experience.ts'
import type { PeerId } from '../../ports/network.ts'
import { within } from '../../util/deadline.ts'
import { GrapevineError } from '../../util/errors.ts'
import { KeyedGcra } from '../../util/gcra.ts'
import {
  decodeExperienceRequest,
  decodeExperienceResponse,
  type ExperienceRequest,
  encodeExperienceResponse,
  joinAnswers,
  mostTransitions,
  type OfferNumber,
} from '../../wire/experience.ts'
import { MAX_REQUEST_BYTES } from '../../wire/limits.ts'
import { EXPERIENCE_PROTOCOL } from '../../wire/protocol.ts'
import { MAX_REMOTE_PEERS } from '../membership/limits.ts'
import { isNewer } from '../membership/remote-peers.ts'
import type { SharingOptions } from './options.ts'

interface OfferLimits {
  /** The number of offers that are kept. */
  readonly kept: number
  /** The rate limit for one peer's requests. */
  readonly rate: { readonly perSecond: number; readonly burst: number }
  /** Milliseconds for which a request is held if there is no new offer. With 0, it is answered immediately. */
  readonly waitMs: number
}

interface Offer {
  readonly number: OfferNumber
  readonly bytes: Uint8Array
  /** The number of transitions, or of rollout steps. */
  readonly size: number
}

export class Offers {
  readonly counts = { experienceOut: 0, experienceWithheld: 0 }
  readonly #options: SharingOptions
  readonly #limits: OfferLimits
  /** A rate limiter, whose `take` returns 0 within the limit, and otherwise the milliseconds to wait. */
  readonly #asked: KeyedGcra
  /** The kept offers, newest last. */
  #offers: readonly Offer[] = []
  #sequence = 0
  /** Wakes the requests that wait for the next offer. */
  #next = Promise.withResolvers<void>()

  constructor(options: SharingOptions, limits: OfferLimits) {
    this.#options = options
    this.#limits = limits
    this.#asked = new KeyedGcra(limits.rate, MAX_REMOTE_PEERS)
  }

  serve(): void {
    const { network, signal } = this.#options
    signal.addEventListener('abort', () => this.#next.resolve(), { once: true })
    network.serve(EXPERIENCE_PROTOCOL, MAX_REQUEST_BYTES, async (peer, bytes) => this.#answer(peer, bytes))
  }

  /** Asks the learner for up to `count` offers, which others may pull from now on. */
  async make(count = 1): Promise<void> {
    const { learner, format } = this.#options
    const most = format.kind === 'transitions' ? mostTransitions(format) : 1
    const made = await Promise.all(Array.from({ length: count }, () => learner.offerExperience(most)))
    for (const experience of made) if (experience !== null) this.#keep(experience)
  }

  #keep(experience: SharedExperience): void {
    const { format, run, incarnation } = this.#options
    const number = { incarnation, sequence: this.#sequence + 1 }
    try {
      const bytes = encodeExperienceResponse({ kind: 'experience', runPrefix: run.prefix, number, experience }, format)
      // Validate the offer as a receiver would. Invalid values from an environment are withheld, because other peers would reject them.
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
    const { clock, format, signal, trusted } = this.#options
    const { waitMs } = this.#limits
    let request: ExperienceRequest
    try {
      request = decodeExperienceRequest(bytes)
    } catch (error) {
      const unknown = error instanceof GrapevineError && error.code === 'unknown_request'
      return encodeExperienceResponse({ kind: 'error', code: unknown ? 'unknown_request' : 'refused' }, format)
    }
    // Refuse a peer that may not receive this one's experience, or that asks too often.
    if (!trusted.may(peer, 'get', 'experience') || this.#asked.take(peer, clock.now()) > 0)
      return encodeExperienceResponse({ kind: 'error', code: 'refused' }, format)
    if (waitMs > 0 && !signal.aborted && this.#due(request).length === 0) await within(clock, waitMs, this.#next.promise)
    const due = this.#due(request)
    if (due.length === 0) return encodeExperienceResponse({ kind: 'nothing' }, format)
    const answer = joinAnswers(due.map((offer) => offer.bytes))
    for (const { size } of due.slice(0, answer.count)) this.counts.experienceOut += size
    return answer.bytes
  }

  /** The offers to send: those that are newer than the requester's last one (`after`). A new requester gets every offer that is kept. */
  #due({ after }: ExperienceRequest): readonly Offer[] {
    if (after.incarnation !== this.#options.incarnation) return this.#offers
    return this.#offers.filter(({ number }) => isNewer(number, after))
  }
}
