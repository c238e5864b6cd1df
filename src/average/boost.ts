/**
 * The boost of gossip: the factor by which a peer lengthens its change before it publishes a snapshot. The mean of N changes whose mutual
 * cosine is c is only 1 / sqrt(r) as long as each of them, where r = N / (1 + (N - 1) c). The boost is sqrt(2 r - 1), which also
 * makes up for the fewer minibatches of a divided rollout. Returns change little between sqrt(r) and 2 sqrt(r).
 */
import { arrayMaths } from '../engines/wasm/kernels/arrays.ts'
import type { Slice } from '../ports/model.ts'

/** The weight of the newest round in the running mean of a tensor's cosine. One cosine of a small tensor is mostly noise. */
const COSINE_WEIGHT = 0.1

/** The boost among `peers` whose changes have this mutual `cosine`. It is 1 for a peer alone, and for peers that all learn the same. */
export function boostOf(peers: number, cosine: number): number {
  const independent = peers / (1 + (peers - 1) * Math.max(0, cosine))
  return Math.sqrt(2 * independent - 1)
}

export function tensorOf(vector: Float32Array, { offset, length }: Slice): Float32Array {
  return vector.subarray(offset, offset + length)
}

/** Estimates, for each tensor, the cosine between this peer's change and the other peers' snapshots, as seen from this peer's start. */
export class Agreement {
  readonly cosines: Float64Array
  readonly #slices: readonly Slice[]
  #rounds = 0

  constructor(slices: readonly Slice[]) {
    this.#slices = slices
    this.cosines = new Float64Array(slices.length)
  }

  /** Adds a round. `change` and `other`, the difference to one other peer's snapshot, are [n]. */
  observe(change: Float32Array, other: Float32Array): void {
    const [maths, weight] = [arrayMaths(), Math.max(COSINE_WEIGHT, 1 / ++this.#rounds)]
    for (const [i, slice] of this.#slices.entries()) {
      const [mine, theirs] = [tensorOf(change, slice), tensorOf(other, slice)]
      const cosine = maths.dot(mine, theirs) / Math.sqrt(maths.dot(mine, mine) * maths.dot(theirs, theirs))
      if (Number.isFinite(cosine)) this.cosines[i]! += weight * (cosine - this.cosines[i]!)
    }
  }
}
