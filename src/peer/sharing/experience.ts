/**
 * The experience lane of one peer: offers what its learner found most worth showing, and pulls what other peers offer, a few peers at a time, every
 * so many updates. What is asked for is the last offer, made beforehand, so that a question costs its answer and nothing else. An answer that breaks the protocol is
 * refused with `bad_experience`, one of impossible rewards with `implausible_experience`; both cost trust, and a muted peer is not asked.
 * Learning never waits: offers and what is taken pass the learner between two updates.
 *
 * Where peers collect rollouts together, every part reaches every peer as soon as it is made: a question for the next one waits until there is one.
 */
import { isCollectedTogether } from '../../learn/sharing/sharing.ts'
import type { ExperienceFormat, SharedExperience } from '../../ports/learner.ts'
import type { PeerId } from '../../ports/network.ts'
import { equalBytes } from '../../util/bytes.ts'
import { within } from '../../util/deadline.ts'
import { GrapevineError } from '../../util/errors.ts'
import { KeyedGcra } from '../../util/gcra.ts'
import {
  decodeExperienceRequest,
  decodeExperienceResponse,
  type ExperienceRefusal,
  type ExperienceResponse,
  encodeExperienceRequest,
  encodeExperienceResponse,
  mostTransitions,
  type OfferNumber,
} from '../../wire/experience.ts'
import { MAX_EXPERIENCE_BYTES, MAX_REQUEST_BYTES } from '../../wire/limits.ts'
import { EXPERIENCE_PROTOCOL, MASKED_EXPERIENCE_PROTOCOL } from '../../wire/protocol.ts'
import { HOLDING_PERIOD_MS } from '../averaging/limits.ts'
import { isNewer } from '../members/authors.ts'
import type { PeerContext } from '../members/context.ts'
import { MAX_AUTHORS, REQUEST_TIMEOUT_MS } from '../members/limits.ts'
import { Following } from './following.ts'
import {
  COLLECTORS_PERIOD_MS,
  EXPERIENCE_PACE,
  EXPERIENCE_PERIOD_UPDATES,
  EXPERIENCE_PULLS,
  EXPERIENCE_REQUEST_RATE,
  KEPT_PARTS,
  MAX_PARTS_UNSEEN,
  PART_PACE_MS,
  PART_REQUEST_RATE,
  PART_WAIT_MS,
} from './limits.ts'

interface ExperienceLaneOptions extends PeerContext {
  readonly format: ExperienceFormat
  /** The least time between two averaging rounds, in milliseconds; pulls come EXPERIENCE_PACE times as seldom. */
  readonly minPeriodMs: number
  /** All peers that are there, this one included. */
  readonly view: () => readonly PeerId[]
  /** May what this author sent be used? */
  readonly admits: (author: PeerId) => boolean
}

const NONE: OfferNumber = { incarnation: 0, sequence: 0 }

interface Offer {
  readonly number: OfferNumber
  readonly bytes: Uint8Array
  readonly size: number
}

export class ExperienceLane {
  readonly #options: ExperienceLaneOptions
  readonly #protocol: string
  /** Whether peers collect rollouts together. */
  readonly #together: boolean
  readonly #following: Following | null
  readonly #asked: KeyedGcra
  readonly #counts = { experienceIn: 0, experienceOut: 0, experienceRefused: 0, experienceUnanswered: 0, experienceWithheld: 0 }
  /** What others may ask for, the newest last: one, or as many parts as are kept. */
  #offers: readonly Offer[] = []
  #sequence = 0
  /** Wakes who waits for the next offer. */
  #next = Promise.withResolvers<void>()
  /** Parts on their way to the learner. */
  #unseen = 0
  /** Updates made when experience was last exchanged. */
  #at = 0

