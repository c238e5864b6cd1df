/**
 * Prioritised replay in flat arrays, in shared memory of its own, of a size fixed, and checked, before anything is allocated. Every observation
 * is stored once: a transition names the slots of the observation it starts from and of the one it leads to. Slots are given out in turn and the
 * oldest is overwritten, so a transition is gone before the later observation it needs. A slot without a complete transition has priority 0 and
 * is never drawn.
 *
 * P(i) = p_i / sum p with p = (|td error| + 1e-6)^alpha. Importance weights are (p_i / min_j p_j)^-beta over the batch, which is
 * (N P(i))^-beta divided by the largest of the batch. [Schaul et al. 2016, arXiv 1511.05952, 3.3 and 3.4]
 */

import type { Random } from '../../ports/random.ts'
import { GrapevineError } from '../../util/errors.ts'
import { allocateShared } from '../../util/memory.ts'
import { requireLength } from '../../util/shapes.ts'
import { MAX_PRIORITY_RATIO } from '../limits.ts'
import type { Actions } from '../networks/heads/head.ts'
import type { StateFields } from '../state.ts'
import { Hindsight, type HindsightOptions } from './hindsight.ts'
import type { TransitionSink } from './n-step.ts'
import { errorOf, importanceWeights, priorityOf } from './priorities.ts'
import { requireReplayFits } from './size.ts'
import { SumTree } from './sum-tree.ts'
import { UniformSlots } from './uniform-slots.ts'

export interface ReplayOptions {
  /** Observations held. */
  readonly capacity: number
  /** Floats of one observation. */
  readonly observationSize: number
  /** Stores observations as bytes; they must be whole numbers from 0 to 255. */
  readonly bytes: boolean
  /** Flags of one action mask; absent or 0: every choice is always allowed. */
  readonly maskSize?: number
  /** Numbers of one action; absent or 0: an action is one of several choices. */
  readonly actionWidth?: number
  /** Exponent of the priorities: 0 draws uniformly, 1 in proportion to the error. */
  readonly alpha: number
  /** Absent: transitions keep their goals. */
  readonly hindsight?: HindsightOptions | undefined
}

/** n transitions, as drawn; d floats per observation. Arrays of the caller. */
export interface ReplayBatch<A extends Actions = Int32Array> {
  /** [n]: where they are stored, for `update` */
  readonly slots: Int32Array
  /** [n, d] */
  readonly observations: Float32Array
  /** [n] choices, or numbers [n, a] */
  readonly actions: A
  /** [n]: m-step sums */
  readonly rewards: Float32Array
  /** [n]: gamma^m, or 0 */
  readonly discounts: Float32Array
  /** [n, d]; the observation itself where the discount is 0 */
  readonly nextObservations: Float32Array
  /** [n, m]: what may be chosen there; null or absent: everything, always */
  readonly nextMasks?: Uint8Array | null
  /** [n]: importance weights, the largest is 1 */
  readonly weights: Float32Array
}

/** Arrays for a batch of `rows` transitions whose observations have `observationSize` floats and masks `maskSize` flags, to draw into. */
export function replayBatch(rows: number, observationSize: number, maskSize = 0): ReplayBatch {
  return {
    slots: new Int32Array(rows),
    observations: new Float32Array(rows * observationSize),
    actions: new Int32Array(rows),
    rewards: new Float32Array(rows),
    discounts: new Float32Array(rows),
    nextObservations: new Float32Array(rows * observationSize),
    nextMasks: maskSize === 0 ? null : new Uint8Array(rows * maskSize),
    weights: new Float32Array(rows),
  }
}

export class PrioritisedReplay implements TransitionSink {
  /** Transitions refused so far because their reward is not a finite number. */
  refused = 0
  /** Size of the largest reward of a transition so far. */
  largestReward = 0
  readonly capacity: number
  readonly hindsight: Hindsight | null
  readonly #options: ReplayOptions
  readonly #observations: Float32Array | Uint8Array
  /** Of each observation; null: everything may be chosen, always. */
  readonly #masks: Uint8Array | null
  readonly #actions: Actions
  readonly #rewards: Float32Array
  readonly #discounts: Float32Array
  readonly #next: Int32Array
  readonly #priorities: SumTree | UniformSlots
  /** Priorities of the batch: as drawn, or anew. */
  #drawn = new Float64Array(0)
  /** Where the transitions that are being copied lead. */
  #nextSlots = new Int32Array(0)
  #pushed = 0

