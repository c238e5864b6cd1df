/** What stands where in a row of observations, for wrappers that treat pictures and vectors differently. */
import type { BoxSpace } from '../types.ts'

export interface Span {
  readonly kind: 'vector' | 'picture'
  readonly from: number
  readonly size: number
  readonly shape: readonly number[]
}

/** One for each part, in order; a space without parts is one vector of its shape. */
export function spansOf({ shape, low, parts }: BoxSpace): readonly Span[] {
  if (parts === undefined) return [{ kind: 'vector', from: 0, size: low.length, shape }]
  let from = 0
  return parts.map((part) => {
    const size = part.shape.reduce((product, length) => product * length, 1)
    const span = { kind: part.kind, from, size, shape: part.shape }
    from += size
    return span
  })
}

/** The shape of a part before it was flattened. */
export function axesOf(space: BoxSpace, part: number): readonly number[] {
  const { axes, shape } = space.parts?.[part] ?? space
  return axes ?? shape
}

/** Vectors that are not between 0 and 1 by their bounds, as choices and flags are, which networks read as they stand. */
export function openVectors(space: BoxSpace): readonly Span[] {
  const isOpen = ({ kind, from, size }: Span): boolean => {
    const lies = (bounds: Float32Array) => bounds.subarray(from, from + size).every((bound) => bound >= 0 && bound <= 1)
    return kind === 'vector' && !(lies(space.low) && lies(space.high))
  }
  return spansOf(space).filter(isOpen)
}

/** What normaliseObservations works on: everything of an observation that is of a piece; of several parts the open vectors, where there are any. */
export function normalisedSpans(space: BoxSpace): readonly Span[] {
  const open = openVectors(space)
  return spansOf(space).length > 1 && open.length > 0 ? open : [{ kind: 'vector', from: 0, size: space.low.length, shape: space.shape }]
}
