/**
 * Helpers for an iteration that a group of peers makes together, averaging their gradients at every update. The algorithm is a generator:
 * it yields its contribution to an all-reduce, and resumes with the total.
 */
import { arrayMaths } from '../../engines/wasm/kernels/arrays.ts'
import type { GroupDescription, GroupState, Part, Share } from '../../ports/group.ts'
import { ofPresent } from '../maths/absent.ts'
import type { IterationSizes } from '../sizes/sizes.ts'
import type { Iteration } from './update.ts'

export type Reducing<Result> = Generator<Part, Result, Part>

/** What a member or a shard is asked to do in one iteration. */
export interface Assignment extends Share {
  readonly sizes: IterationSizes
  /** The position of the schedules in steps. `rateFactor` multiplies the learning rate. */
  readonly scheduleAt: number
  readonly rateFactor: number
  /** Whether other peers take part, rather than only this peer's shards. */
  readonly inGroup: boolean
  /** Whether the step limit allows another rollout after this one. */
  readonly needsMore: boolean
}

/** The interface of an algorithm that can average gradients in a group. */
export interface GroupAlgorithm {
  readonly description: GroupDescription
  /** Like `description`, for an iteration with these `sizes`. Absent if the sizes never change. */
  describe?(sizes: IterationSizes): GroupDescription
  /**
   * Like `Algorithm.iterate`, but yields at each all-reduce. The rollout is collected before the first yield. Whether the generator yields
   * again depends only on the totals, so all members yield equally often.
   */
  iterate(steps: number, assignment: Assignment): Reducing<Iteration>
  /** Adaptive state, other than the optimiser's, that must be equal on all members. */
  readonly adapted?: { numbers: readonly number[] }
}

const NO_VALUES = new Float32Array(0)

/**
 * A marker that the shards of a gossip peer yield after collecting a rollout. The first shard then applies the changes that other peers
 * have sent (`UpdateStep.takeArrivals`), and all shards resume with its parameters.
 */
export const ARRIVALS: Part = { weight: 0, sums: new Float64Array(0), values: NO_VALUES }

export function* summed(numbers: readonly number[]): Reducing<readonly number[]> {
  return [...(yield { weight: 0, sums: Float64Array.from(numbers), values: NO_VALUES }).sums]
}

/**
 * The total of an all-reduce: sums the contributions' `weight` and `sums`, and takes the weighted mean of their `values`. With no
 * contributions, it returns zeros in the shape of `like`. `values` receives the mean, and must hold zeros.
 */
export function sumOf(parts: readonly Part[], like: GroupState, values: Float32Array = new Float32Array(like.values.length)): Part {
  const weight = parts.reduce((sum, part) => sum + part.weight, 0)
  const sums = new Float64Array(like.sums.length)
  for (const part of parts) {
    for (let i = 0; i < sums.length; i++) sums[i]! += part.sums[i]!
    if (part.weight > 0) arrayMaths().axpy(values, part.weight / weight, part.values)
  }
  return { weight, sums, values }
}

/**
 * Runs the rest of `work` without other members, so each all-reduce returns the contribution unchanged. `last` is the contribution that
 * `work` has already yielded.
 */
export function alone<Result>(work: Reducing<Result>, last?: Part): Result {
  let next = work.next(last!)
  while (!next.done) next = work.next(next.value)
  return next.value
}

/** Count, sum and sum of squares over the rows that are not flagged `absent`. */
export function powerSums(values: Float32Array, absent: Uint8Array | null = null): readonly [number, number, number] {
  const present = ofPresent(values, absent)
  let [sum, squares] = [0, 0]
  for (let i = 0; i < present.length; i++) {
    sum += present[i]!
    squares += present[i]! * present[i]!
  }
  return [present.length, sum, squares]
}

/**
 * Scales `values` in place to mean 0 and standard deviation 1, using the summed `powerSums` of all members. `widen` may raise their
 * variance. `unit` is the scale of the values, and multiplies the 1e-8 that prevents a division by 0. Returns the divisor.
 */
export function standardiseBy(values: Float32Array, sums: readonly number[], widen = (own: number) => own, unit = 1): number {
  const [count = 0, sum = 0] = sums
  if (count < 2) return 1
  const mean = sum / count
  const scale = Math.sqrt(widen(varianceOf(sums))) + 1e-8 * unit
  for (let i = 0; i < values.length; i++) values[i] = (values[i]! - mean) / scale
  return scale
}

/** The sample variance, from `powerSums`. */
export function varianceOf([count = 0, sum = 0, squares = 0]: readonly number[]): number {
  return Math.max(0, squares - sum * (sum / count)) / (count - 1)
}
