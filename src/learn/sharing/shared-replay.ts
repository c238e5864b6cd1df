/**
 * A replay buffer that trusted peers fill together: each transition is collected once, and all peers learn from it. Other peers'
 * transitions are kept in a second buffer, and each batch draws from both in proportion to their sizes. Other peers' steps trigger updates
 * just as this peer's own do.
 */
import type { SharedExperience, SharedTransitions, TransitionFormat } from '../../ports/experience.ts'
import type { Random } from '../../ports/random.ts'
import { MAX_FOREIGN_BYTES } from '../limits.ts'
import type { Actions } from '../networks/heads/head.ts'
import { PrioritisedReplay, type ReplayBatch } from '../replay/replay.ts'
import { replayBytes } from '../replay/size.ts'
import { ForeignReplay, type ForeignReplayOptions } from './foreign-replay.ts'
import { arePlausible, type Sharing, sharesAll } from './sharing.ts'
import { rowsOfBatch, shapeOf, TransitionCopier } from './transitions.ts'

export class SharedReplay implements Sharing {
  readonly format: TransitionFormat
  readonly #options: Omit<ForeignReplayOptions, 'share'>
  readonly #copier: TransitionCopier
  readonly #others: PrioritisedReplay
  /** A cache of views that split the batch into own and other peers' rows, keyed by the number of the latter. */
  readonly #splits = new Map<number, { readonly own: ReplayBatch<Actions>; readonly others: ReplayBatch<Actions> }>()
  /** The number of rows in the current batch that come from other peers. */
  #foreign = 0
  #offeredTo = 0
  #heard = 0

  constructor(options: Omit<ForeignReplayOptions, 'share'>) {
    const { own, format, space, alpha } = options
    const shape = shapeOf(format, space)
    this.#copier = new TransitionCopier(format, options)
    const most = Math.floor(MAX_FOREIGN_BYTES / replayBytes({ capacity: 1, observationBytes: this.#copier.observationBytes, ...shape }))
    this.format = { ...this.#copier.format, together: true }
    this.#options = options
    this.#others = new PrioritisedReplay({ capacity: 2 * Math.min(own.capacity, Math.max(1, most >> 1)), ...shape, alpha })
  }

  /** The batch's slots in this peer's own buffer. */
  get ownSlots(): Int32Array {
    return this.#split(this.#foreign).own.slots
  }

  /** The number of other peers' steps received since the last call. */
  heard(): number {
    const steps = this.#heard
    this.#heard = 0
    return steps
  }

  /** Fills the batch. */
  sample(random: Random, beta: number): void {
    const { own, batch } = this.#options
    const rows = batch.slots.length
    // Each transition of another peer takes two slots, one for its observation and one for the next.
    const theirs = this.#others.ready ? this.#others.size / 2 : 0
    this.#foreign = Math.min(rows - 1, Math.round((rows * theirs) / (own.size + theirs)))
    const split = this.#split(this.#foreign)
    own.sample(random, beta, split.own)
    if (this.#foreign > 0) this.#others.sample(random, beta, split.others)
  }

  /** Updates the priorities of the drawn transitions from `tdErrors`, which are in batch order. */
  update(tdErrors: Float32Array): void {
    const { own, others } = this.#split(this.#foreign)
    this.#options.own.update(own.slots, tdErrors.subarray(0, own.slots.length))
    if (this.#foreign > 0) this.#others.update(others.slots, tdErrors.subarray(own.slots.length))
  }

  /** The oldest transitions that have not been offered yet, at most `most` of them. */
  offer(most: number): SharedTransitions | null {
    const { own, open } = this.#options
    const from = Math.max(this.#offeredTo, own.pushed - own.capacity)
    this.#offeredTo = Math.max(from, Math.min(from + most, own.settled(open)))
    return this.#copier.copiedFrom(own, own.highest(from, this.#offeredTo, this.#offeredTo - from), most)
  }

  take(_sender: string, experience: SharedExperience): boolean {
    if (experience.kind !== 'transitions' || !arePlausible(experience.rewards, this.#options.own.largestReward)) return false
    this.#copier.storeIn(this.#others, experience)
    this.#heard += experience.rewards.length
    return true
  }

  describe(statistics: Record<string, number>): void {
    statistics['replay/foreign_size'] = this.#others.size / 2
    statistics['replay/foreign_share'] = this.#foreign / this.#options.batch.slots.length
  }

  #split(foreign: number) {
    const { batch } = this.#options
    const rows = batch.slots.length
    const known = this.#splits.get(foreign)
    if (known !== undefined) return known
    const split = { own: rowsOfBatch(batch, 0, rows - foreign), others: rowsOfBatch(batch, rows - foreign, rows) }
    this.#splits.set(foreign, split)
    return split
  }
}

/** The source of an off-policy algorithm's batches, chosen by the share that may come from other peers. Null if that share is 0. */
export function replaySharing({ share, ...options }: ForeignReplayOptions): ForeignReplay | SharedReplay | null {
  if (share === 0) return null
  return sharesAll(share) ? new SharedReplay(options) : new ForeignReplay({ ...options, share })
}
