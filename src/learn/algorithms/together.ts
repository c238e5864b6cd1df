/** What algorithms need to make an iteration together with others: they yield their part, and continue with the total. */
import type { GroupDescription, Part, Share } from '../../ports/group.ts'
import { ofPresent } from '../maths/absent.ts'
import type { Iteration } from './update.ts'

export type Together<Result> = Generator<Part, Result, Part>

/** The side of an algorithm that can average gradients. */
export interface GroupAlgorithm {
  readonly description: GroupDescription
  /** As `Algorithm.iterate`. It has collected when it yields first, and whether it yields again depends on totals alone. */
  iterate(steps: number, share: Share): Together<Iteration>
  /** Beside the optimiser's state, what members must hold alike. */
  readonly adapted?: { numbers: readonly number[] }
}

const NO_VALUES = new Float32Array(0)

export function* summed(numbers: readonly number[]): Together<readonly number[]> {
  return [...(yield { weight: 0, sums: Float64Array.from(numbers), values: NO_VALUES }).sums]
}

/** Ends what is left of `work` without other members. `last`: the part that it has yielded already. */
export function alone<Result>(work: Together<Result>, last?: Part): Result {
  let next = work.next(last!)
  while (!next.done) next = work.next(next.value)
  return next.value
}

/** Count, sum and sum of squares over the rows of present agents. */
export function powerSums(values: Float32Array, absent: Uint8Array | null = null): readonly [number, number, number] {
  const present = ofPresent(values, absent)
  let [sum, squares] = [0, 0]
  for (let i = 0; i < present.length; i++) {
    sum += present[i]!
    squares += present[i]! * present[i]!
  }
  return [present.length, sum, squares]
}

/** As `standardise`, by the `powerSums` of all members. `widen` may raise their variance. `unit`: what counts as a size of 1. */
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
