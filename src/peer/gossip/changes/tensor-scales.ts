/**
 * How much each tensor of a model usually changes, relative to the whole model. PPO's policy often learns twenty times more slowly than its
 * critic. A limit or a direction that was taken over all parameters alike would then see only the critic, and leave the policy unprotected.
 * So the guard (guard.ts) measures each parameter in the scale of its own tensor.
 */

import { clamped } from '../../../average/changes.ts'
import type { Slice } from '../../../ports/model.ts'
import type { Random } from '../../../ports/random.ts'
import { sumOf } from '../../../util/numbers.ts'
import { LEAST_TENSOR_SCALE, SAMPLED_VALUES } from './limits.ts'

/** A change at the sampled parameters. */
export interface Sample {
  /** Each value, divided by the scale of its tensor. */
  readonly direction: Float32Array
  /** The norm of the values before that division, after which the larger policy changes of an honest fast peer would look too long. */
  readonly length: number
}

export class TensorScales {
  readonly #tensors: readonly Slice[]
  readonly #parameterCount: number
  /** The indices of the sampled parameters, which no other peer knows. */
  readonly #sampled: Uint32Array
  /** The index of each sampled parameter's tensor, or -1 for the critic's last layer, which is not among the tensors. */
  readonly #tensorOfSampled: Int32Array
  /** Each tensor's usual size of a change, divided by the root mean square of those sizes over all parameters. */
  #scales: readonly number[]

  constructor(tensors: readonly Slice[], parameterCount: number, random: Random) {
    this.#tensors = tensors
    this.#parameterCount = parameterCount
    this.#sampled = new Uint32Array(SAMPLED_VALUES).map(() => random.uniform() * parameterCount)
    this.#tensorOfSampled = Int32Array.from(this.#sampled, (at) =>
      tensors.findIndex(({ offset, length }) => at >= offset && at < offset + length),
    )
    this.#scales = tensors.map(() => 1)
  }

  /** `sizes` has the usual size of a change in each tensor. */
  update(sizes: readonly number[]): void {
    const ofModel = Math.sqrt(sumOf(this.#tensors.map(({ length }, i) => length * sizes[i]! * sizes[i]!)) / this.#parameterCount)
    this.#scales = sizes.map((size) => (ofModel > 0 ? Math.max(LEAST_TENSOR_SCALE, size / ofModel) : 1))
  }

  /** Samples a `change` [n]. */
  sample(change: Float32Array): Sample {
    const direction = new Float32Array(SAMPLED_VALUES)
    let squares = 0
    for (let i = 0; i < SAMPLED_VALUES; i++) {
      const [value, tensor] = [change[this.#sampled[i]!]!, this.#tensorOfSampled[i]!]
      direction[i] = tensor < 0 ? value : value / this.#scales[tensor]!
      squares += value * value
    }
    return { direction, length: Math.sqrt(squares) }
  }

  /**
   * Clips each of `values` in place to `most` times the scale of its tensor. The values belong to consecutive parameters from the index
   * `start` on, and wrap around to index 0.
   */
  clip(values: Float32Array, start: number, most: number): void {
    for (const [tensor, { offset, length }] of this.#tensors.entries()) {
      const limit = most * this.#scales[tensor]!
      for (const from of [offset - start, offset - start + this.#parameterCount])
        for (let i = Math.max(0, from); i < Math.min(values.length, from + length); i++) values[i] = clamped(values[i]!, limit)
    }
  }
}
