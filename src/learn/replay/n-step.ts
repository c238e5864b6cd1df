/**
 * Builds n-step transitions from a vector environment's steps, separately for each row: R = the sum of gamma^k r_k over m steps, plus
 * gamma^m times the value of the observation that follows. m = n within an episode. At an episode's end, the open steps are closed with a
 * smaller m, so none is lost. A terminated episode gets discount 0, and a truncated one bootstraps from its final observation. Nothing is
 * allocated per step. [Sutton and Barto 2018, 7.1; Horgan et al. 2018, arXiv 1803.00933, C]
 *
 * For each step, call follow(row, slot, value) with the observation, then act(row, action, qValue), then reward(row, r). At the end of an
 * episode, call terminate(row) or truncate(row, finalSlot, finalValue).
 */

import type { StateFields } from '../state.ts'

/** Receives the finished transitions. `slot` and `nextSlot` are the caller's identifiers for observations. */
export interface TransitionSink {
  /**
   * Taking `action` in `slot` earned `reward` (the m-step sum) and led to `nextSlot`. `discount` is gamma^m, or 0 after termination, in
   * which case `nextSlot` is `slot`. `tdError` comes from the actor's own values: reward + discount * value - qValue.
   */
  transition(slot: number, action: number, reward: number, discount: number, nextSlot: number, tdError: number): void
}

/** Builds the n-step transitions of one vector environment, and passes them to a `TransitionSink`. */
export class NStepTransitions {
  readonly #n: number
  readonly #gamma: number
  readonly #sink: TransitionSink
  /** The open steps, in one ring buffer per environment [environments, n]. */
  readonly #slots: Int32Array
  readonly #actions: Int32Array
  readonly #qValues: Float64Array
  readonly #returns: Float64Array
  readonly #discounts: Float64Array
  /** For each environment, the ring position of its oldest open step. `#open` has the number of open steps. */
  readonly #first: Int32Array
  readonly #open: Int32Array
  readonly #current: Int32Array

  constructor(environments: number, n: number, gamma: number, sink: TransitionSink) {
    this.#n = n
    this.#gamma = gamma
    this.#sink = sink
    this.#slots = new Int32Array(environments * n)
    this.#actions = new Int32Array(environments * n)
    this.#qValues = new Float64Array(environments * n)
    this.#returns = new Float64Array(environments * n)
    this.#discounts = new Float64Array(environments * n)
    this.#first = new Int32Array(environments)
    this.#open = new Int32Array(environments)
    this.#current = new Int32Array(environments)
  }

  /** The slot of the last observation that environment `row` has reached. */
  lastSlot(row: number): number {
    return this.#current[row]!
  }

  /** Environment `row` has reached the observation in `slot`, whose largest Q value is `value`. Closes the step of n steps ago. */
  follow(row: number, slot: number, value: number): void {
    this.#current[row] = slot
    if (this.#open[row] === this.#n) this.#closeOldest(row, slot, value)
  }

  /**
   * Opens a step for the action that environment `row` takes in its current observation. `qValue` is the actor's Q value of that action.
   */
  act(row: number, action: number, qValue: number): void {
    const at = row * this.#n + ((this.#first[row]! + this.#open[row]!) % this.#n)
    this.#slots[at] = this.#current[row]!
    this.#actions[at] = action
    this.#qValues[at] = qValue
    this.#returns[at] = 0
    this.#discounts[at] = 1
    this.#open[row]!++
  }

  /**
   * Closes the open steps with the value of the current observation, so that the next action begins its own transition. Call this before
   * `act`.
   */
  cut(row: number, value: number): void {
    this.truncate(row, this.#current[row]!, value)
  }

  /** Adds the last action's reward to all open steps of environment `row`. */
  reward(row: number, reward: number): void {
    const open = this.#open[row]!
    for (let k = 0; k < open; k++) {
      const at = row * this.#n + ((this.#first[row]! + k) % this.#n)
      this.#returns[at]! += this.#discounts[at]! * reward
      this.#discounts[at]! *= this.#gamma
    }
  }

  /** The episode terminated: closes all open steps with discount 0. */
  terminate(row: number): void {
    while (this.#open[row]! > 0) {
      const at = row * this.#n + this.#first[row]!
      this.#discounts[at] = 0
      this.#closeOldest(row, this.#slots[at]!, 0)
    }
  }

  /** The episode was truncated: closes all open steps with the value of its final observation. */
  truncate(row: number, finalSlot: number, finalValue: number): void {
    while (this.#open[row]! > 0) this.#closeOldest(row, finalSlot, finalValue)
  }

  /** Discards the open steps of environment `row`, because it was reset and their outcome is unknown. */
  forget(row: number): void {
    this.#open[row] = 0
  }

  state(fields: StateFields): void {
    fields.array('slots', this.#slots)
    fields.array('actions', this.#actions)
    fields.array('qValues', this.#qValues)
    fields.array('returns', this.#returns)
    fields.array('discounts', this.#discounts)
    fields.array('first', this.#first)
    fields.array('open', this.#open)
    fields.array('current', this.#current)
  }

  #closeOldest(row: number, nextSlot: number, value: number): void {
    const at = row * this.#n + this.#first[row]!
    const discount = this.#discounts[at]!
    const reward = this.#returns[at]!
    this.#first[row] = (this.#first[row]! + 1) % this.#n
    this.#open[row]!--
    const tdError = reward + (discount === 0 ? 0 : discount * value) - this.#qValues[at]!
    this.#sink.transition(this.#slots[at]!, this.#actions[at]!, reward, discount, nextSlot, tdError)
  }
}
