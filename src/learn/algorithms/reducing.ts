/**
 * Helpers for an iteration that a group of peers makes together, averaging their gradients at every update. The algorithm is a generator:
 * it yields its contribution to an all-reduce, and resumes with the total.
 */
import type { GroupDescription, Part, Share } from '../../ports/group.ts'
import { ofPresent } from '../maths/absent.ts'
import type { Iteration } from './update.ts'

export type Reducing<Result> = Generator<Part, Result, Part>

/** The interface of an algorithm that can average gradients in a group. */
export interface GroupAlgorithm {
  readonly description: GroupDescription
  /**
   * Like `Algorithm.iterate`. The rollout is collected before the first yield. Whether it yields again depends only on the totals, so all
   * members yield equally often.
   */
  iterate(steps: number, share: Share): Reducing<Iteration>
  /** Adaptive state, other than the optimiser's, that must be equal on all members. */
  readonly adapted?: { numbers: readonly number[] }
}

const NO_VALUES = new Float32Array(0)

export function* summed(numbers: readonly number[]): Reducing<readonly number[]> {
  return [...(yield { weight: 0, sums: Float64Array.from(numbers), values: NO_VALUES }).sums]
}

/**
 * Runs the rest of `work` without other members: each total is its own contribution. `last` is the contribution that it has already
 * yielded.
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
 * variance. `unit` is the scale of the values, and multiplies the 1e-8 that prevents a division by 0.
 */
export function standardiseBy(
  values: Float32Array,
  [count = 0, sum = 0, squares = 0]: readonly number[],
  widen = (own: number) => own,
  unit = 1,
): void {
  if (count < 2) return
  const mean = sum / count
  const scale = Math.sqrt(widen(Math.max(0, squares - sum * mean) / (count - 1))) + 1e-8 * unit
  for (let i = 0; i < values.length; i++) values[i] = (values[i]! - mean) / scale
}
