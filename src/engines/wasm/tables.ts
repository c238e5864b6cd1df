/**
 * Plans the steps of a network's tables (../layout/tables.ts). The rows of a chunk's samples are listed in one matrix, and pass through the
 * ordinary products. Their activations are kept for one chunk only, and the backward pass computes them again. That takes a third more
 * multiplications, but keeps them in the cache, and makes their memory independent of the batch size.
 */
import type { RowRange } from '../../ports/model.ts'
import type { DenseLayer } from '../layout/layers.ts'
import type { RowHead, Table } from '../layout/tables.ts'
import { type HeadBuffers, type Matrices, read, type Value } from './matrices.ts'
import type { Packing } from './packing.ts'
import type { Step } from './steps.ts'

/** The rows in a chunk. At 32 units, the six matrices of a table and a head then take 400 KB, and stay in the L2 cache. */
const CHUNK_ROWS = 512
/** The fewest samples in a chunk. With fewer, the dense layers after a table would leave their tiles part empty. */
const LEAST_CHUNK = 4
/** The share of a Sequence's most rows that it is expected to have. */
const SEQUENCE_FILL = 0.25

/** The most samples that should pass through the steps together. Infinite without tables. */
export function chunkFor(tables: readonly Table[]): number {
  const expected = tables.reduce((sum, { rows, isSequence }) => sum + rows * (isSequence ? SEQUENCE_FILL : 1), 0)
  return Math.max(LEAST_CHUNK, Math.floor(CHUNK_ROWS / expected))
}

/** What plan.ts lends to the tables. */
export interface Planning {
  readonly matrices: Matrices
  readonly packing: Packing
  readonly forward: Step[]
  /** Functions that create backward steps, which are called in reverse order. */
  readonly reverse: (() => Step[])[]
  /** Plans the product of `layer` in both directions. */
  product(layer: DenseLayer, input: Value, output: Value): void
}

export class TablePlanner {
  /** The forward steps with which each chunk of a backward pass begins. */
  readonly again: Step[] = []
  /** Creates, for each table whose rows read a critic's action, the step that adds their gradient to that of the action. */
  readonly toActions: ((actions: HeadBuffers) => Step)[] = []
  readonly #planning: Planning
  /** Each table's rows after its second layer. */
  readonly #rows = new Map<Table, Value>()

  constructor(planning: Planning) {
    this.#planning = planning
  }

  /** Plans the layers of the table in `observed`, and pools its rows into `joint` from `column` on. `actions` is a critic's input. */
  pool(table: Table, observed: Value, actions: Value, joint: Value, column: number): void {
    const { matrices, packing, forward, reverse, product } = this.#planning
    const { rows, columns, units, first, places, second } = table
    const from = forward.length
    const listed = matrices.rowList()
    const mode = Number(table.isSequence)
    const input = matrices.rowValue(listed, rows, first.inputs, 'linear', table.actions !== null)
    forward.push({ kind: 'listRows', ...read(observed), ...rowsAt(input, input.address), groups: rows, width: columns, mode })
    if (table.actions !== null) this.#readActions(table.actions, actions, input, columns)

    const hidden = matrices.rowValue(listed, rows, units, 'relu')
    // The biases of the places come before the ReLU, so their step applies it.
    product(first, input, places === null ? hidden : { ...hidden, activation: 'linear' })
    if (places !== null) {
      const shape = { weights: packing.flat([places]) * 4, columns: places.length }
      forward.push({ kind: 'addPlaces', inner: hidden.address, ...shape })
      reverse.push(() => [{ kind: 'placeGradient', inner: hidden.gradient, ...shape }])
    }
    const output = matrices.rowValue(listed, rows, units, 'linear')
    product(second, hidden, output)
    this.again.push(...forward.slice(from))
    this.#rows.set(table, output)

    const pooled = {
      source: joint.address + column * 4,
      sourceStride: joint.stride * 4,
      saved: output.address,
      offsets: listed,
      width: units,
    }
    forward.push({ kind: 'poolRows', ...pooled, mode })
    reverse.push(() => [{ kind: 'poolGradient', ...pooled, target: joint.gradient + column * 4, ...gradientOf(output) }])
  }

  /** Plans the outputs that the rows add to `buffers`. `hidden` is the layer that gives them their context. */
  add(head: RowHead, hidden: Value, buffers: HeadBuffers): void {
    const { matrices, forward, reverse, product } = this.#planning
    const { rows, units } = head.table
    const h = this.#rows.get(head.table)!
    const context = matrices.value(1, units, 'linear')
    product(head.context, hidden, context)

    const z = matrices.rowValue(h.listed, rows, units, 'relu')
    const shape = { offsets: h.listed, width: units, targetStride: context.stride * 4 }
    const joining: Step = { kind: 'addContext', ...read(context), saved: h.address, inner: z.address, ...shape }
    forward.push(joining)
    this.again.push(joining)
    reverse.push(() => [{ kind: 'contextGradient', saved: z.gradient, target: context.gradient, ...gradientOf(h), ...shape }])

    const output = matrices.rowValue(h.listed, rows, head.size, 'linear')
    product(head.output, z, output)
    forward.push({ kind: 'addRows', ...linedUp(head, buffers.output, buffers.size), ...rowsAt(output, output.address) })
    reverse.push(() => [{ kind: 'takeRows', ...linedUp(head, buffers.gradient, buffers.size), ...rowsAt(output, output.gradient) }])
  }

  /** Appends each row's actions to its `columns` values in `input`. */
  #readActions(range: RowRange, actions: Value, input: Value, columns: number): void {
    const [values, gradient] = [input.address, input.gradient].map((address) => rowsAt(input, address + columns * 4))
    this.#planning.forward.push({ kind: 'takeRows', ...linedUp(range, actions.address, actions.stride), ...values })
    this.toActions.push((buffers) => ({ kind: 'addRows', ...linedUp(range, buffers.gradient, buffers.size), ...gradient }))
  }
}

/** The fields for the row matrix at `address`, which is laid out like `value`. */
function rowsAt({ stride, listed }: Value, address: number) {
  return { inner: address, innerStride: stride * 4, offsets: listed }
}

/** The fields for the vectors of `length` floats at `address`, one for each sample, with which the rows line up. */
function linedUp({ start, count, stride, size }: RowRange, address: number, length: number) {
  return { source: address + start * 4, sourceStride: length * 4, groups: count, run: stride, width: size }
}

/** The fields of a step that computes the gradient at `value`. The first such step overwrites it, and the others add to it. */
function gradientOf(value: Value) {
  const add = Number(value.written)
  value.written = true
  return { inner: value.gradient, add }
}