  /** Throws GrapevineError `replay_memory` when it would pass its bound; nothing is allocated then. */
  constructor(options: ReplayOptions) {
    const { capacity, observationSize, maskSize = 0, actionWidth = 0 } = options
    requireReplayFits(options)
    this.capacity = capacity
    this.#options = options
    const words = () => allocateShared(capacity * 4)
    const numbers = capacity * observationSize
    this.#observations = options.bytes ? new Uint8Array(allocateShared(numbers)) : new Float32Array(allocateShared(numbers * 4))
    this.#masks = maskSize === 0 ? null : new Uint8Array(allocateShared(capacity * maskSize))
    this.#actions = actionWidth === 0 ? new Int32Array(words()) : new Float32Array(allocateShared(capacity * actionWidth * 4))
    this.#rewards = new Float32Array(words())
    this.#discounts = new Float32Array(words())
    this.#next = new Int32Array(words())
    this.#priorities = options.alpha === 0 ? new UniformSlots(capacity) : new SumTree(capacity)
    this.hindsight = options.hindsight === undefined ? null : new Hindsight(options.hindsight, this.#observations, capacity)
  }

  /** Observations held. */
  get size(): number {
    return Math.min(this.#pushed, this.capacity)
  }

  /** Observations pushed so far; the number of the last one is one less, its slot that number modulo the capacity. */
  get pushed(): number {
    return this.#pushed
  }

  /** Observations whose transitions are final and can be shared, if the last `open` may be incomplete. */
  settled(open: number): number {
    return this.#pushed - Math.max(open, this.hindsight?.unsettled(this.#pushed) ?? 0)
  }

  /** Whether there is a transition to draw. */
  get ready(): boolean {
    return this.#priorities.total > 0
  }

  /**
   * Stores row `row` of `observations` [rows, d], and of `masks` [rows, m] (null: all is allowed there), over the oldest and returns its slot.
   * Throws `observation` where it does not fit a byte.
   */
  push(observations: Float32Array, row: number, masks: Uint8Array | null = null): number {
    const slot = this.#pushed++ % this.capacity
    const width = this.#options.observationSize
    const stored = this.#observations
    const to = slot * width
    const from = row * width
    this.#priorities.set(slot, 0)
    for (let k = 0; k < width; k++) stored[to + k] = observations[from + k]!
    if (this.#options.bytes) this.#requireExact(observations, from, to)
    if (this.#masks !== null) this.#storeMask(this.#masks, slot, masks, row)
    return slot
  }

  /** Keeps the numbers of the action taken in the observation in `slot`: row `row` of `actions` [rows, a]. A choice comes with its transition. */
  act(slot: number, actions: Actions, row: number): void {
    const width = this.#options.actionWidth ?? 0
    for (let k = 0; k < width; k++) this.#actions[slot * width + k] = actions[row * width + k]!
  }

  transition(slot: number, action: number, reward: number, discount: number, nextSlot: number, tdError: number): void {
    if (!Number.isFinite(Math.fround(reward))) {
      this.refused++
      return
    }
    this.largestReward = Math.max(this.largestReward, Math.abs(reward))
    if (!this.#options.actionWidth) this.#actions[slot] = action
    this.#rewards[slot] = reward
    this.#discounts[slot] = discount
    this.#next[slot] = nextSlot
    this.#priorities.set(slot, this.#priority(tdError))
  }

  /** Fills `batch` with transitions drawn by priority, one from each of n equal parts of the total. Throws `replay_empty`. */
  sample(random: Random, beta: number, batch: ReplayBatch<Actions>): void {
    const { slots, weights } = batch
    const n = slots.length
    this.#priorities.sample(random, slots, this.size)
    this.copy(batch)
    if (this.#options.alpha === 0) {
      weights.fill(1)
      return
    }
    if (this.#drawn.length !== n) this.#drawn = new Float64Array(n)
    for (let i = 0; i < n; i++) this.#drawn[i] = this.#priorities.get(slots[i]!)
    importanceWeights(this.#drawn, beta, weights)
  }

  /** Copies the transitions in `slots` into the other arrays but the weights; with hindsight replay, most of them for another goal. */
  copy(into: Omit<ReplayBatch<Actions>, 'weights'>): void {
    const { slots, observations, actions, rewards, discounts, nextObservations, nextMasks = null } = into
    const width = this.#options.actionWidth || 1
    if (this.#nextSlots.length < slots.length) this.#nextSlots = new Int32Array(slots.length)
    const nextSlots = this.#nextSlots
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i]!
      for (let k = 0; k < width; k++) actions[i * width + k] = this.#actions[slot * width + k]!
      rewards[i] = this.#rewards[slot]!
      discounts[i] = this.#discounts[slot]!
      this.#read(slot, observations, i)
      nextSlots[i] = this.#next[slot]!
    }
    this.hindsight?.relabel({ slots, nextSlots, rewards, discounts })
    for (let i = 0; i < slots.length; i++) this.#read(nextSlots[i]!, nextObservations, i)
    if (this.hindsight !== null) {
      this.hindsight.writeGoals(observations, slots.length)
      this.hindsight.writeGoals(nextObservations, slots.length)
      // Other peers' rewards are measured against this, and theirs are relabelled too.
      for (const reward of rewards) this.largestReward = Math.max(this.largestReward, Math.abs(reward))
    }
    if (nextMasks !== null) this.#copyNextMasks(slots, nextMasks)
  }

  /** Slots of the `most` transitions of highest priority among the observations number `from` to before `to` that are still there, highest first. */
  highest(from: number, to: number, most: number): Int32Array {
    const slots = new Int32Array(most)
    const priorities = new Float64Array(most)
    let found = 0
    for (let number = Math.max(from, this.#pushed - this.capacity); number < to; number++) {
      const slot = number % this.capacity
      const priority = this.#priorities.get(slot)
      if (priority === 0 || (found === most && priority <= priorities[most - 1]!)) continue
      let place = found < most ? found++ : most - 1
      for (; place > 0 && priorities[place - 1]! < priority; place--) {
        priorities[place] = priorities[place - 1]!
        slots[place] = slots[place - 1]!
      }
      priorities[place] = priority
      slots[place] = slot
    }
    return slots.subarray(0, found)
  }

  /** Size of the error behind the priority of the transition in `slot`; 0 where priorities are all equal. */
  tdError(slot: number): number {
    return errorOf(this.#priorities.get(slot), this.#options.alpha)
  }

  /** Gives the transitions in `slots`, just drawn, the priorities of their new errors; both [n]. */
  update(slots: Int32Array, tdErrors: Float32Array): void {
    requireLength('tdErrors', tdErrors, slots.length)
    if (this.#drawn.length !== slots.length) this.#drawn = new Float64Array(slots.length)
    for (let i = 0; i < slots.length; i++) this.#drawn[i] = this.#priority(tdErrors[i]!)
    this.#priorities.setAll(slots, this.#drawn)
  }

  /** Mean over `slots` of the number of observations pushed since. */
  meanAge(slots: Int32Array): number {
    let sum = 0
    for (let i = 0; i < slots.length; i++) sum += (this.#pushed - 1 - slots[i]!) % this.capacity
    return sum / slots.length
  }

  state(fields: StateFields): void {
    fields.array('observations', this.#observations)
    if (this.#masks !== null) fields.array('masks', this.#masks)
    fields.array('actions', this.#actions)
    fields.array('rewards', this.#rewards)
    fields.array('discounts', this.#discounts)
    fields.array('next', this.#next)
    this.#priorities.state(fields)
    this.hindsight?.state(fields)
    fields.numbers(
      'counters',
      () => [this.#pushed, this.refused],
      ([pushed, refused]) => {
        this.#pushed = pushed!
        this.refused = refused!
      },
    )
  }

  /**
   * An error that is not finite (values beyond repair, not a reward) counts as the largest so far. One absurd reward does not take over the memory:
   * no priority is more than MAX_PRIORITY_RATIO times the mean, or 1.
   */
  #priority(tdError: number): number {
    const priority = priorityOf(tdError, this.#options.alpha)
    if (priority <= MAX_PRIORITY_RATIO) return priority
    const most = MAX_PRIORITY_RATIO * Math.max(1, this.#priorities.total / this.size)
    return Math.min(Number.isFinite(priority) ? priority : this.#priorities.largest, most)
  }

  #read(slot: number, into: Float32Array, row: number): void {
    const width = this.#options.observationSize
    const stored = this.#observations
    const from = slot * width
    const to = row * width
    for (let k = 0; k < width; k++) into[to + k] = stored[from + k]!
  }

  #storeMask(stored: Uint8Array, slot: number, masks: Uint8Array | null, row: number): void {
    const size = this.#options.maskSize!
    for (let k = 0; k < size; k++) stored[slot * size + k] = masks === null ? 1 : masks[row * size + k]!
  }

  #copyNextMasks(slots: Int32Array, into: Uint8Array): void {
    const size = this.#options.maskSize!
    for (let i = 0; i < slots.length; i++) {
      const from = this.#nextSlots[i]! * size
      for (let k = 0; k < size; k++) into[i * size + k] = this.#masks![from + k]!
    }
  }

  #requireExact(observations: Float32Array, from: number, to: number): void {
    for (let k = 0; k < this.#options.observationSize; k++) {
      const value = observations[from + k]!
      if (this.#observations[to + k] === value) continue
      throw new GrapevineError(
        'observation',
        'local',
        `An observation holds ${value}, which is no whole number from 0 to 255, so it cannot be stored as a byte; turn byteObservations off.`,
        { value },
      )
    }
  }
}
