/**
 * Minibatches of demonstrated steps. Steps are drawn uniformly or, for a recurrent network, as sequences that continue from one minibatch
 * to the next.
 */

import type { Memory } from '../../engines/engine.ts'
import { allocateActions } from '../../envs/contract/buffers.ts'
import type { Space } from '../../envs/contract/types.ts'
import type { Demonstration } from '../../ports/demonstrations.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import type { SeededRandom } from '../../util/random.ts'
import { product } from '../../util/shapes.ts'
import type { Actions } from '../networks/heads/head.ts'
import { stepsOf } from './items.ts'

export const BATCH_ROWS = 128

/** The parallel sequences in a recurrent minibatch, which leaves 16 steps for each. */
const SEQUENCES = 8

export class Batches {
  readonly observations: Float32Array
  readonly actions: Actions
  readonly masks: Uint8Array | null
  readonly memory: Memory | null = null
  readonly #random: SeededRandom
  readonly #episodes: readonly Demonstration[]
  /** The episode index of each step, so that episodes are drawn in proportion to their length. */
  readonly #owners: Int32Array
  readonly #cursors: { readonly episode: Demonstration; step: number }[] = []

  constructor(episodes: readonly Demonstration[], space: Space, { input, memory: units }: NetworkSpec, random: SeededRandom) {
    const { masks, rewards } = episodes[0]!
    this.observations = new Float32Array(BATCH_ROWS * product(input))
    this.actions = allocateActions(space, BATCH_ROWS)
    this.masks = masks && new Uint8Array((BATCH_ROWS * masks.length) / (rewards.length + 1))
    this.#random = random
    this.#episodes = episodes
    this.#owners = new Int32Array(stepsOf(episodes))
    for (let i = 0, at = 0; i < episodes.length; at += episodes[i++]!.rewards.length)
      this.#owners.fill(i, at, at + episodes[i]!.rewards.length)
    if (units === undefined) return
    const states = new Float32Array(SEQUENCES * units)
    this.memory = { states, after: states.slice(), begins: new Uint8Array(BATCH_ROWS) }
  }

  /** Fills `observations`, `actions`, `masks` and `memory` with the next minibatch. */
  draw(): void {
    const { memory } = this
    memory?.states.set(memory.after!)
    for (let row = 0; row < BATCH_ROWS; row++) {
      const { episode, step } = memory === null ? this.#any() : this.#following(row % SEQUENCES)
      if (memory !== null) memory.begins![row] = Number(step === 0)
      episode.observe(step, this.observations, row)
      copyRow(episode.actions, step, this.actions, row)
      if (this.masks !== null) copyRow(episode.masks!, step, this.masks, row)
    }
  }

  #any() {
    const episode = this.#episodes[this.#owners[this.#random.below(this.#owners.length)]!]!
    return { episode, step: this.#random.below(episode.rewards.length) }
  }

  #following(sequence: number) {
    const cursor = this.#cursors[sequence]
    if (cursor !== undefined && ++cursor.step < cursor.episode.rewards.length) return cursor
    this.#cursors[sequence] = { episode: this.#episodes[this.#random.below(this.#episodes.length)]!, step: 0 }
    return this.#cursors[sequence]
  }
}

function copyRow(from: ArrayLike<number>, step: number, into: Actions | Uint8Array, row: number): void {
  const width = into.length / BATCH_ROWS
  for (let k = 0; k < width; k++) into[row * width + k] = from[step * width + k]!
}
