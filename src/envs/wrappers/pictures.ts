/**
 * The wrapper scalePictures: scales images from their bounds, usually 0 to 255, to [0, 1]. Other parts of the observation are unchanged.
 */
import { GrapevineError } from '../../util/errors.ts'
import { readOptions } from '../contract/options/options.ts'
import { sizeOf } from '../contract/spaces.ts'
import { type Span, spansOf } from '../contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { changingObservations, type Layer, overlay } from './layer.ts'

/** An image's position in a flat row, and its lowest and highest possible value. */
export interface Brightness extends Pick<Span, 'from' | 'size'> {
  readonly low: number
  readonly high: number
}

/** The value range of every image part that has finite bounds, and that no wrapper has scaled yet. */
export function brightnesses(space: BoxSpace): readonly Brightness[] {
  return spansOf(space)
    .filter(({ kind }, i) => kind === 'picture' && space.parts![i]!.scaling === undefined)
    .map(({ from, size }) => {
      const [lows, highs] = [space.low.subarray(from, from + size), space.high.subarray(from, from + size)]
      return { from, size, low: lows.reduce((a, b) => Math.min(a, b)), high: highs.reduce((a, b) => Math.max(a, b)) }
    })
    .filter(({ low, high }) => Number.isFinite(low) && Number.isFinite(high) && low < high)
}

/** Maps each image linearly from its bounds to [0, 1]. The option `forCritics` says that a policy has none of these images. */
export function scalePictures(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>): Layer {
  readOptions('scalePictures', options, { forCritics: 0 })
  const { observationSpace } = inner
  const pictures = brightnesses(observationSpace)
  if (pictures.length === 0)
    throw new GrapevineError('wrapper', 'local', 'The wrapper scalePictures needs an image observation whose values have bounds.')
  const width = sizeOf(observationSpace)
  const apply = (values: Float32Array, row: number): void => {
    for (const { from, size, low, high } of pictures) {
      if (low === 0 && high === 1) continue
      const scale = 1 / (high - low)
      const start = row * width + from
      for (let i = start; i < start + size; i++) values[i] = (values[i]! - low) * scale
    }
  }
  const bounds = { low: observationSpace.low.slice(), high: observationSpace.high.slice() }
  for (const { from, size } of pictures) {
    bounds.low.fill(0, from, from + size)
    bounds.high.fill(1, from, from + size)
  }
  const spans = spansOf(observationSpace)
  const parts = observationSpace.parts!.map((part, i) => {
    const picture = pictures.find(({ from }) => from === spans[i]!.from)
    return picture ? { ...part, scaling: { offsets: [picture.low], factors: [1 / (picture.high - picture.low)] } } : part
  })
  return {
    environment: overlay(inner, { observationSpace: { ...observationSpace, ...bounds, parts }, ...changingObservations(inner, apply) }),
  }
}
