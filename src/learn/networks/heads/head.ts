/**
 * The interface of policy heads: they sample actions from the last forward pass, compute the log-probabilities of given actions, and
 * propagate derivatives back to the outputs.
 */
import type { RowRandom } from '../../../ports/random.ts'

/** Int32Array [n] for a discrete action space, Float32Array [n, a] for a box or a composite one. */
export type Actions = Int32Array | Float32Array

export interface PolicyHead {
  /** Always true: sampling from this head is the policy that is learned, not just a way to explore. Compare `ActingHead.samples`. */
  readonly samples: true
  /** Elements of one action. */
  readonly width: number
  /** An array for `rows` actions. */
  allocate(rows: number): Actions
  /** Samples one action per row of the last forward pass into `actions`. */
  sample(random: RowRandom, actions: Actions): void
  /** Writes the most probable action per row of the last forward pass into `actions`. */
  greedy(actions: Actions): void
  /**
   * The actions that the environment receives: `actions` itself, or a copy with continuous values clipped to their bounds, which the next
   * call overwrites.
   */
  executable(actions: Actions): Actions
  /** Writes the log-probabilities of `actions` under the last forward pass into `logProbs` [n]; returns the mean entropy in nats. */
  evaluate(actions: Actions, logProbs: Float32Array): number
  /**
   * Writes the output gradients for the last `evaluate`, given dL/d(log-probability) [n] and dL/d(entropy) of each sample. `dBarrier` is
   * dL/d(log-barrier) of each discrete component (maths/barrier.ts).
   */
  backward(actions: Actions, dLogProbs: Float32Array, dEntropy: number, dBarrier?: number): void
  /** A head of the same kind that works on other outputs. */
  on(outputs: Outputs): PolicyHead
  /** Adds this head's statistics, such as `train/std`. */
  describe(statistics: Record<string, number>): void
}

/** The part of a head that acting needs. */
export interface ActingHead extends Pick<PolicyHead, 'allocate' | 'sample' | 'greedy' | 'executable'> {
  /** Whether sampling from this head is the policy that was learned, and not just a way to explore. */
  readonly samples: boolean
}

/** The part of a network that heads work on. */
export interface Outputs {
  output(name: string): Float32Array
  outputGradient(name: string): Float32Array
}

/** The first `length` elements; the array itself where that is all of it. */
export function prefix<T extends Actions>(array: T, length: number): T {
  return array.length === length ? array : (array.subarray(0, length) as T)
}

/** A buffer that is reused between calls, and grows with the batches. */
export class Scratch {
  #values = new Float32Array(0)

  /** A view of `length` floats. They keep their values until a longer view is asked for. */
  first(length: number): Float32Array {
    if (this.#values.length < length) this.#values = new Float32Array(length)
    return prefix(this.#values, length)
  }
}
