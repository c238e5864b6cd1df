/** The wrapper openBounds, for an observation part whose declared bounds say nothing about the scale of its values. */
import { type Options, readOptions, wrongOption } from '../contract/options/options.ts'
import { spansOf } from '../contract/spans.ts'
import type { VectorEnvironment } from '../contract/types.ts'
import { type Layer, overlay } from './layer.ts'

/** Declares the vector `part` (default 0) unbounded, so that normaliseObservations covers it. No value changes. */
export function openBounds(inner: VectorEnvironment, options: Options): Layer {
  const { part } = readOptions('openBounds', options, { part: 0 })
  const space = inner.observationSpace
  const span = spansOf(space)[part]
  if (span?.kind !== 'vector') throw wrongOption('openBounds', 'part', 'must be the index of a part of the observation that is no image')
  const opened = (bounds: Float32Array, bound: number) => bounds.slice().fill(bound, span.from, span.from + span.size)
  const [low, high] = [opened(space.low, Number.NEGATIVE_INFINITY), opened(space.high, Number.POSITIVE_INFINITY)]
  return { environment: overlay(inner, { observationSpace: { ...space, low, high } }) }
}
