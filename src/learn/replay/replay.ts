/**
 * Prioritised replay in flat arrays in shared memory. The size is fixed, and checked before anything is allocated. Every frame is stored
 * once (learn/frames), and a transition refers to the slots of its observation and its next observation. Slots are used in order and the oldest is
 * overwritten, so a transition never outlives its next observation, which was stored later. A slot without a complete transition has
 * priority 0 and is never drawn.
 *
 * P(i) = p_i / sum p with p = (|td error| + 1e-6)^alpha. Importance weights are (p_i / min_j p_j)^-beta over the batch, which is (N
 * P(i))^-beta divided by the largest in the batch. [Schaul et al. 2016, arXiv 1511.05952, 3.3 and 3.4]
 */

import type { StoredSpace } from '../../ports/frames.ts'
import type { Random } from '../../ports/random.ts'
import type { StateArray } from '../../ports/replica.ts'
import { allocateShared } from '../../util/memory.ts'
import { product, requireLength } from '../../util/shapes.ts'
import { storeBytes } from '../frames/layout.ts'
import { ANYWHERE } from '../frames/planes.ts'
import { FrameStore } from '../frames/store.ts'
import { MAX_PRIORITY_RATIO } from '../limits.ts'
import type { Actions } from '../networks/heads/head.ts'
import { misfit, numberField, type StateFields, usedField } from '../state.ts'
import { Hindsight, type HindsightOptions } from './hindsight.ts'
import type { TransitionSink } from './n-step.ts'
import { errorOf, importanceWeights, priorityOf } from './priorities.ts'
import { requireReplayFits } from './size.ts'
import { SumTree } from './sum-tree.ts'
import { UniformSlots } from './uniform-slots.ts'

export interface ReplayOptions {
  /** The number of observations that the buffer holds. */
  readonly capacity: number
  /** The space of the stored observations. */
  readonly space: StoredSpace
  /** The memory of one stored observation, if the run's manifest states it. */
  readonly observationBytes?: number | undefined
  /** The flags in one action mask. Absent or 0 if all actions are always allowed. */
  readonly maskSize?: number
  /** The values in one continuous action. Absent or 0 for discrete actions. */
  readonly actionWidth?: number
  /** Exponent of the priorities: 0 draws uniformly, 1 in proportion to the error. */
  readonly alpha: number
  /** If absent, transitions are not relabelled. */
  readonly hindsight?: HindsightOptions | undefined
}

/** A batch of n transitions with d floats per observation. The caller owns the arrays. */
export interface ReplayBatch<A extends Actions = Int32Array> {
  /** [n]: the transitions' slots, for `update` */
  readonly slots: Int32Array
  /** [n, d] */
  readonly observations: Float32Array
  /** [n] discrete actions, or [n, a] continuous ones */
  readonly actions: A
  /** [n]: the discounted m-step reward sums */
  readonly rewards: Float32Array
  /** [n]: gamma^m, or 0 */
  readonly discounts: Float32Array
  /** [n, d]; the observation itself where the discount is 0 */
  readonly nextObservations: Float32Array
  /** [n, m]: the action masks of the next observations. Null or absent if all actions are always allowed. */
  readonly nextMasks?: Uint8Array | null
  /** [n]: importance weights, the largest is 1 */
  readonly weights: Float32Array
}

