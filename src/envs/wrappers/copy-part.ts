/** The wrapper `copyPart`: appends a copy of one part to the observation, so that a network can read that part in a second way. */
import { GrapevineError } from '../../util/errors.ts'
import { type Options, readOptions } from '../contract/options/options.ts'
import { axesOf, spansOf } from '../contract/spans.ts'
import type { BoxSpace, ObservationPart, VectorEnvironment } from '../contract/types.ts'
import { forEnded, type Layer, overlay } from './layer.ts'

/**
 * The wrapper's options. `part` is the index of the part to copy, from 0. If `flat` is 1, the copy is a flat vector. Otherwise the copy
 * keeps the part's axes, so that the wrapper `table` can transpose it.
 */
const OPTIONS = { part: 0, flat: 0 }

/**
 * The position and size, within the flat observation, of the part that is copied. Throws the error `option` if that part cannot be copied.
 */
export function copiedRun(space: BoxSpace, options: Options): { readonly from: number; readonly size: number } {
  const { part } = readOptions('copyPart', options, OPTIONS)
  const span = spansOf(space)[part]
  if (span?.kind === 'vector' && !span.rows?.isSequence) return { from: span.from, size: span.size }
  throw new GrapevineError('option', 'local', `The wrapper copyPart needs a Box that is no image, and part ${part} is none.`, {
    id: 'copyPart',
  })
}

export function copyPart(inner: VectorEnvironment, options: Options): Layer {
  const { count, observationSpace: space } = inner
  const [{ part, flat }, { from, size }] = [readOptions('copyPart', options, OPTIONS), copiedRun(space, options)]
  const [width, axes] = [space.low.length, axesOf(space, part)]
  const widen = (source: Float32Array, target: Float32Array, row: number): Float32Array => {
    const values = source.subarray(row * width, (row + 1) * width)
    target.set(values, row * (width + size))
    target.set(values.subarray(from, from + size), row * (width + size) + width)
    return target
  }
  const parts: readonly ObservationPart[] = space.parts ?? [{ name: 'observation', kind: 'vector', shape: [size], axes }]
  const name = `${parts[part]!.name}.${flat ? 'flat' : 'transposed'}`
  const mark = parts[part]!.isCriticOnly && { isCriticOnly: true as const }
  const copy: ObservationPart = { name, kind: 'vector', shape: [size], ...(flat ? { isCopy: true } : { axes }), ...mark }
  const bounds = (own: Float32Array) => widen(own, new Float32Array(width + size), 0)
  const [observations, finalObservations] = [new Float32Array(count * width), new Float32Array(count * width)]
  const environment = overlay(inner, {
    observationSpace: { ...space, shape: [width + size], low: bounds(space.low), high: bounds(space.high), parts: [...parts, copy] },
    reset(seed, target) {
      inner.reset(seed, observations)
      for (let row = 0; row < count; row++) widen(observations, target, row)
    },
    step(actions, out) {
      inner.step(actions, { ...out, observations, finalObservations })
      for (let row = 0; row < count; row++) widen(observations, out.observations, row)
      forEnded(out, (row) => widen(finalObservations, out.finalObservations, row))
    },
    restart(flags, target) {
      inner.restart?.(flags, observations)
      for (let row = 0; row < count; row++) if (flags[row] === 1) widen(observations, target, row)
    },
  })
  return { environment }
}
