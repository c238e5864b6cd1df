/**
 * The wrapper `grid` reshapes one part of an observation, such as a board, to [height, width, channels], so that the network reads that
 * part with convolutions.
 */
import { GrapevineError } from '../../util/errors.ts'
import { type Options, readOptions } from '../contract/options/options.ts'
import { spansOf } from '../contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { changingObservations, type Layer, overlay } from './layer.ts'
import { interleave, interleaved, type Planes } from './planes.ts'

/**
 * The observation space after the wrapper `grid`. In `options`, `part` counts from 0 and `channelsFirst` is 0 or 1. A `scale` above 0 sets
 * the part's bounds to 0 and `scale`, which the wrapper scalePictures then maps to 0 and 1; with 0, the part keeps its bounds. The returned
 * `planes` is null if the channels are already last. Throws `option`.
 */
export function gridOf(inner: BoxSpace, options: Options): { readonly space: BoxSpace; readonly planes: Planes | null } {
  const { part, height, width, channelsFirst, scale } = readOptions('grid', options, {
    part: 0,
    height: 0,
    width: 0,
    channelsFirst: 0,
    scale: 0,
  })
  const refuse = (need: string) => new GrapevineError('option', 'local', `The wrapper grid needs ${need}.`, { id: 'grid' })
  const spans = spansOf(inner)
  if (spans[part] === undefined) throw refuse(`a part from 0 to ${spans.length - 1}, not ${part}`)
  const { from, size } = spans[part]
  const channels = size / (height * width)
  const shape = [height, width, channels]
  if (!shape.every((length) => Number.isInteger(length) && length >= 1))
    throw refuse(`a height and a width that divide the ${size} values of part ${part}, not ${height} and ${width}`)
  if (scale < 0 || ![0, 1].includes(channelsFirst)) throw refuse('a scale of at least 0, and 0 or 1 for channelsFirst')
  const planes = channelsFirst === 1 ? { from, size, channels } : null
  const bounds = (own: Float32Array, scaled: number) => {
    const moved = interleaved(planes, own)
    return scale > 0 ? moved.fill(scaled, from, from + size) : moved
  }
  const { name = 'observation', isCriticOnly } = inner.parts?.[part] ?? {}
  const grid = { name, kind: 'picture', shape, isGrid: true, ...(isCriticOnly && { isCriticOnly }) } as const
  const parts = inner.parts?.with(part, grid) ?? [grid]
  return {
    planes,
    space: { ...inner, shape: parts.length === 1 ? shape : inner.shape, low: bounds(inner.low, 0), high: bounds(inner.high, scale), parts },
  }
}

export function asGrid(inner: VectorEnvironment, options: Options): Layer {
  return rearranged(inner, gridOf(inner.observationSpace, options))
}

/** Wraps `inner` so that it has the given observation space, and so that the part that `planes` locates is transposed to channels-last. */
export function rearranged(inner: VectorEnvironment, { space: observationSpace, planes }: ReturnType<typeof gridOf>): Layer {
  if (planes === null || planes.channels === 1) return { environment: overlay(inner, { observationSpace }) }
  const source = new Float32Array(observationSpace.low.length)
  const transpose = (values: Float32Array, row: number): void => {
    const target = values.subarray(row * source.length, (row + 1) * source.length)
    source.set(target)
    interleave(planes, source, target)
  }
  return { environment: overlay(inner, { observationSpace, ...changingObservations(inner, transpose) }) }
}
