/**
 * Finds out whether the actions "line up" with the rows of a table observation, that is, whether their number suggests one action, or
 * equally many, for each row (docs/networks.md). Each row then computes outputs of its own, which are added to those of the ordinary dense
 * head. A wrong match therefore costs only time.
 */
import type { DenseLayer, Layer } from '../../engines/layout/layers.ts'
import { layout } from '../../engines/layout/layout.ts'
import { MAX_ROW_OUTPUTS } from '../../engines/layout/limits.ts'
import type { BoxSpace, ObservationPart, Space } from '../../envs/contract/types.ts'
import type { HeadSpec, LayerSpec, NetworkSpec, PartSpec, RowRange, Slice } from '../../ports/model.ts'
import { product } from '../../util/shapes.ts'

/** The units of the layers that the rows of a table share. */
export const ROW_UNITS = 32

/**
 * The layer that reads a table as a flat vector (its "flat copy"). Its few units keep a large table's copy from outweighing the pooled
 * rows.
 */
export const FLAT_LAYER = { kind: 'dense', units: 32, activation: 'linear' } as const

export function isFlatCopy({ layers }: { readonly layers: readonly (LayerSpec | Layer)[] }): boolean {
  return layers.length === 1 && layers[0]!.kind === 'dense' && layers[0]!.activation === 'linear'
}

/** The parameters of the layers that read the flat copies of tables. */
export function flatCopySlices(network: NetworkSpec): readonly Slice[] {
  if (!hasTables(network)) return []
  const layers = layout(network)
    .parts.filter(isFlatCopy)
    .map((part) => part.layers[0] as DenseLayer)
  return layers.flatMap(({ kernel, bias }) => [kernel, bias])
}

/** The most actions, such as "wait", that may come before or after one action for each row. */
const MOST_EXTRA = 4

/**
 * A table may also end in up to MOST_EXTRA rows without an action, such as a row of totals. Their number may be at most this fraction of
 * the number of actions.
 */
const SPARE_SHARE = 0.25

/** The most outputs per row. If the outputs are a larger multiple of the rows, that is probably a coincidence. */
const MOST_FOR_A_ROW = 64

/**
 * Up to this many discrete action components of equal size are each taken to select a row of a Sequence. More such components are taken to
 * be one action for each row.
 */
const MOST_CHOSEN_ROWS = 2

export function isTable({ table, isSequence }: ObservationPart): boolean {
  return table !== undefined || isSequence === true
}

/** Relabels tables as plain vectors, for a network of dense layers. */
export function withoutTables(space: BoxSpace): BoxSpace {
  return space.parts?.some(isTable) ? { ...space, parts: space.parts.map(({ table: _, isSequence: __, ...part }) => part) } : space
}

export function hasTables({ parts = [] }: Pick<NetworkSpec, 'parts'>): boolean {
  return parts.some(({ table }) => table !== undefined)
}

/** The largest number of rows of each Sequence observation that the network reads. */
export function sequencesOf({ parts = [] }: Pick<NetworkSpec, 'parts'>): readonly number[] {
  return parts.flatMap(({ table, shape }) => (table?.isSequence ? shape[0]! : []))
}

/** `network` with room for `rows[i]` rows in its Sequence number i. The parameters stay the same. */
export function withRowsOf(network: NetworkSpec, rows: readonly number[]): NetworkSpec {
  if (rows.length === 0 || sequencesOf(network).length !== rows.length) return network
  const resized = (parts: readonly PartSpec[] = []) => {
    const left = [...rows]
    const all = parts.map((part) => (part.table?.isSequence ? { ...part, shape: [left.shift()!, part.shape[1]!] } : part))
    return { input: [all.reduce((sum, { shape }) => sum + product(shape), 0)], parts: all }
  }
  const { parts, critics } = network
  return { ...network, ...resized(parts), ...(critics && { critics: { ...critics, ...resized(critics.parts) } }) }
}

/** Whether the number of `actions` suggests that they belong to the rows of a Box with `rows` rows. */
export function linesUp(actions: Space, rows: number): boolean {
  return [...discreteRanges(actions, rows), ...continuousRanges(actions, rows)].length > 0
}

