/**
 * The common step of a synchronous round. From the parameters that all peers started with and each peer's change, it computes the
 * parameters that all peers continue with.
 *
 * For each parameter group, with the peers' changes d_i:
 *   r = mean |d_i|^2 / |mean d|^2    next = start + sqrt(r) mean d
 * The step therefore has the direction of the mean change, and the typical length of a single peer's change.
 *
 * Only +, -, *, / and square roots are used, in a fixed order, so peers with the same contributions in the same order get bit-identical
 * results.
 */
import type { Slice } from '../../ports/model.ts'
import { MAX_CHANGE_OVER_MEDIAN, MAX_CHANGE_OVER_PARAMETERS } from './limits.ts'

/** Parameters that share one step factor: a network head, a standalone parameter vector, or a layer. */
export interface ParameterGroup {
  readonly name: string
  readonly slices: readonly Slice[]
}

/** What a peer publishes in a round. */
export interface Contribution {
  /** How the peer's parameters changed in this round, [parameterCount]. */
  readonly change: Float32Array
  /**
   * The environment steps that the change was learned from. They are not used as a weight, because fewer steps already give a smaller
   * change.
   */
  readonly steps: number
}

export interface GroupStep {
  readonly name: string
  /**
   * The mean squared norm of the changes, divided by the squared norm of their mean. It is near 1 if all peers made the same change, and
   * near the number of peers if the changes are unrelated.
   */
  readonly r: number
  /** The factor by which the mean change is multiplied: sqrt(r). */
  readonly factor: number
}

export interface CommonStep {
  /** The number of accepted contributions. */
  readonly peers: number
  /** The indices of the rejected contributions: those without steps, with non-finite values, or with far too large a norm. */
  readonly refused: readonly number[]
  /** Environment steps by which every peer's schedules advance. */
  readonly steps: number
  /** `r` and `factor` averaged over the policy's parameters. */
  readonly r: number
  readonly factor: number
  readonly groups: readonly GroupStep[]
}

/** Groups slices by name: `value/dense1/kernel` belongs to `value`, and PyTorch's `actor.0.weight` to `actor.0`. */
export function parameterGroups(slices: readonly Slice[]): readonly ParameterGroup[] {
  const grouped = Map.groupBy(slices, ({ name }) => name.replace(/\/.*|\.[^./]*$/, ''))
  return [...grouped].map(([name, members]) => ({ name, slices: members }))
}

/** Writes `start` plus the common step into `next`, which must be another array. `contributions` are sorted by peer id. */
export function commonStep(
  groups: readonly ParameterGroup[],
  contributions: readonly Contribution[],
  start: Float32Array,
  next: Float32Array,
): CommonStep {
  const measured = contributions.map((contribution, place) => {
    const squares = groups.map(({ slices }) => squaredLength(contribution.change, slices))
    return { ...contribution, place, squares, square: sum(squares) }
  })
  const counted = plausible(measured, start.length + sum(groups.map(({ slices }) => squaredLength(start, slices))))
  const peers = counted.length
  next.fill(0)
  for (const { change } of counted) for (let i = 0; i < next.length; i++) next[i]! += change[i]!
  const stepped = groups.map(({ name, slices }, group) => {
    const together = squaredLength(next, slices)
    const r = together > 0 ? clamp((peers * sum(counted.map(({ squares }) => squares[group]!))) / together, 1, peers) : 1
    const factor = Math.sqrt(r)
    const ofSum = factor / Math.max(1, peers)
    for (const { offset, length } of slices) for (let i = offset; i < offset + length; i++) next[i] = start[i]! + ofSum * next[i]!
    return { name, r, factor }
  })
  const refused = measured.filter((one) => !counted.includes(one)).map(({ place }) => place)
  return { peers, refused, steps: sum(counted.map(({ steps }) => steps)), ...ofPolicy(groups, stepped), groups: stepped }
}

/**
 * Keeps the contributions of plausible size. `square` is a change's squared norm, and `scale` is the parameters' count plus their squared
 * norm.
 */
function plausible<T extends { readonly square: number; readonly steps: number }>(all: readonly T[], scale: number): readonly T[] {
  const within = (square: number, times: number, other: number) => square <= times * times * other
  const finite = all.filter(({ square, steps }) => steps > 0 && Number.isFinite(steps) && within(square, MAX_CHANGE_OVER_PARAMETERS, scale))
  // A zero change (all updates were skipped) is left out of the median. The lower median is used, so that one of only two changes can be
  // rejected.
  const moved = finite.flatMap(({ square }) => (square > 0 ? [square] : [])).sort((a, b) => a - b)
  const median = moved[(moved.length - 1) >> 1] ?? 0
  return finite.filter(({ square }) => within(square, MAX_CHANGE_OVER_MEDIAN, median))
}

/**
 * Matches the names of value networks in Grapevine, Stable-Baselines3 and CleanRL. It affects only the reported `r` and `factor`, not the
 * step.
 */
const OF_CRITIC = /value|critic/i

function ofPolicy(groups: readonly ParameterGroup[], stepped: readonly GroupStep[]): Pick<CommonStep, 'r' | 'factor'> {
  const hasPolicy = groups.some(({ name }) => !OF_CRITIC.test(name))
  const sizes = groups.map(({ name, slices }) => (hasPolicy && OF_CRITIC.test(name) ? 0 : sum(slices.map(({ length }) => length))))
  const mean = (of: 'r' | 'factor') => sum(stepped.map((step, i) => sizes[i]! * step[of])) / sum(sizes)
  return { r: mean('r'), factor: mean('factor') }
}

function squaredLength(vector: Float32Array, slices: readonly Slice[]): number {
  let square = 0
  for (const { offset, length } of slices) for (let i = offset; i < offset + length; i++) square += vector[i]! * vector[i]!
  return square
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)

const clamp = (value: number, least: number, most: number): number => Math.max(least, Math.min(most, value))
