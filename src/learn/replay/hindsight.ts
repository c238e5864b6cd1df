/**
 * Hindsight experience replay with the `future` strategy [Andrychowicz et al. 2017, arXiv 1707.01495]. When transitions are read from the replay
 * buffer, most get a goal that was achieved later in their episode. Their n-step return, discount and next observation are rebuilt for that goal, with
 * one call of the environment for the batch.
 *
 * A relabelled reward is `compute_reward` for the new goal, plus whatever the real reward had beyond `compute_reward` for the real goal. That
 * difference is measured for every step soon after it is stored. A step keeps its real goal until then, and for good if the difference is unknown.
 */
import type { GoalLayout } from '../../envs/goals/layout.ts'
import type { GoalRewards } from '../../envs/types.ts'
import type { Scaling } from '../../envs/wrappers/layer.ts'
import { allocateShared } from '../../util/memory.ts'
import type { SeededRandom } from '../../util/random.ts'
import { randomField, type StateFields } from '../state.ts'
import { GoalQuestions } from './goal-questions.ts'
import { PAIRS_COMPARED, type RealStep, RealSteps, type RealStepsOptions } from './real-steps.ts'

/** Share of transitions that get another goal: four for each real one, as in the paper. */
const RELABELLED_SHARE = 0.8

/** Steps ahead that a goal is drawn from at most, which bounds the time of a draw in long episodes. */
const FUTURE_STEPS = 500

/** In the place of a successor: none so far, or the episode was truncated; the episode terminated here. */
const NONE = -1
const TERMINAL = -2

export interface HindsightOptions extends RealStepsOptions {
  readonly layout: GoalLayout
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
  readonly realSteps: RealSteps
  readonly #options: HindsightOptions
  readonly #width: number
  /** By slot. A successor is newer, so it is overwritten later. */
  readonly #successors: Int32Array
  /** By environment: numbers (as `pushed` counts) of the first and the last observation of its running episode, or NONE. */
  readonly #first: Float64Array
  readonly #last: Float64Array
  readonly #future = new Int32Array(FUTURE_STEPS)
  readonly #questions: GoalQuestions
  /** By transition being read: the slot whose achieved goal is its goal (or NONE), and its first pair. */
  readonly #goals: number[] = []
  readonly #firstPairs: number[] = []