/** The number of continuous actions per row, if the actions belong to the rows of a table in the observation. Otherwise undefined. */
export function numbersOfRow({ parts = [] }: BoxSpace, actions: Space): number | undefined {
  const tables = parts.filter((part) => isTable(part) && !part.isCriticOnly)
  return tables.flatMap(({ isSequence, axes }) => continuousRanges(actions, isSequence ? null : axes![0]!))[0]?.stride
}

/** `head` with the outputs that the tables among `parts` add to it. */
export function withRows(head: HeadSpec, parts: readonly PartSpec[] | undefined, actions: Space): HeadSpec {
  if (head.name === 'value') return head
  const among = head.name === 'logits' || head.name === 'advantage' ? discreteRanges : continuousRanges
  const rows = (parts ?? []).flatMap((part) =>
    part.table && !part.isCriticOnly ? among(actions, rowsOf(part)).map((range) => ({ table: part.name, ...range })) : [],
  )
  return rows.length === 0 ? head : { ...head, rows: rows.slice(0, MAX_ROW_OUTPUTS) }
}

/** `part` as a critic reads it: each row of a table also gets the continuous actions that belong to that row. */
export function withActions(part: PartSpec, actions: Space): PartSpec {
  const [range] = part.table ? continuousRanges(actions, rowsOf(part)) : []
  return part.table && range ? { ...part, table: { ...part.table, actions: range } } : part
}

/** The number of rows of a table. Null for a Sequence, whose padded length says nothing about the actions. */
function rowsOf({ shape, table }: PartSpec): number | null {
  return table?.isSequence ? null : shape[0]!
}

/** The ranges of the logits that belong to the rows of a table with `rows` rows. `rows` is null for a Sequence. */
function discreteRanges(actions: Space, rows: number | null): RowRange[] {
  const choices = actions.kind === 'discrete' ? [actions.n] : actions.kind === 'composite' ? actions.choices : []
  const ranges: RowRange[] = []
  // Consecutive components of equal size are either one action for each row, or several actions that each select a row.
  for (let first = 0, start = 0, end = 0; first < choices.length; start += (end - first) * choices[first]!, first = end) {
    const n = choices[first]!
    while (choices[end] === n) end++
    const components = end - first
    const ofEach = rows === null ? components > MOST_CHOSEN_ROWS && evenly(start, components, n) : forEachRow(start, components, n, rows)
    if (ofEach) ranges.push(ofEach)
    else for (let k = 0; k < Math.min(components, MAX_ROW_OUTPUTS); k++) ranges.push(...choiceOfRow(start + k * n, n, rows))
  }
  return ranges
}

/** The ranges of the continuous actions that belong to the rows of a table with `rows` rows. `rows` is null for a Sequence. */
function continuousRanges(actions: Space, rows: number | null): RowRange[] {
  const size = actions.kind === 'discrete' ? 0 : actions.low.length
  if (size === 0) return []
  if (rows !== null) return choiceOfRow(0, size, rows)
  const count = actions.kind === 'box' && actions.shape.length > 1 ? actions.shape[0]! : size
  return [evenly(0, count, size / count)]
}

/**
 * Assigns `components` discrete components of `n` logits each to `rows` rows: equally many to each row, or one to each row with a few left
 * over. Null if neither fits.
 */
function forEachRow(start: number, components: number, n: number, rows: number): RowRange | null {
  const [range] = choiceOfRow(0, components, rows)
  if (range === undefined || range.size * n > MOST_FOR_A_ROW) return null
  return { start, count: range.count, stride: range.stride * n, size: range.size * n }
}

/**
 * Assigns `n` outputs to `rows` rows, one or equally many to each row. If there are a few extra outputs, it is unknown whether they come
 * first or last. Each row then contributes to every output that could be its own.
 */
function choiceOfRow(start: number, n: number, rows: number | null): RowRange[] {
  if (rows === null) return [evenly(start, n, 1)]
  if (n % rows === 0) return n / rows <= MOST_FOR_A_ROW ? [evenly(start, rows, n / rows)] : []
  if (n < rows && rows - n <= Math.min(MOST_EXTRA, n * SPARE_SHARE)) return [evenly(start, n, 1)]
  return n > rows && n - rows <= MOST_EXTRA ? [{ start, count: rows, stride: 1, size: n - rows + 1 }] : []
}

function evenly(start: number, count: number, size: number): RowRange {
  return { start, count, stride: size, size }
}