  constructor(options: ExperienceLaneOptions) {
    this.#options = options
    const { format } = options
    this.#together = isCollectedTogether(format)
    this.#following = this.#together
      ? new Following({
          ...options,
          others: () => this.#others(),
          pull: async (peer, timeoutMs) => this.#unseen < MAX_PARTS_UNSEEN && this.#pullFrom(peer, timeoutMs),
          steps: () => ({ taken: this.#counts.experienceIn - this.#droppedSteps(), given: this.#counts.experienceOut }),
        })
      : null
    this.#asked = new KeyedGcra(this.#together ? PART_REQUEST_RATE : EXPERIENCE_REQUEST_RATE, MAX_AUTHORS)
    this.#protocol = format.masked === true ? MASKED_EXPERIENCE_PROTOCOL : EXPERIENCE_PROTOCOL
  }

  serve(): void {
    this.#options.network.serve(this.#protocol, MAX_REQUEST_BYTES, async (peer, bytes) => this.#answer(peer, bytes))
  }

  /** Transitions, or steps of rollouts: taken from others, given to them; answers refused, questions without an answer, own offers that others would refuse. */
  counters(): Readonly<Record<string, number>> {
    return { ...this.#counts }
  }

  /** Exchanges at its own pace until the signal aborts. */
  async run(): Promise<void> {
    const { learner, clock, minPeriodMs, signal } = this.#options
    if (this.#following !== null) {
      await Promise.all([this.#passOn(), this.#following.run()])
      return
    }
    while (!signal.aborted) {
      const startedAtMs = clock.now()
      const progress = await learner.reach(this.#at + this.period, signal)
      const paceMs = EXPERIENCE_PACE * minPeriodMs
      await clock.sleep(Math.max(0, startedAtMs + Math.max(paceMs, progress.holding ? HOLDING_PERIOD_MS : 0) - clock.now()), signal)
      if (progress.holding) continue
      await this.offer()
      await this.pull()
    }
  }

  /** Updates between two exchanges. */
  get period(): number {
    return EXPERIENCE_PERIOD_UPDATES[this.#options.format.kind]
  }

  /** Why this peer collects for itself at present, in a run whose peers may collect together; else null. */
  get against(): string | null {
    return this.#following?.against ?? null
  }

  /** Passes on each part that the learner makes, until the signal aborts. */
  async #passOn(): Promise<void> {
    const { learner, clock, signal } = this.#options
    while (!signal.aborted) {
      // It is answered when the part under way is complete.
      await this.offer()
      await clock.sleep(learner.progress().holding ? COLLECTORS_PERIOD_MS : PART_PACE_MS, signal)
    }
  }

  /** Steps of parts that were too old when their turn came. */
  #droppedSteps(): number {
    const { format, learner } = this.#options
    if (format.kind !== 'rollout') return 0
    return format.steps * format.environments * (learner.progress().statistics['train/foreign_dropped'] ?? 0)
  }

  /** Makes what others may ask for from now on. */
  async offer(): Promise<void> {
    const { learner, format, run, incarnation } = this.#options
    this.#at = learner.progress().updates
    const experience = await learner.offerExperience(format.kind === 'transitions' ? mostTransitions(format) : 1)
    if (experience === null) return
    const number = { incarnation, sequence: this.#sequence + 1 }
    try {
      const bytes = encodeExperienceResponse({ kind: 'experience', runPrefix: run.prefix, number, experience }, format)
      // What others would refuse, because an environment gave it, is not shown to them.
      decodeExperienceResponse(bytes, format)
      this.#sequence++
      this.#offers = [...this.#offers, { number, bytes, size: sizeOf(experience) }].slice(this.#together ? -KEPT_PARTS : -1)
      this.#next.resolve()
      this.#next = Promise.withResolvers()
    } catch {
      this.#counts.experienceWithheld++
    }
  }

  /** Asks some others, at random, for what is new. */
  async pull(): Promise<void> {
    const { random } = this.#options
    const others = this.#others()
    for (let i = 0; i < Math.min(EXPERIENCE_PULLS, others.length); i++) {
      const other = i + Math.floor(random.uniform() * (others.length - i))
      ;[others[i], others[other]] = [others[other]!, others[i]!]
    }
    await Promise.all(others.slice(0, EXPERIENCE_PULLS).map((id) => this.#pullFrom(id)))
  }

  /** Others that are there and not muted. */
  #others(): PeerId[] {
    const { network, authors, clock, view } = this.#options
    const nowMs = clock.now()
    return view().filter((id) => {
      const author = authors.get(id)
      return id !== network.id && !(author !== undefined && authors.isMuted(author, nowMs))
    })
  }

  /** False where there was no answer of any use. */
  async #pullFrom(peer: PeerId, timeoutMs = REQUEST_TIMEOUT_MS): Promise<boolean> {
    const { network, authors, clock, signal } = this.#options
    const after = authors.get(peer)?.experience ?? NONE
    let bytes: Uint8Array
    try {
      const limits = { maxResponseBytes: MAX_EXPERIENCE_BYTES, timeoutMs, signal }
      bytes = await network.request(peer, this.#protocol, encodeExperienceRequest({ after }), limits)
    } catch (error) {
      // An answer over the limit is a message like any other that no honest peer sends.
      if (error instanceof GrapevineError && error.code === 'too_large') this.#refuse(peer, 'bad_experience')
      else this.#counts.experienceUnanswered++
      return false
    }
    return !signal.aborted && this.#take(authors.hear(peer, clock.now()).id, bytes)
  }

  async #take(peer: PeerId, bytes: Uint8Array): Promise<boolean> {
    const { format, run, authors, clock, admits } = this.#options
    let answer: ExperienceResponse
    try {
      answer = decodeExperienceResponse(bytes, format)
    } catch {
      return this.#refuse(peer, 'bad_experience')
    }
    if (answer.kind !== 'experience') return answer.kind === 'nothing'
    const author = authors.hear(peer, clock.now())
    if (!equalBytes(answer.runPrefix, run.prefix) || !isNewer(answer.number, author.experience)) return this.#refuse(peer, 'bad_experience')
    author.experience = answer.number
    if (!admits(peer)) return this.#refuse(peer, 'quota')
    const taught = this.#teach(peer, answer.experience)
    if (!this.#together) return taught
    // The next part can come while the learner is busy.
    taught.catch((error: unknown) => this.#options.onFailure(error))
    return true
  }

  async #teach(peer: PeerId, experience: SharedExperience): Promise<boolean> {
    this.#unseen++
    const taken = await this.#options.learner.takeExperience(peer, experience).finally(() => this.#unseen--)
    if (!taken) return this.#refuse(peer, 'implausible_experience')
    this.#counts.experienceIn += sizeOf(experience)
    return true
  }

  #refuse(peer: PeerId, code: string): false {
    this.#counts.experienceRefused++
    this.#options.refuse(peer, code)
    return false
  }

  async #answer(peer: PeerId, bytes: Uint8Array): Promise<Uint8Array> {
    const { clock, format } = this.#options
    let after: OfferNumber
    try {
      after = decodeExperienceRequest(bytes).after
    } catch (error) {
      const unknown = error instanceof GrapevineError && error.code === 'unknown_request'
      return encodeExperienceResponse(refusal(unknown ? 'unknown_request' : 'refused'), format)
    }
    if (this.#asked.take(peer, clock.now()) > 0) return encodeExperienceResponse(refusal('refused'), format)
    if (this.#together && this.#after(after) === undefined) await this.#nextOffer()
    const offer = this.#after(after)
    if (offer === undefined) return encodeExperienceResponse({ kind: 'nothing' }, format)
    this.#counts.experienceOut += offer.size
    return offer.bytes
  }

  /** The oldest offer that is newer; who had none before begins with the newest. */
  #after(number: OfferNumber): Offer | undefined {
    return number.incarnation === this.#options.incarnation
      ? this.#offers.find((offer) => isNewer(offer.number, number))
      : this.#offers.at(-1)
  }

  /** Resolves when there is one, or after PART_WAIT_MS. */
  #nextOffer(): Promise<void> {
    return within(this.#options.clock, PART_WAIT_MS, this.#next.promise)
  }
}

/** Transitions, or steps of a rollout. */
function sizeOf(experience: SharedExperience): number {
  return experience.rewards.length
}

function refusal(code: ExperienceRefusal): ExperienceResponse {
  return { kind: 'error', code }
}