/** Allocates a batch of `rows` transitions, with `observationSize` floats per observation and `maskSize` flags per mask. */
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
  /** The largest reward magnitude of any transition so far. */
  largestReward = 0
  readonly capacity: number
  readonly hindsight: Hindsight | null
  readonly #options: ReplayOptions
  readonly #observations: FrameStore
  /** The action mask of each observation, or null if all actions are always allowed. */
  readonly #masks: Uint8Array | null
  readonly #actions: Actions
  readonly #rewards: Float32Array
  readonly #discounts: Float32Array
  readonly #next: Int32Array
  readonly #priorities: SumTree | UniformSlots
  /** A scratch buffer for a batch's priorities, either as drawn or as updated. */
  #drawn = new Float64Array(0)
  /** The slots of the next observations of the transitions being copied. */
  #nextSlots = new Int32Array(0)
  #pushed = 0

  /** Throws the GrapevineError `replay_memory`, before allocating anything, if the buffer would exceed MAX_REPLAY_BYTES. */
  constructor(options: ReplayOptions) {
    const { capacity, space, maskSize = 0, actionWidth = 0 } = options
    const least = Math.min(
      storeBytes(space, 1, () => 1),
      Float32Array.BYTES_PER_ELEMENT * product(space.shape),
    )
    requireReplayFits({ ...options, observationBytes: options.observationBytes ?? least })
    this.capacity = capacity
    this.#options = options
    const words = () => allocateShared(capacity * 4)
    this.#observations = new FrameStore(space, capacity)
    this.#masks = maskSize === 0 ? null : new Uint8Array(allocateShared(capacity * maskSize))
    this.#actions = actionWidth === 0 ? new Int32Array(words()) : new Float32Array(allocateShared(capacity * actionWidth * 4))
    this.#rewards = new Float32Array(words())
    this.#discounts = new Float32Array(words())
    this.#next = new Int32Array(words())
    this.#priorities = options.alpha === 0 ? new UniformSlots(capacity) : new SumTree(capacity)
    this.hindsight = options.hindsight === undefined ? null : new Hindsight(options.hindsight, this.#observations, capacity)
  }

  /** The number of observations in the buffer. */
  get size(): number {
    return Math.min(this.#pushed, this.capacity)
  }

  /** The number of observations pushed so far. They are numbered from 0, and an observation's slot is its number modulo the capacity. */
  get pushed(): number {
    return this.#pushed
  }

  /** The number of pushed observations whose transitions are final and can be shared, given that the last `open` may be incomplete. */
  settled(open: number): number {
    return this.#pushed - Math.max(open, this.hindsight?.unsettled(this.#pushed) ?? 0)
  }

  /** Whether there is a transition to draw. */
  get ready(): boolean {
    return this.#priorities.total > 0
  }

  /**
   * Stores row `row` of `observations` [rows, d] and of `masks` [rows, m] over the oldest observation, and returns its slot. Null `masks`
   * allow all actions. `previous` is the slot of the same environment's last observation, as `FrameStore.write` takes it.
   */
  push(observations: Float32Array, row: number, masks: Uint8Array | null = null, previous = -1): number {
    const slot = this.#pushed++ % this.capacity
    this.#priorities.set(slot, 0)
    this.#observations.write(slot, observations, row, previous)
    if (this.#masks !== null) this.#storeMask(this.#masks, slot, masks, row)
    return slot
  }

  /**
   * Stores row `row` of `actions` [rows, a] as the continuous action taken in `slot`. A discrete action is stored by `transition` instead.
   */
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

  /** Ensures that the transition in `slot` is never drawn again. */
  discard(slot: number): void {
    this.#priorities.set(slot, 0)
  }

  /** Fills `batch` with transitions drawn by priority, one from each of n equal strata of the total priority. Throws `replay_empty`. */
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

  /** Copies the transitions in `into.slots` to the other arrays of `into`. With hindsight replay, most of them are relabelled. */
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
      this.#observations.read(slot, observations, i)
      nextSlots[i] = this.#next[slot]!
    }
    this.hindsight?.relabel({ slots, nextSlots, rewards, discounts })
    for (let i = 0; i < slots.length; i++) this.#observations.read(nextSlots[i]!, nextObservations, i)
    if (this.hindsight !== null) {
      this.hindsight.writeGoals(observations, slots.length)
      this.hindsight.writeGoals(nextObservations, slots.length)
      // Include relabelled rewards, because other peers' rewards are checked against this maximum, and theirs are relabelled too.
      for (const reward of rewards) this.largestReward = Math.max(this.largestReward, Math.abs(reward))
    }
    if (nextMasks !== null) this.#copyNextMasks(slots, nextMasks)
  }

  /**
   * The slots of the `most` highest-priority transitions, highest first, among the observation numbers [from, to) that are still in the
   * buffer.
   */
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

  /** The absolute TD error that the priority in `slot` stands for. 0 for uniform replay. */
  tdError(slot: number): number {
    return errorOf(this.#priorities.get(slot), this.#options.alpha)
  }

  /** Sets the priorities of the just-drawn transitions in `slots` from their new `tdErrors`. Both are [n]. */
  update(slots: Int32Array, tdErrors: Float32Array): void {
    requireLength('tdErrors', tdErrors, slots.length)
    if (this.#drawn.length !== slots.length) this.#drawn = new Float64Array(slots.length)
    for (let i = 0; i < slots.length; i++) this.#drawn[i] = this.#priority(tdErrors[i]!)
    this.#priorities.setAll(slots, this.#drawn)
  }

  /** The mean, over `slots`, of the number of observations pushed after each. */
  meanAge(slots: Int32Array): number {
    let sum = 0
    for (let i = 0; i < slots.length; i++) sum += (this.#pushed - 1 - slots[i]!) % this.capacity
    return sum / slots.length
  }

  /** Saves or restores the buffer. Only the filled slots are saved. */
  state(fields: StateFields): void {
    fields.numbers(
      'counters',
      () => [this.#pushed, this.refused],
      ([pushed, refused]) => {
        this.#pushed = pushed!
        this.refused = refused!
      },
    )
    this.largestReward = numberField(fields, 'largestReward', this.largestReward)
    const { size, capacity } = this
    const filled = (name: string, array: StateArray): void => usedField(fields, name, array, size * (array.length / capacity))
    if (fields.has('rows') || fields.has('byteRows')) this.#restoreRows(fields, size)
    else this.#observations.state(fields.under('frames'), size)
    if (this.#masks !== null) filled('masks', this.#masks)
    filled('actions', this.#actions)
    filled('rewards', this.#rewards)
    filled('discounts', this.#discounts)
    filled('next', this.#next)
    this.#priorities.state(fields, size)
    this.hindsight?.state(fields, size)
  }

  /**
   * The priority for a TD error. A non-finite error, which comes from diverged values and not from a reward, gets the largest priority so
   * far. Priorities are capped at MAX_PRIORITY_RATIO times the mean priority (or 1, if that is larger), so that one huge reward cannot
   * dominate the buffer.
   */
  #priority(tdError: number): number {
    const priority = priorityOf(tdError, this.#options.alpha)
    if (priority <= MAX_PRIORITY_RATIO) return priority
    const most = MAX_PRIORITY_RATIO * Math.max(1, this.#priorities.total / this.size)
    return Math.min(Number.isFinite(priority) ? priority : this.#priorities.largest, most)
  }

  /** Restores `size` observations that a checkpoint holds as whole rows of floats or of bytes. The rows of empty slots may follow. */
  #restoreRows(fields: StateFields, size: number): void {
    const store = this.#observations
    const row = new Float32Array(store.width)
    const write = (rows: Float32Array | Uint8Array): void => {
      if (rows.length < size * row.length) throw misfit('rows', `has ${rows.length} elements where ${size * row.length} are needed`)
      store.clear()
      for (let slot = 0; slot < size; slot++) {
        row.set(rows.subarray(slot * row.length, (slot + 1) * row.length))
        store.write(slot, row, 0, ANYWHERE)
      }
    }
    if (fields.has('rows')) fields.floats('rows', fields.lengthOf('rows'), () => undefined, write)
    else fields.bytes('byteRows', () => new Uint8Array(0), write)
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
}
