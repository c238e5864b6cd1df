/**
 * For hindsight replay: collects the pairs of achieved and desired goals for one call of `compute_reward` from a replay buffer's
 * observations, each with its step's info.
 */

import type { GoalLayout } from '../../envs/contract/goals.ts'
import type { ComputeRewards, GoalRewards } from '../../envs/contract/types.ts'
import type { FrameStore } from '../frames/store.ts'

/** The most goal values (1 MiB) in one call of `compute_reward`. The rest of a batch goes into another call. */
const CALL_VALUES = 262_144

export class GoalQuestions {
  readonly #layout: GoalLayout
  readonly #observations: FrameStore
  /** [pairs, 2, goal] */
  readonly #pairs: Float32Array
  #infos: Uint8Array[] = []

  /** `further` is the number of pairs that may still be added after `isFull` becomes true. */
  constructor(layout: GoalLayout, observations: FrameStore, further: number) {
    this.#layout = layout
    this.#observations = observations
    this.#pairs = new Float32Array(CALL_VALUES + 2 * layout.size * further)
  }

  get count(): number {
    return this.#infos.length
  }

  get isFull(): boolean {
    return 2 * this.#layout.size * this.count >= CALL_VALUES
  }

  /** Pairs the goal achieved in `slot` with the achieved or the desired goal of `goalSlot`. */
  add(slot: number, goalSlot: number, kind: 'achieved' | 'desired', info: Uint8Array): void {
    const at = 2 * this.#layout.size * this.count
    this.copyGoal(slot, 'achieved', this.#pairs, at)
    this.copyGoal(goalSlot, kind, this.#pairs, at + this.#layout.size)
    this.#infos.push(info)
  }

  /** Computes the rewards of the pairs added since the last call. */
  ask(computeRewards: ComputeRewards): GoalRewards {
    const infos = this.#infos
    this.#infos = []
    return computeRewards(this.#pairs.subarray(0, 2 * this.#layout.size * infos.length), infos)
  }

  copyGoal(slot: number, kind: 'achieved' | 'desired', into: Float32Array, to: number): void {
    this.#observations.copy(slot, this.#layout[kind], this.#layout.size, into, to)
  }
}
