/**
 * The common step of a round: from the parameters that N peers began with and their contributions, the parameters that all go on with.
 * For each group of parameters, with the peers' changes d_i:
 *
 *   r = mean |d_i|^2 / |mean d|^2    next = start + sqrt(r) mean d
 *
 * So the step has the direction of the mean change, and the length of one peer's own.
 *
 * It is a pure function of +, -, *, / and square roots in a fixed order, so peers with the same contributions in the same order get the same bits.
 */
import type { Slice } from '../../ports/model.ts'
import { MAX_CHANGE_OVER_MEDIAN, MAX_CHANGE_OVER_PARAMETERS } from './limits.ts'

/** Parameters that share a step factor: a head, a free vector, or a layer. */
export interface ParameterGroup {
  readonly name: string
  readonly slices: readonly Slice[]
}

/** What a peer publishes in a round. */
export interface Contribution {
  /** [parameterCount] */
  readonly change: Float32Array
  /** Environment steps that it was learned from. They do not weigh it: fewer steps have made a shorter change already. */
  readonly steps: number
}

export interface GroupStep {
  readonly name: string
  /** Mean squared length of the changes over that of their mean: near 1 where all peers learned the same, near their number where changes differ. */
  readonly r: number
  /** The common step over the mean change. */
  readonly factor: number
}

export interface CommonStep {
  /** Contributions that counted. */
  readonly peers: number
  /** Places in the list of those that did not: without steps, not finite, or far too long. */
  readonly refused: readonly number[]
  /** Environment steps by which every peer's schedules advance. */
  readonly steps: number
  /** Of the policy: means over its parameters. */
  readonly r: number
  readonly factor: number
  readonly groups: readonly GroupStep[]
}

/** By their names: `value/dense1/kernel` belongs to `value`, and PyTorch's `actor.0.weight` to `actor.0`. */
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

/** `square`: the squared length of a change; `scale`: that of the parameters. */
function plausible<T extends { readonly square: number; readonly steps: number }>(all: readonly T[], scale: number): readonly T[] {
  const within = (square: number, times: number, other: number) => square <= times * times * other
  const finite = all.filter(({ square, steps }) => steps > 0 && Number.isFinite(steps) && within(square, MAX_CHANGE_OVER_PARAMETERS, scale))
  // A peer whose updates were all skipped says nothing about the others. Of two in the middle the shorter counts, so that one of two can be refused.
  const moved = finite.flatMap(({ square }) => (square > 0 ? [square] : [])).sort((a, b) => a - b)
  const median = moved[(moved.length - 1) >> 1] ?? 0
  return finite.filter(({ square }) => within(square, MAX_CHANGE_OVER_MEDIAN, median))
}

/** What value functions are called here, in Stable-Baselines3 and in CleanRL. It decides which groups sum up a step, and nothing of the step itself. */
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
