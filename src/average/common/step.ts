/**
 * The common step of a round: from the parameters that all peers began with and their contributions, the parameters that all go on with. It is a pure
 * function of +, -, *, / and square roots in a fixed order, so every peer that has the same contributions in the same order gets the same bits.
 */
import type { Slice } from '../../ports/learner.ts'

/** Parameters that share a step factor: a head, a free vector, or a layer of the torso. */
export interface ParameterGroup {
  readonly name: string
  readonly slices: readonly Slice[]
}

/** Numbers of a report at most. */
export const MAX_REPORT_FLOATS = 32

/** What a peer publishes in a round. */
export interface Contribution {
  /** [parameterCount] */
  readonly change: Float32Array
  /** Environment steps that it was learned from. */
  readonly steps: number
  /** What the rule needs beside the change; may be empty. */
  readonly report: Float32Array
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
  /** Places in the list of those that did not: not finite, or far longer than the others. */
  readonly refused: readonly number[]
  /** Environment steps by which every peer's schedules advance. */
  readonly steps: number
  /** Of the policy: the figures to show. */
  readonly r: number
  readonly factor: number
  readonly groups: readonly GroupStep[]
}

/** By the first part of their names: `value/dense1/kernel` belongs to `value`. */
export function parameterGroups(slices: readonly Slice[]): readonly ParameterGroup[] {
  return [...Map.groupBy(slices, ({ name }) => name.split(/[/.]/)[0]!)].map(([name, members]) => ({ name, slices: members }))
}

/** Writes `start` plus the common step into `next`, which must be another array. `contributions` are sorted by peer id. */
export function commonStep(
  groups: readonly ParameterGroup[],
  contributions: readonly Contribution[],
  start: Float32Array,
  next: Float32Array,
): CommonStep {
  const counts = ({ change, steps }: Contribution) => steps > 0 && change.every(Number.isFinite)
  const counted = contributions.filter(counts)
  const steps = counted.reduce((sum, one) => sum + one.steps, 0)
  const stepped = groups.map(({ name, slices }) => {
    let each = 0
    let together = 0
    for (const { offset, length } of slices) {
      for (let i = offset; i < offset + length; i++) {
        let mean = 0
        for (const one of counted) {
          mean += (one.steps / steps) * one.change[i]!
          each += (one.steps / steps) * one.change[i]! * one.change[i]!
        }
        next[i] = mean
        together += mean * mean
      }
    }
    const r = together > 0 ? Math.min(each / together, counted.length) : 1
    const factor = Math.sqrt(r)
    for (const { offset, length } of slices) for (let i = offset; i < offset + length; i++) next[i] = start[i]! + factor * next[i]!
    return { name, r, factor }
  })
  const { r, factor } = stepped[0]!
  return { peers: counted.length, refused: contributions.flatMap((one, i) => (counts(one) ? [] : [i])), steps, r, factor, groups: stepped }
}
