/**
 * Hindsight experience replay with the `future` strategy [Andrychowicz et al. 2017, arXiv 1707.01495]. When transitions are read from the replay
 * buffer, most get a goal that was achieved later in their episode. Their n-step return, discount and next observation are rebuilt for that goal, with
 * one call of the environment for the batch. All that is stored for it is each observation's successor.
 */
import type { GoalLayout } from '../../envs/goals/layout.ts'
import type { ComputeRewards, GoalRewards } from '../../envs/types.ts'
import type { Scaling } from '../../envs/wrappers/layer.ts'
import { allocateShared } from '../../util/memory.ts'
import type { SeededRandom } from '../../util/random.ts'
import { randomField, type StateFields } from '../state.ts'
import { GoalEndings } from './goal-endings.ts'

/** Share of transitions that get another goal: four for each real one, as in the paper. */
const RELABELLED_SHARE = 0.8

/** Steps ahead that a goal is drawn from at most, which bounds the time of a draw in long episodes. */
const FUTURE_STEPS = 500

/** Values of goals after which a batch is split into another call of the environment: 1 MiB. */
const CALL_VALUES = 262_144

/** In the place of a successor: none so far, or the episode was truncated; the episode terminated here. */
const NONE = -1
const TERMINAL = -2

export interface HindsightOptions {
  readonly layout: GoalLayout
  readonly computeRewards: ComputeRewards
  /** Environments of all actors. */
  readonly rows: number
  readonly nStep: number
  readonly gamma: number
  readonly random: SeededRandom
  /** Of a normaliser that scales batches. */
  readonly scaling: Pick<Scaling, 'count'> | null
}

/** Transitions that are being read, [n] each. */
export interface Relabelled {
  readonly slots: Int32Array
  readonly nextSlots: Int32Array
  readonly rewards: Float32Array
  readonly discounts: Float32Array
}

export class Hindsight {
  /** Recomputed returns that were not finite. Their transitions kept the real goal. */
  badRewards = 0
  readonly endings = new GoalEndings()
  readonly #options: HindsightOptions
  /** The buffer's, [capacity, width]. */
  readonly #observations: Float32Array | Uint8Array
  readonly #width: number
  /** By slot. A successor is newer, so it is overwritten later. */
  readonly #successors: Int32Array
  /** By environment: numbers (as `pushed` counts) of the first and the last observation of its running episode, or NONE. */
  readonly #first: Float64Array
  readonly #last: Float64Array
  readonly #future = new Int32Array(FUTURE_STEPS)
  /** What the environment is asked next, [pairs, 2, goal], and how many values of it are written. */
  readonly #pairs: Float32Array
  #written = 0
  /** By transition being read: the slot whose achieved goal is its goal (or NONE), and its first pair. */
  readonly #goals: number[] = []
  readonly #firstPairs: number[] = []

  constructor(options: HindsightOptions, observations: Float32Array | Uint8Array, capacity: number) {
    this.#options = options
    this.#observations = observations
    this.#width = observations.length / capacity
    this.#successors = new Int32Array(allocateShared(capacity * Int32Array.BYTES_PER_ELEMENT))
    this.#first = new Float64Array(options.rows).fill(NONE)
    this.#last = new Float64Array(options.rows).fill(NONE)
    this.#pairs = new Float32Array(CALL_VALUES + 2 * options.layout.size * (options.nStep + 1))
  }

  /** The buffer's observation number `number` is the next of environment `row`. */
  follow(row: number, number: number, isTerminal = false): void {
    const { length: capacity } = this.#successors
    const last = this.#last[row]!
    if (last === NONE) this.#first[row] = number
    else if (number - last < capacity) this.#successors[last % capacity] = number % capacity
    this.#successors[number % capacity] = isTerminal ? TERMINAL : NONE
    this.#last[row] = number
  }

  /** The next observation of environment `row` begins an episode. */
  end(row: number): void {
    this.#first[row] = this.#last[row] = NONE
  }

