/** The contract of policy heads: sample actions from the outputs of the last forward pass, score given ones, and carry derivatives back to the outputs. */
import type { Random } from '../../../ports/random.ts'

/** Int32Array [n] for a discrete action space, Float32Array [n, a] for a box or a composite one. */
export type Actions = Int32Array | Float32Array

export interface PolicyHead {
  /** Its samples are the policy. */
  readonly samples: true
  /** Elements of one action. */
  readonly width: number
  /** An array for `rows` actions. */
  allocate(rows: number): Actions
  /** One action per row of the last forward into `actions`. */
  sample(random: Random, actions: Actions): void
  /** The most probable action per row of the last forward into `actions`. */
  likeliest(actions: Actions): void
  /** What the environment is given for `actions`: the same, or with numbers clipped to their bounds (in an array that the next call overwrites). */
  executable(actions: Actions): Actions
  /** Log-probabilities of `actions` under the last forward into `logProbs` [n]; returns the mean entropy in nats. */
  evaluate(actions: Actions, logProbs: Float32Array): number
  /** Writes the output gradients for the last `evaluate`: from dL/d(log-probability) [n] and dL/d(entropy) of each sample. */
  backward(actions: Actions, dLogProbs: Float32Array, dEntropy: number): void
  /** A head of the same kind that works on other outputs, of `maxRows` rows at most. */
  on(outputs: Outputs, maxRows: number): PolicyHead
  /** Adds what is worth reporting to `statistics`. */
  describe(statistics: Record<string, number>): void
}

/** What whoever only acts needs of a head. */
export interface ActingHead extends Pick<PolicyHead, 'allocate' | 'sample' | 'likeliest' | 'executable'> {
  /** Whether its samples are the policy that was learned, and not just a way to explore. */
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
