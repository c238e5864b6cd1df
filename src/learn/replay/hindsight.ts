/**
 * Hindsight experience replay with the `future` strategy [Andrychowicz et al. 2017, arXiv 1707.01495]. When transitions are read from the
 * replay buffer, most get a goal that was achieved later in their episode. Their n-step return, discount and next observation are rebuilt
 * for that goal, with one call of the environment for the batch.
 *
 * A relabelled reward is `compute_reward` for the new goal, plus the difference between the real reward and `compute_reward` for the real
 * goal. That difference is measured for every step soon after the step is stored. A step keeps its real goal until then, and permanently if
 * the difference cannot be measured.
 */

import type { GoalLayout } from '../../envs/contract/goals.ts'
import type { GoalRewards } from '../../envs/contract/types.ts'
import type { Scaling } from '../../envs/wrappers/layer.ts'
import { allocateShared } from '../../util/memory.ts'
import type { SeededRandom } from '../../util/random.ts'
import type { FrameStore } from '../frames/store.ts'
import { randomField, type StateFields, usedField } from '../state.ts'
import { GoalQuestions } from './goal-questions.ts'
import { PAIRS_COMPARED, type RealStep, RealSteps, type RealStepsOptions } from './real-steps.ts'

/** The share of transitions that are relabelled: four for each real one, as in the paper. */
const RELABELLED_SHARE = 0.8

/** The most steps ahead from which a goal is drawn. This bounds the time of a draw in long episodes. */
const FUTURE_STEPS = 500

/** Special successor values. NONE: no successor yet, or the episode was truncated. TERMINAL: the episode terminated here. */
const NONE = -1
const TERMINAL = -2

export interface HindsightOptions extends RealStepsOptions {
  readonly layout: GoalLayout
  readonly nStep: number
  readonly gamma: number
  readonly random: SeededRandom
  /** The observation normaliser that scales batches, if there is one. */
  readonly scaling: Pick<Scaling, 'count'> | null
}

/** The transitions being read, [n] each. */
export interface Relabelled {
  readonly slots: Int32Array
  readonly nextSlots: Int32Array
  readonly rewards: Float32Array
  readonly discounts: Float32Array
}

export class Hindsight {
  /** The number of recomputed returns that were not finite. Their transitions kept the real goal. */
  badRewards = 0
  readonly realSteps: RealSteps
  readonly #options: HindsightOptions
  readonly #width: number
  /** For each slot, the slot of the next observation in its episode. A successor is newer, so it is overwritten later. */
  readonly #successors: Int32Array
  /**
   * For each environment, the numbers (as counted by the buffer's `pushed`) of the first and the last observation of its running episode,
   * or NONE.
   */
  readonly #first: Float64Array
  readonly #last: Float64Array
  readonly #future = new Int32Array(FUTURE_STEPS)
  readonly #questions: GoalQuestions
  /**
   * For each transition being read, the slot whose achieved goal becomes its goal, or NONE. `#firstPairs` has the index of its first goal
   * pair.
   */
  readonly #goals: number[] = []
  readonly #firstPairs: number[] = []

  constructor(options: HindsightOptions, observations: FrameStore, capacity: number) {
    this.#options = options
    this.#width = observations.width
    this.#successors = new Int32Array(allocateShared(capacity * Int32Array.BYTES_PER_ELEMENT))
    this.#first = new Float64Array(options.rows).fill(NONE)
    this.#last = new Float64Array(options.rows).fill(NONE)
    this.#questions = new GoalQuestions(options.layout, observations, Math.max(options.nStep + 1, PAIRS_COMPARED))
    this.realSteps = new RealSteps(options, this.#questions, capacity)
  }

  /** Records that the buffer's observation `number` is the next one of environment `row`. */
  follow(row: number, number: number, isTerminal = false): void {
    const { length: capacity } = this.#successors
    const last = this.#last[row]!
    if (last === NONE) this.#first[row] = number
    else if (number - last < capacity) this.#successors[last % capacity] = number % capacity
    this.realSteps.arrive(row, last === NONE ? null : last, number, isTerminal)
    this.#successors[number % capacity] = isTerminal ? TERMINAL : NONE
    this.#last[row] = number
  }

  /** Records the step that environment `row` made from its last observation. */
  step(row: number, step: RealStep): void {
    this.realSteps.note(row, this.#last[row]! % this.#successors.length, step)
  }

  /** Ends the episode of environment `row`, so that its next observation begins a new one. */
  end(row: number): void {
    this.#first[row] = this.#last[row] = NONE
  }

  /**
   * Adds one step's observations to the normaliser with the achieved goals as desired ones. Otherwise a desired goal that never varies
   * would scale every relabelled goal out of range.
   */
  countGoals(observations: Float32Array): void {
    const { scaling, layout } = this.#options
    if (scaling === null) return
    const reached = observations.slice()
    for (let at = 0; at < reached.length; at += this.#width)
      reached.copyWithin(at + layout.desired, at + layout.achieved, at + layout.achieved + layout.size)
    scaling.count(reached)
  }

  /** How many of the most recent of the `pushed` observations may still get future goals. */
  unsettled(pushed: number): number {
    const oldest = this.#first.reduce((least, first) => (first === NONE ? least : Math.min(least, first)), pushed)
    return Math.min(
      pushed - Math.min(oldest, this.realSteps.oldestWaiting),
      FUTURE_STEPS * this.#options.rows,
      this.#successors.length >> 1,
    )
  }

  /**
   * Draws new goals, and rewrites the transitions' rewards, discounts and next slots for them. Call `writeGoals` afterwards. Passes on the
   * environment's errors.
   */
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

  /**
   * Writes the goals of the last `relabel` into the first `count` rows of `observations`, which may be the batch's observations or its next
   * observations.
   */
  writeGoals(observations: Float32Array, count: number): void {
    const { desired } = this.#options.layout
    for (let i = 0; i < count; i++)
      if (this.#goals[i] !== NONE) this.#questions.copyGoal(this.#goals[i]!, 'achieved', observations, i * this.#width + desired)
  }

  /** Saves or restores the state that belongs to the replay buffer's contents. `filled` is the number of slots in use. */
  state(fields: StateFields, filled: number): void {
    usedField(fields, 'successors', this.#successors, filled)
    randomField(fields, 'goals', this.#options.random)
    this.realSteps.state(fields, filled)
  }

  /** Saves or restores the state of the running episodes. Needed only if both the buffer and the environments are saved. */
  runningState(fields: StateFields): void {
    fields.array('episodeFirst', this.#first)
    fields.array('episodeLast', this.#last)
    this.realSteps.runningState(fields)
  }

  /** Whether every step of the transition in `slot` has a known reward difference and a stored info. */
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

  /** Adds one goal pair for each of up to n steps. A terminated step gets a second pair, with its real goal. */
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
