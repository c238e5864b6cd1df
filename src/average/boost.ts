/**
 * The weight with which every gossip peer adds one peer's change. The mean of N changes whose mutual cosine is c is only 1 / sqrt(r) as long as
 * each of them, where r = N / (1 + (N - 1) c). So the mean is boosted by sqrt(2 r), which also makes up for the fewer minibatches of a
 * divided rollout.
 */
import { arrayMaths } from '../engines/wasm/kernels/arrays.ts'
import type { Slice } from '../ports/model.ts'

/** The weight of the newest round in the running mean of a tensor's cosine. One cosine of a small tensor is mostly noise. */
const COSINE_WEIGHT = 0.1

/**
 * The weight of one change among `peers` whose changes have this mutual `cosine`. A change of many `iterations` has already gone most of
 * its way, so the boost would overshoot, and the weight falls to that of a plain mean.
 */
export function weightOf(peers: number, cosine: number, iterations = 1): number {
  const independent = peers / (1 + (peers - 1) * Math.max(0, cosine))
  return Math.min(1, Math.sqrt(Math.max(1, (2 * independent) / Math.max(1, iterations))) / peers)
}

export function tensorOf(vector: Float32Array, { offset, length }: Slice): Float32Array {
  return vector.subarray(offset, offset + length)
}

/** Estimates, for each tensor, the cosine between this peer's change and those of the other peers. */
export class Agreement {
  readonly cosines: Float64Array
  readonly #slices: readonly Slice[]
  #rounds = 0

  constructor(slices: readonly Slice[]) {
    this.#slices = slices
    this.cosines = new Float64Array(slices.length)
  }

  /** Adds a round. `change` and `other`, one other peer's change, are [n]. */
  observe(change: Float32Array, other: Float32Array): void {
    const [maths, weight] = [arrayMaths(), Math.max(COSINE_WEIGHT, 1 / ++this.#rounds)]
    for (const [i, slice] of this.#slices.entries()) {
      const [mine, theirs] = [tensorOf(change, slice), tensorOf(other, slice)]
      const cosine = maths.dot(mine, theirs) / Math.sqrt(maths.dot(mine, mine) * maths.dot(theirs, theirs))
      if (Number.isFinite(cosine)) this.cosines[i]! += weight * (cosine - this.cosines[i]!)
    }
  }
}
