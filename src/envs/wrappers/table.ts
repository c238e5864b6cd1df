/**
 * The wrapper `table` marks one two-dimensional part of an observation as a table with one row per item. The network applies the same
 * layers to every row, and by default the rows share their normalisation statistics.
 */
import { GrapevineError } from '../../util/errors.ts'
import { readOptions } from '../contract/options/options.ts'
import { axesOf, spansOf } from '../contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { rearranged } from './grid.ts'
import type { Layer } from './layer.ts'
import { interleaved, type Planes } from './planes.ts'

/**
 * The observation space after the wrapper `table`. In `options`, `part` is the index of the part, from 0. If `byElement` is 1, each element
 * of the table has its own normalisation statistics, instead of each column. If `turned` is 1, the part is transposed, and the returned
 * `planes` locates it. Throws the error `option` for invalid options.
 */
export function tableOf(
  space: BoxSpace,
  options: Readonly<Record<string, unknown>>,
): { readonly space: BoxSpace; readonly planes: Planes | null } {
  const { part, byElement, turned } = readOptions('table', options, { part: 0, byElement: 0, turned: 0 })
  const refuse = (need: string) => new GrapevineError('option', 'local', `The wrapper table needs ${need}.`, { id: 'table' })
  const spans = spansOf(space)
  if (spans[part] === undefined) throw refuse(`a part from 0 to ${spans.length - 1}, not ${part}`)
  const axes = axesOf(space, part)
  if (spans[part].kind !== 'vector' || axes.length !== 2)
    throw refuse(`a part of rows and columns, and part ${part} has the shape [${axes}]`)
  if ([byElement, turned].some((flag) => flag !== 0 && flag !== 1)) throw refuse('0 or 1 for byElement and turned')
  const { name = 'observation', isSequence, isCriticOnly } = space.parts?.[part] ?? {}
  if (isSequence) return { space, planes: null }
  const { from, size } = spans[part]
  const planes = turned ? { from, size, channels: axes[0]! } : null
  const table = {
    name,
    kind: 'vector',
    shape: [size],
    axes: turned ? axes.toReversed() : axes,
    table: byElement ? 'byElement' : 'byColumn',
    ...(isCriticOnly && { isCriticOnly }),
  } as const
  const parts = space.parts?.with(part, table) ?? [table]
  const [low, high] = [interleaved(planes, space.low), interleaved(planes, space.high)]
  return { planes, space: { ...space, shape: [space.low.length], low, high, parts } }
}

export function asTable(inner: VectorEnvironment, options: Readonly<Record<string, unknown>>): Layer {
  return rearranged(inner, tableOf(inner.observationSpace, options))
}
