/**
 * A replay buffer that draws a fixed share of each batch from other peers' transitions. Each sender has its own small buffer, so that none
 * can displace another's transitions or outweigh them with invented TD errors. Priorities count only within one sender's buffer, and
 * importance weights only within the rows drawn from it. The batch has a few equal sections for senders. If there are more senders than
 * sections, they take turns. With a share of 0, only this peer's own buffer is used.
 */
import type { SharedExperience, SharedTransitions, TransitionFormat } from '../../ports/experience.ts'
import type { Random } from '../../ports/random.ts'
import { setLatest } from '../../util/latest.ts'
import { FOREIGN_TRANSITIONS, MAX_FOREIGN_BYTES, MAX_FOREIGN_SENDERS, OFFERED_TRANSITIONS } from '../limits.ts'
import type { Actions } from '../networks/heads/head.ts'
import { PrioritisedReplay, type ReplayBatch } from '../replay/replay.ts'
import { replayBytes } from '../replay/size.ts'
import { arePlausible, foreignRows, type Sharing } from './sharing.ts'
import { type PlainFormat, rowsOfBatch, type Stored, shapeOf, TransitionCopier } from './transitions.ts'

export interface ForeignReplayOptions extends Stored {
  readonly own: PrioritisedReplay
  readonly batch: ReplayBatch<Actions>
  readonly format: PlainFormat
  /** Exponent of the priorities. */
  readonly alpha: number
  /** The share of a batch that may come from other peers. */
  readonly share: number
  /** The number of most recently pushed observations that may not yet belong to a complete transition. */
  readonly open: number
}

export class ForeignReplay implements Sharing {
  readonly format: TransitionFormat
  readonly #options: ForeignReplayOptions
  readonly #copier: TransitionCopier
  readonly #rowsOfOne: number
  readonly #sectionCount: number
  /** Each sender's buffer, ordered from least to most recently heard. */
  readonly #senders = new Map<string, PrioritisedReplay>()
  /** Views of this peer's own rows of the batch, indexed by the number of senders in the batch. */
  readonly #own: readonly ReplayBatch<Actions>[]
  /** Views of the batch's sections for senders, counted from the end of the batch. */
  readonly #parts: readonly ReplayBatch<Actions>[]
  /** The buffer from which each sender section of the current batch was drawn. */
  #drawn: readonly PrioritisedReplay[] = []
  #turn = 0
  #offeredTo = 0

  constructor(options: ForeignReplayOptions) {
    const { batch, share, format } = options
    const rows = batch.slots.length
    const { all, ofOne } = foreignRows(share, rows)
    this.#copier = new TransitionCopier(format, options)
    this.format = this.#copier.format
    this.#options = options
    this.#rowsOfOne = ofOne
    this.#sectionCount = Math.floor(all / ofOne)
    const from = (place: number) => rows - place * ofOne
    this.#own = Array.from({ length: this.#sectionCount + 1 }, (_, places) => rowsOfBatch(batch, 0, from(places)))
    this.#parts = Array.from({ length: this.#sectionCount }, (_, place) => rowsOfBatch(batch, from(place + 1), from(place)))
  }

  /** The batch's slots in this peer's own buffer. */
  get ownSlots(): Int32Array {
    return this.#own[this.#drawn.length]!.slots
  }

  /**
   * The number of other peers' steps that should trigger extra updates. It is always 0 here: only this peer's own steps trigger updates,
   * and other peers' transitions merely fill part of each batch.
   */
  heard(): number {
    return 0
  }

  /** Fills the batch. */
  sample(random: Random, beta: number): void {
    // Skip senders with fewer transitions than rows, which would be drawn repeatedly. A sender's transition takes two slots, one for its
    // observation and one for the next.
    const ready = [...this.#senders.values()].filter((buffer) => buffer.size >= 2 * this.#rowsOfOne)
    const places = Math.min(this.#sectionCount, ready.length)
    this.#drawn = Array.from({ length: places }, (_, place) => ready[(this.#turn + place) % ready.length]!)
    this.#turn = (this.#turn + places) % Math.max(1, ready.length)
    this.#options.own.sample(random, beta, this.#own[places]!)
    for (const [place, buffer] of this.#drawn.entries()) buffer.sample(random, beta, this.#parts[place]!)
  }

  /** Updates the priorities of the drawn transitions from `tdErrors`, which are in batch order. */
  update(tdErrors: Float32Array): void {
    const { slots } = this.#own[this.#drawn.length]!
    this.#options.own.update(slots, tdErrors.subarray(0, slots.length))
    for (const [place, buffer] of this.#drawn.entries()) {
      const end = tdErrors.length - place * this.#rowsOfOne
      buffer.update(this.#parts[place]!.slots, tdErrors.subarray(end - this.#rowsOfOne, end))
    }
  }

  /** The highest-priority transitions among those that are new since the last offer. */
  offer(most: number): SharedTransitions | null {
    const { own, open } = this.#options
    const to = Math.max(this.#offeredTo, own.settled(open))
    const slots = own.highest(this.#offeredTo, to, Math.min(most, OFFERED_TRANSITIONS))
    this.#offeredTo = to
    return this.#copier.copiedFrom(own, slots, most)
  }

  take(sender: string, experience: SharedExperience): boolean {
    if (experience.kind !== 'transitions') return false
    if (!arePlausible(experience.rewards, this.#options.own.largestReward)) return false
    const buffer = this.#senders.get(sender) ?? this.#newBuffer()
    setLatest(this.#senders, sender, buffer, MAX_FOREIGN_SENDERS)
    this.#copier.storeIn(buffer, experience)
    return true
  }

  describe(statistics: Record<string, number>): void {
    let size = 0
    for (const buffer of this.#senders.values()) size += buffer.size / 2
    statistics['replay/foreign_size'] = size
    statistics['replay/foreign_share'] = (this.#drawn.length * this.#rowsOfOne) / this.#options.batch.slots.length
  }

  #newBuffer(): PrioritisedReplay {
    const [{ space, alpha }, { format }] = [this.#options, this]
    const shape = shapeOf(format, space)
    // Selected transitions rarely share frames.
    const observationBytes = format.packing === undefined ? this.#copier.observationBytes : format.packing.transitionBytes / 2
    const bytesOfOne = replayBytes({ capacity: 2, observationBytes, ...shape })
    const most = Math.floor(MAX_FOREIGN_BYTES / MAX_FOREIGN_SENDERS / bytesOfOne)
    const capacity = 2 * Math.max(this.#rowsOfOne, Math.min(FOREIGN_TRANSITIONS, most))
    return new PrioritisedReplay({ capacity, ...shape, alpha })
  }
}