  /** Counts the achieved goals of one step as desired ones. Otherwise a goal that never varies would scale every other one out of range. */
  countGoals(observations: Float32Array): void {
    const { scaling, layout } = this.#options
    if (scaling === null) return
    const reached = observations.slice()
    for (let at = 0; at < reached.length; at += this.#width)
      reached.copyWithin(at + layout.desired, at + layout.achieved, at + layout.achieved + layout.size)
    scaling.count(reached)
  }

  /** How many of the last of `pushed` observations may still get later goals. */
  unsettled(pushed: number): number {
    const oldest = this.#first.reduce((least, first) => (first === NONE ? least : Math.min(least, first)), pushed)
    return Math.min(pushed - oldest, FUTURE_STEPS * this.#options.rows, this.#successors.length >> 1)
  }

  /** Draws goals and rewrites the transitions for them. `writeGoals` follows. Throws what the environment throws. */
  relabel(batch: Relabelled): void {
    const { random, computeRewards, layout } = this.#options
    const { slots } = batch
    for (let from = 0, to = 0; from < slots.length; from = to) {
      for (this.#written = 0; to < slots.length && this.#written < CALL_VALUES; to++) {
        this.#firstPairs[to] = this.#written / (2 * layout.size)
        this.#goals[to] = random.uniform() < RELABELLED_SHARE ? this.#drawGoal(slots[to]!) : NONE
        if (this.#goals[to] !== NONE) this.#ask(slots[to]!, this.#goals[to]!)
      }
      if (this.#written === 0) continue
      const answers = computeRewards(this.#pairs.subarray(0, this.#written))
      for (let i = from; i < to; i++) if (this.#goals[i] !== NONE) this.#rebuild(batch, i, answers)
    }
  }

  /** Puts the goals of the last `relabel` into its first `count` observations, or next observations. */
  writeGoals(observations: Float32Array, count: number): void {
    const { achieved, desired } = this.#options.layout
    for (let i = 0; i < count; i++)
      if (this.#goals[i] !== NONE) this.#copyGoal(this.#goals[i]!, achieved, observations, i * this.#width + desired)
  }

  /** What goes with the buffer. */
  state(fields: StateFields): void {
    fields.array('successors', this.#successors)
    randomField(fields, 'goals', this.#options.random)
  }

  /** What goes with the buffer where the environments continue their episodes. */
  runningState(fields: StateFields): void {
    fields.array('episodeFirst', this.#first)
    fields.array('episodeLast', this.#last)
  }

  #drawGoal(slot: number): number {
    let count = 0
    for (let next = this.#successors[slot]!; next >= 0 && count < FUTURE_STEPS; next = this.#successors[next]!) this.#future[count++] = next
    return count === 0 ? NONE : this.#future[this.#options.random.below(count)]!
  }

  /** One pair for each of up to n steps. A step that terminated gets a second one, with its real goal. */
  #ask(slot: number, goal: number): void {
    const { nStep, layout } = this.#options
    for (let step = 0, at = slot; step < nStep && this.#successors[at]! >= 0; step++) {
      const next = this.#successors[at]!
      this.#addPair(next, goal, layout.achieved)
      if (this.#successors[next] === TERMINAL) this.#addPair(next, at, layout.desired)
      at = next
    }
  }

  #rebuild({ slots, nextSlots, rewards, discounts }: Relabelled, i: number, answers: GoalRewards): void {
    const { nStep, gamma } = this.#options
    let at = slots[i]!
    let sum = 0
    let discount = 1
    for (let step = 0, pair = this.#firstPairs[i]!; step < nStep && discount > 0 && this.#successors[at]! >= 0; step++, pair++) {
      at = this.#successors[at]!
      sum += discount * answers.rewards[pair]!
      // A termination that the real goal does not explain, such as a fall, happens under every goal.
      const hasFailed = this.#successors[at] === TERMINAL && !this.#ends(answers, pair + 1)
      discount = hasFailed || this.#ends(answers, pair) ? 0 : discount * gamma
    }
    if (Number.isFinite(Math.fround(sum))) {
      rewards[i] = sum
      discounts[i] = discount
      nextSlots[i] = discount === 0 ? slots[i]! : at
    } else {
      this.badRewards++
      this.#goals[i] = NONE
    }
  }

  #ends({ rewards, terminated }: GoalRewards, pair: number): boolean {
    return terminated === null ? this.endings.ends(rewards[pair]!) : terminated[pair] === 1
  }

  /** The goal achieved in `slot`, and the one at `offset` of `goalSlot`. */
  #addPair(slot: number, goalSlot: number, offset: number): void {
    const { achieved, size } = this.#options.layout
    this.#copyGoal(slot, achieved, this.#pairs, this.#written)
    this.#copyGoal(goalSlot, offset, this.#pairs, this.#written + size)
    this.#written += 2 * size
  }

  #copyGoal(slot: number, offset: number, into: Float32Array, to: number): void {
    const from = slot * this.#width + offset
    for (let k = 0; k < this.#options.layout.size; k++) into[to + k] = this.#observations[from + k]!
  }
}
