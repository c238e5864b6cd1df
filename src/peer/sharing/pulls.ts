/**
 * The receiving side of shared experience. It requests a peer's next batches ("offers"), validates them, and passes them to the learner. A
 * response that violates the protocol is rejected as `bad_experience`, and one with impossible rewards as `implausible_experience`. Both
 * lower the sender's trust score, and a peer that is muted for a low score is not asked.
 *
 * `view()` lists the live peers, including this one. `trusted.may(id, 'give', kind)` asks whether that peer may send such data to this one.
 */

import { equals as equalBytes } from 'uint8arrays/equals'
import type { SharedExperience } from '../../ports/experience.ts'
import type { PeerId } from '../../ports/network.ts'
import { GrapevineError } from '../../util/errors.ts'
import {
  decodeExperienceResponse,
  type ExperienceResponse,
  encodeExperienceRequest,
  type OfferNumber,
  splitAnswers,
} from '../../wire/experience.ts'
import { MAX_EXPERIENCE_BYTES } from '../../wire/limits.ts'
import { EXPERIENCE_PROTOCOL } from '../../wire/protocol.ts'
import { isNewer } from '../membership/remote-peers.ts'
import type { SharingOptions } from './options.ts'

/** The number before any offer. `incarnation` rises at each restart of the sender, and `sequence` with each offer. */
const NONE: OfferNumber = { incarnation: 0, sequence: 0 }

/** Receives validated experience. If it returns a promise, the fetch waits for it. */
type Use = (experience: SharedExperience) => Promise<void> | void

export class Pulls {
  readonly counts = { experienceIn: 0, experienceRefused: 0, experienceUnanswered: 0 }
  readonly #options: SharingOptions
  readonly #most: number

  /** `most` is the largest number of offers in one response. */
  constructor(options: SharingOptions, most = 1) {
    this.#options = options
    this.#most = most
  }

  /** The other peers that are present, are trusted to send experience, and are not muted for sending invalid messages. */
  others(): PeerId[] {
    const { network, remotes, clock, view, trusted } = this.#options
    const nowMs = clock.now()
    return view().filter((id) => {
      const remote = remotes.get(id)
      return id !== network.id && trusted.may(id, 'give', 'experience') && !(remote !== undefined && remotes.isMuted(remote, nowMs))
    })
  }

  /** Fetches new experience from `peer` and passes it to `use`. Returns false if there was no usable response. */
  async from(peer: PeerId, timeoutMs: number, use: Use): Promise<boolean> {
    const { network, remotes, format, signal } = this.#options
    const request = { after: remotes.get(peer)?.experience ?? NONE }
    let bytes: Uint8Array
    try {
      const limits = { maxResponseBytes: MAX_EXPERIENCE_BYTES, timeoutMs, signal }
      bytes = await network.request(peer, EXPERIENCE_PROTOCOL, encodeExperienceRequest(request), limits)
    } catch (error) {
      // An oversized response counts like any other message that no honest peer would send.
      if (error instanceof GrapevineError && error.code === 'too_large') this.#refuse(peer, 'bad_experience')
      else this.counts.experienceUnanswered++
      return false
    }
    if (signal.aborted) return false
    let answers: ExperienceResponse[]
    try {
      answers = splitAnswers(bytes, this.#most).map((answer) => decodeExperienceResponse(answer, format))
    } catch {
      return this.#refuse(peer, 'bad_experience')
    }
    for (const answer of answers) if (!(await this.#check(peer, answer, use))) return false
    return true
  }

  /** Passes experience to the learner, and resolves once the learner has processed it between two updates. */
  async teach(peer: PeerId, experience: SharedExperience): Promise<void> {
    if (await this.#options.learner.takeExperience(peer, experience)) this.counts.experienceIn += experience.rewards.length
    else this.#refuse(peer, 'implausible_experience')
  }

  async #check(peer: PeerId, answer: ExperienceResponse, use: Use): Promise<boolean> {
    const { run, remotes, clock, admits } = this.#options
    const remote = remotes.hear(peer, clock.now())
    if (answer.kind !== 'experience') return answer.kind === 'nothing'
    if (!equalBytes(answer.runPrefix, run.prefix) || !isNewer(answer.number, remote.experience)) return this.#refuse(peer, 'bad_experience')
    remote.experience = answer.number
    // `admits` applies the quota of senders per IP address.
    if (!admits(peer)) return this.#refuse(peer, 'quota')
    await use(answer.experience)
    return true
  }

  #refuse(peer: PeerId, code: string): false {
    this.counts.experienceRefused++
    this.#options.refuse(peer, code)
    return false
  }
}
