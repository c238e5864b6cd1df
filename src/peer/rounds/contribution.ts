/**
 * Packs a group member's result of one training round into the two arrays that the members exchange. `sums` has the figures listed in
 * NOTED, and then the normaliser statistics. `values` has the member's parameter change. While the members may have started from different
 * parameters, the starting parameters follow the change.
 */
import type { Part } from '../../ports/group.ts'
import type { PeerId } from '../../ports/network.ts'
import type { Normaliser } from '../../ports/replica.ts'
import { MAX_COUNT } from './limits.ts'

/**
 * `steps` counts the environment steps of the round. `scheduleSteps` is the position of the hyperparameter schedules at the round's start,
 * and `digest` is a hash of the starting parameters. `iterationMs` and `waitMs` are running means of the member's time per iteration and of
 * its wait for the others (pace.ts).
 */
const NOTED = ['steps', 'scheduleSteps', 'digest', 'iterationMs', 'waitMs'] as const

type Noted = Readonly<Record<(typeof NOTED)[number], number>>

export interface Contributed extends Noted {
  readonly author: PeerId
  readonly body: { readonly change: Float32Array; readonly normalisers: readonly Normaliser[]; readonly start: Float32Array | null }
}

export function packed(own: Contributed): Part {
  const { change, normalisers, start } = own.body
  const values = new Float32Array(change.length + (start?.length ?? 0))
  values.set(change)
  values.set(start ?? [], change.length)
  const moments = normalisers.flatMap(({ count, mean, m2 }) => [count, ...mean, ...m2])
  return { weight: 1, sums: Float64Array.from([...NOTED.map((name) => own[name]), ...moments]), values }
}

/**
 * The inverse of `packed`. The numbers must be finite, and as many as those of `packed(like)`. Returns null if they are impossible: a count
 * or time that is negative or above MAX_COUNT, a fractional count, or a negative sum of squares.
 */
export function unpacked(author: PeerId, { sums, values }: Part, like: Contributed): Contributed | null {
  const noted = Object.fromEntries(NOTED.map((name, i) => [name, sums[i]])) as Noted
  let end: number = NOTED.length
  const normalisers = like.body.normalisers.map(({ mean: { length } }) => {
    const at = end
    end += 1 + 2 * length
    return { count: sums[at]!, mean: sums.slice(at + 1, end - length), m2: sums.slice(end - length, end) }
  })
  const counts = [noted.steps, noted.scheduleSteps, ...normalisers.map(({ count }) => count)]
  const isInRange = [...counts, noted.iterationMs, noted.waitMs].every((value) => value >= 0 && value <= MAX_COUNT)
  if (!isInRange || !counts.every(Number.isInteger) || normalisers.some(({ m2 }) => m2.some((value) => value < 0))) return null
  const { length } = like.body.change
  return { ...noted, author, body: { change: values.subarray(0, length), normalisers, start: like.body.start && values.subarray(length) } }
}
