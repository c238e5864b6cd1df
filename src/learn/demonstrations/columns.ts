/** Pure functions that say which arrays of a demonstration file hold the observations and actions, and how each maps to our flat rows. */
import { CHOICES_MAX } from '../../envs/contract/options/integers.ts'
import { sizeOf } from '../../envs/contract/spaces.ts'
import type { BoxSpace, Space } from '../../envs/contract/types.ts'
import { product } from '../../util/shapes.ts'

export interface Column {
  /** The suffix of the array's name: empty, or "/KEY" for each level of a Dict or Tuple. */
  readonly path: string
  /** The shape of one step's value. */
  readonly shape: readonly number[]
  /** For discrete values: each element's number of options, and its first value. */
  readonly choices?: { readonly counts: readonly number[]; readonly starts: readonly number[] }
  /** An image whose channels come first in the file. */
  readonly channelsFirst?: boolean
  /** A Sequence as [rows, values + 1], with a flag at the end of each row. A file may be padded to any number of rows. */
  readonly isSequence?: true
}

/** A Gymnasium space, as the Python bridge's stored_spaces.py serialises it. */
interface Stored {
  readonly kind: string
  readonly keys?: readonly (string | number)[]
  readonly parts?: readonly Stored[]
  readonly shape?: readonly number[]
  readonly n?: unknown
  readonly start?: unknown
  readonly dtype?: string
  readonly rounded?: true
  readonly low?: readonly string[]
  readonly high?: readonly string[]
}

/** Whether a file's rows of shape `found` match the column. A row may also be flat, or have further axes of length 1. */
export function fitsColumn(column: Column, found: readonly number[]): boolean {
  const { shape } = asFound(column, found)
  return [shape, [product(shape)]].some((axes) => squeezed(axes) === squeezed(found))
}

/**
 * Adapts `column` to a file whose rows have the shape `found`. Stable-Baselines3 stores images with their channels first, even if the
 * environment has them last. A Sequence takes the number of rows to which the file is padded.
 */
export function asFound(column: Column, found: readonly number[]): Column {
  if (column.isSequence) return found.length === 2 && found[1] === column.shape[1] ? { ...column, shape: found } : column
  const [height, width, channels] = column.shape
  if (column.shape.length !== 3 || column.channelsFirst || squeezed(found) === squeezed(column.shape)) return column
  const shape = [channels!, height!, width!]
  return column.choices === undefined && squeezed(found) === squeezed(shape) ? { ...column, shape, channelsFirst: true } : column
}

const squeezed = (axes: readonly number[]) => String(axes.filter((size) => size !== 1))

/** `stored` is the Gymnasium space. It is undefined for a non-Python environment, whose observations are one array. */
export function observationColumns(space: BoxSpace, stored: unknown): Column[] {
  const sequences = (space.parts ?? []).filter(({ isSequence }) => isSequence)
  const nextSequence = (path: string): Column => ({ path, shape: sequences.shift()!.axes!, isSequence: true })
  if (stored === undefined)
    return [sequences.length === 1 && space.parts!.length === 1 ? nextSequence('') : { path: '', shape: space.axes ?? space.shape }]
  const all = leavesOf(stored as Stored).map(([path, leaf]) => (leaf.kind === 'Sequence' ? nextSequence(path) : columnOf(path, leaf)))
  const width = all.reduce((sum, { shape, choices }) => sum + (choices?.counts.reduce((a, b) => a + b, 0) ?? product(shape)), 0)
  const seen = all.filter(({ path, shape }) => product(shape) > 0 && (path !== '/action_mask' || width === sizeOf(space)))
  return seen.map((column, i) => {
    const part = space.parts?.[i]
    const channelsFirst = part?.kind === 'picture' && column.shape.length === 3 && String(part.shape) !== String(column.shape)
    return { ...column, channelsFirst }
  })
}

/** The action's columns in the order of a flat row: discrete parts first. */
export function actionColumns(space: Space, stored: unknown): Column[] {
  if (stored === undefined) return [{ path: '', shape: space.kind === 'discrete' ? [] : [sizeOf(space)] }]
  const all = leavesOf(stored as Stored).map(([path, leaf]): Column => {
    const column = columnOf(path, leaf)
    if (column.choices !== undefined || leaf.rounded || leaf.dtype?.startsWith('float')) return column
    const starts = leaf.low?.map(Number) ?? new Array<number>(product(column.shape)).fill(0)
    const counts = starts.map((low, i) => Number(leaf.high?.[i] ?? 1) - low + 1)
    return counts.every((count) => count <= CHOICES_MAX) ? { ...column, choices: { counts, starts } } : column
  })
  return [...all.filter(({ choices }) => choices), ...all.filter(({ choices }) => !choices)]
}

function leavesOf(space: Stored, path = ''): [string, Stored][] {
  if (space.kind === 'Sequence') return [[path, space]]
  return space.parts?.flatMap((part, i) => leavesOf(part, `${path}/${space.keys?.[i] ?? i}`)) ?? [[path, space]]
}

function columnOf(path: string, { shape, n, start }: Stored): Column {
  if (shape !== undefined) return { path, shape }
  const shapeOf = (value: unknown): number[] => (Array.isArray(value) ? [value.length, ...shapeOf(value[0])] : [])
  const [counts, starts] = [n, start].map((value) => [value].flat(Infinity) as number[])
  return { path, shape: shapeOf(n), choices: { counts: counts!, starts: starts! } }
}