  constructor(options: HindsightOptions, observations: Float32Array | Uint8Array, capacity: number) {
    this.#options = options
    this.#width = observations.length / capacity
    this.#successors = new Int32Array(allocateShared(capacity * Int32Array.BYTES_PER_ELEMENT))
    this.#first = new Float64Array(options.rows).fill(NONE)
    this.#last = new Float64Array(options.rows).fill(NONE)
    this.#questions = new GoalQuestions(options.layout, observations, this.#width, Math.max(options.nStep + 1, PAIRS_COMPARED))
    this.realSteps = new RealSteps(options, this.#questions, capacity)
  }

  /** The buffer's observation number `number` is the next of environment `row`. */
  follow(row: number, number: number, isTerminal = false): void {
    const { length: capacity } = this.#successors
    const last = this.#last[row]!
    if (last === NONE) this.#first[row] = number
    else if (number - last < capacity) this.#successors[last % capacity] = number % capacity
    this.realSteps.arrive(row, last === NONE ? null : last, number, isTerminal)
    this.#successors[number % capacity] = isTerminal ? TERMINAL : NONE
    this.#last[row] = number
  }

  /** Environment `row` has made a step from its last observation. */
  step(row: number, step: RealStep): void {
    this.realSteps.note(row, this.#last[row]! % this.#successors.length, step)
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
    return Math.min(
      pushed - Math.min(oldest, this.realSteps.oldestWaiting),
      FUTURE_STEPS * this.#options.rows,
      this.#successors.length >> 1,
    )
  }

  /** Draws goals and rewrites the transitions for them. `writeGoals` follows. Throws what the environment throws. */
  relabel(batch: Relabelled): void {
    const [{ random }, { slots }, questions] = [this.#options, batch, this.#questions]
    if (!this.realSteps.allowsRelabelling()) {
      for (let i = 0; i < slots.length; i++) this.#goals[i] = NONE
      return
    }
    for (let from = 0, to = 0; from < slots.length; from = to) {
      for (; to < slots.length && !questions.isFull; to++) {
        this.#firstPairs[to] = questions.count
        this.#goals[to] = random.uniform() < RELABELLED_SHARE && this.#canRelabel(slots[to]!) ? this.#drawGoal(slots[to]!) : NONE
        if (this.#goals[to] !== NONE) this.#addPairs(slots[to]!, this.#goals[to]!)
      }
      if (questions.count === 0) continue
      const answers = this.realSteps.ask()
      for (let i = from; i < to; i++) if (this.#goals[i] !== NONE) this.#rebuild(batch, i, answers)
    }
  }

  /** Puts the goals of the last `relabel` into its first `count` observations, or next observations. */
  writeGoals(observations: Float32Array, count: number): void {
    const { desired } = this.#options.layout
    for (let i = 0; i < count; i++)
      if (this.#goals[i] !== NONE) this.#questions.copyGoal(this.#goals[i]!, 'achieved', observations, i * this.#width + desired)
  }

  /** What goes with the buffer. */
  state(fields: StateFields): void {
    fields.array('successors', this.#successors)
    randomField(fields, 'goals', this.#options.random)
    this.realSteps.state(fields)
  }

  /** What goes with the buffer where the environments continue their episodes. */
  runningState(fields: StateFields): void {
    fields.array('episodeFirst', this.#first)
    fields.array('episodeLast', this.#last)
    this.realSteps.runningState(fields)
  }

  /** Whether all steps of the transition in `slot` have a known difference and their infos. */
  #canRelabel(slot: number): boolean {
    for (let step = 0, at = slot; step < this.#options.nStep && this.#successors[at]! >= 0; step++, at = this.#successors[at]!)
      if (!Number.isFinite(this.realSteps.differences[at]!) || this.realSteps.infos.get(at) === null) return false
    return true
  }

  #drawGoal(slot: number): number {
    let count = 0
    for (let next = this.#successors[slot]!; next >= 0 && count < FUTURE_STEPS; next = this.#successors[next]!) this.#future[count++] = next
    return count === 0 ? NONE : this.#future[this.#options.random.below(count)]!
  }

  /** One pair for each of up to n steps. A step that terminated gets a second one, with its real goal. */
  #addPairs(slot: number, goal: number): void {
    const { nStep } = this.#options
    for (let step = 0, at = slot; step < nStep && this.#successors[at]! >= 0; step++) {
      const [next, info] = [this.#successors[at]!, this.realSteps.infos.get(at)!]
      this.#questions.add(next, goal, 'achieved', info)
      if (this.#successors[next] === TERMINAL) this.#questions.add(next, at, 'desired', info)
      at = next
    }
  }

  #rebuild({ slots, nextSlots, rewards, discounts }: Relabelled, i: number, answers: GoalRewards): void {
    const { nStep, gamma } = this.#options
    let at = slots[i]!
    let sum = 0
    let discount = 1
    for (let step = 0, pair = this.#firstPairs[i]!; step < nStep && discount > 0 && this.#successors[at]! >= 0; step++, pair++) {
      sum += discount * (answers.rewards[pair]! + this.realSteps.differences[at]!)
      at = this.#successors[at]!
      // A termination that the real goal does not explain, such as a fall, happens under every goal.
      const hasFailed = this.#successors[at] === TERMINAL && !this.realSteps.ends(answers, pair + 1)
      discount = hasFailed || this.realSteps.ends(answers, pair) ? 0 : discount * gamma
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
}
