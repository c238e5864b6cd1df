/**
 * The wrapper `image` makes one part of an observation an image of the shape [height, width, channels], and centres and scales each
 * channel. Frames that the environment has stacked become channels. A new run measures the options (learn/defaults/images.ts).
 */
import { type Options, readOptions, requireCount, wrongOption } from '../contract/options/options.ts'
import { spansOf } from '../contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { type ImageScale, scaleImage } from './image-scale.ts'
import { changingObservations, type Layer, overlay } from './layer.ts'
import { interleave, interleaved, type Planes } from './planes.ts'

interface Image {
  readonly space: BoxSpace
  /** Null if the channels are already last. */
  readonly planes: Planes | null
  readonly scale: ImageScale
}

/**
 * In `options`, `part` counts from 0. The part is read as [planes, height, width, the rest]. `frames` says how many frames its channels
 * hold. `centre`, `spread` and `fill` are a number, or a list with one for each channel of a frame. A value becomes
 * (value - centre) / spread, after `fill` has replaced 0 and the values that are not finite. Throws `option`.
 */
export function imageOf(inner: BoxSpace, { centre = 0, spread = 1, fill = 0, ...sizes }: Options): Image {
  const { part, ...counts } = readOptions('image', sizes, { part: 0, height: 0, width: 0, planes: 1, frames: 1 })
  for (const [name, count] of Object.entries(counts)) requireCount('image', name, count)
  const { height, width, planes, frames } = counts
  const { from = 0, size = 0 } = spansOf(inner)[part] ?? {}
  const channels = size / (height * width)
  if (size === 0 || channels % planes !== 0 || channels % frames !== 0)
    throw wrongOption('image', 'part', `must be the index of a part whose values fill ${height} x ${width} pixels in every plane and frame`)
  const byChannel = (name: string, given: unknown, least = Number.NEGATIVE_INFINITY): number[] => {
    const list = [given].flat() as number[]
    if (![1, channels / frames].includes(list.length) || !list.every((value) => Number.isFinite(value) && value > least))
      throw wrongOption('image', name, `must be a number${least === 0 ? ' above 0' : ''}, or a list with one for each channel`)
    return Array.from({ length: channels }, (_, channel) => list[channel % list.length]!)
  }
  const scale = {
    from,
    size,
    centres: byChannel('centre', centre),
    spreads: byChannel('spread', spread, 0),
    fills: byChannel('fill', fill),
  }
  const turned = planes === 1 ? null : { from, size, channels: planes, ...(channels > planes && { depth: channels / planes }) }
  const [low, high] = [interleaved(turned, inner.low), interleaved(turned, inner.high)]
  for (const bounds of [low, high])
    for (let i = 0; i < size; i++) bounds[from + i] = (bounds[from + i]! - scale.centres[i % channels]!) / scale.spreads[i % channels]!
  const { name = 'observation', isCriticOnly } = inner.parts?.[part] ?? {}
  const shape = [height, width, channels]
  const scaling = { offsets: scale.centres, factors: scale.spreads.map((each) => 1 / each), fills: scale.fills }
  const image = { name, kind: 'picture', shape, scaling, ownFrames: frames, ...(isCriticOnly && { isCriticOnly }) } as const
  const parts = inner.parts?.with(part, image) ?? [image]
  return { space: { ...inner, shape: parts.length === 1 ? shape : inner.shape, low, high, parts }, planes: turned, scale }
}

export function asImage(inner: VectorEnvironment, options: Options): Layer {
  const { space: observationSpace, planes, scale } = imageOf(inner.observationSpace, options)
  const width = observationSpace.low.length
  const source = new Float32Array(planes === null ? 0 : width)
  const apply = (values: Float32Array, row: number): void => {
    if (planes !== null) {
      const target = values.subarray(row * width, (row + 1) * width)
      source.set(target)
      interleave(planes, source, target)
    }
    scaleImage(scale, values, row * width)
  }
  return { environment: overlay(inner, { observationSpace, ...changingObservations(inner, apply) }) }
}
