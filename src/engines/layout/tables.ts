/**
 * The layers of a table: an observation part of shape [rows, columns], whose rows all pass through the same weights. `places` is a learned
 * bias for each row position. For row i with the values x, and a head's last hidden layer c:
 *
 *     h(i)       = second(relu(first(x) + places[i]))          a Sequence has no `places`
 *     pooled     = mean of relu(h), maximum of relu(h)         a Sequence adds log(1 + rows) / 2; all are 0 if it is empty
 *     outputs(i) = output(relu(h(i) + context(c)))             added to the head's own outputs
 *
 * An invalid spec throws GrapevineError `bad_network`.
 */
import type { HeadSpec, PartSpec, RowRange, Slice } from '../../ports/model.ts'
import { type DenseLayer, dense } from './layers.ts'
import { MAX_ROW_OUTPUTS } from './limits.ts'
import { bad, positive, type SliceList } from './slices.ts'

/** The units of a table's layers are a multiple of this, so that the kernels' rows need no padding. */
const UNIT_STEP = 8

export interface Table {
  /** The number of rows of a Box space, or the largest number of rows of a Sequence space. */
  readonly rows: number
  /** The number of values in a row, not counting the flag that ends each row of a Sequence. */
  readonly columns: number
  readonly isSequence: boolean
  readonly units: number
  /** In a critic, the elements of the action that are appended to each row's values. */
  readonly actions: RowRange | null
  readonly first: DenseLayer
  /** A learned bias for each row position [rows, units], or null for a Sequence. */
  readonly places: Slice | null
  readonly second: DenseLayer
  readonly pooledSize: number
}

/** The outputs that the rows of `table` add to a head. */
export interface RowHead extends RowRange {
  readonly table: Table
  readonly context: DenseLayer
  readonly output: DenseLayer
}

/**
 * Builds the layers of a table and adds their slices. Returns null if the part is not a table. `actionSize` is the size of the network's
 * last input part, which in a critic is the action.
 */
export function tableOf({ name, shape, layers, table }: PartSpec, actionSize: number, slices: SliceList): Table | null {
  if (table === undefined) return null
  const { units, isSequence = false, actions = null } = table
  const [rows = 0, width = 0] = shape
  const columns = width - Number(isSequence)
  if (shape.length !== 2 || layers.length > 0) throw bad(`the table ${name} must be [rows, columns] and have no other layers`)
  positive(columns, `the rows of table ${name}`)
  positive(units / UNIT_STEP, `the layers of table ${name}, divided by ${UNIT_STEP},`)
  if (actions !== null) requireWithin(actions, actionSize, `the actions of table ${name}`)
  const first = dense(`part/${name}/dense1`, columns + (actions?.size ?? 0), units, 'relu', slices)
  const places = isSequence ? null : slices.add(`part/${name}/places`, [rows, units])
  const second = dense(`part/${name}/dense2`, units, units, 'linear', slices)
  return { rows, columns, isSequence, units, actions, first, places, second, pooledSize: 2 * units + Number(isSequence) }
}

/** Builds the layers by which tables add per-row outputs to a head. `contextSize` is the size of the hidden layer that each row sees. */
export function rowHeadsOf(
  { name, size, rows = [] }: HeadSpec,
  parts: readonly { readonly name: string; readonly table: Table | null }[],
  contextSize: number,
  slices: SliceList,
): readonly RowHead[] {
  if (rows.length > MAX_ROW_OUTPUTS) throw bad(`head ${name} reads rows in ${rows.length} ways, more than ${MAX_ROW_OUTPUTS}`)
  return rows.map(({ table: part, ...range }, i) => {
    const table = parts.find((each) => each.name === part)?.table
    if (!table) throw bad(`head ${name} reads the rows of ${part}, which is no table`)
    requireWithin(range, size, `the outputs of table ${part} in head ${name}`)
    const context = dense(`${name}/rows${i + 1}/context`, contextSize, table.units, 'linear', slices)
    return { ...range, table, context, output: dense(`${name}/rows${i + 1}`, table.units, range.size, 'linear', slices) }
  })
}

/** The layers through which every row of the network's tables passes, each with the largest number of rows of its table. */
export function rowLayers({
  parts,
  heads,
}: {
  readonly parts: readonly { readonly table: Table | null }[]
  readonly heads: readonly { readonly rows: readonly RowHead[] }[]
}): readonly { readonly layer: DenseLayer; readonly rows: number }[] {
  return [
    ...parts.flatMap(({ table }) => (table === null ? [] : [table.first, table.second].map((layer) => ({ layer, rows: table.rows })))),
    ...heads.flatMap(({ rows }) => rows.map(({ output, table }) => ({ layer: output, rows: table.rows }))),
  ]
}

function requireWithin({ start, count, stride, size }: RowRange, length: number, what: string): void {
  for (const value of [start + 1, count, stride, size]) positive(value, what)
  const end = start + (count - 1) * stride + size
  if (end > length) throw bad(`${what} end at ${end}, and there are only ${length}`)
}
