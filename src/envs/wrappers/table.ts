/** The wrapper `table`: one part of an observation counts as a table, whose rows share their layers and their statistics. No value changes. */
import { GrapevineError } from '../../util/errors.ts'
import { readOptions } from '../options.ts'
import type { VectorEnvironment } from '../types.ts'
import { type Layer, overlay } from './layer.ts'
import { axesOf, spansOf } from './spans.ts'

/**
 * In `options`, `part` counts from 0. With `byElement` 1, each element of the table keeps statistics of its own, instead of each column.
 * Throws `option`.
 */
export function asTable(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>): Layer {
  const { part, byElement } = readOptions('table', options, { part: 0, byElement: 0 })
  const refuse = (need: string) => new GrapevineError('option', 'local', `The wrapper table needs ${need}.`, { id: 'table' })
  const space = inner.observationSpace
  const spans = spansOf(space)
  if (spans[part] === undefined) throw refuse(`a part from 0 to ${spans.length - 1}, not ${part}`)
  const axes = axesOf(space, part)
  if (spans[part].kind !== 'vector' || axes.length !== 2)
    throw refuse(`a part of rows and columns, and part ${part} has the shape [${axes}]`)
  if (byElement !== 0 && byElement !== 1) throw refuse('0 or 1 for byElement')
  const { name = 'observation', isSequence } = space.parts?.[part] ?? {}
  if (isSequence) return { environment: inner }
  const table = { name, kind: 'vector', shape: [spans[part].size], axes, table: byElement === 1 ? 'byElement' : 'byColumn' } as const
  const observationSpace = { ...space, shape: [space.low.length], parts: space.parts?.with(part, table) ?? [table] }
  return { environment: overlay(inner, { observationSpace }) }
}
