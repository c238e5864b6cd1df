/**
 * Plans the steps of a network's tables (observation parts whose rows share their weights, see ../layout/tables.ts). The table rows of all
 * samples in a chunk of the batch are listed in one matrix, and pass through ordinary matrix products. Their activations are kept for one
 * chunk only, and the backward pass computes them again. That takes a third more multiplications, but keeps the activations in the cache,
 * and makes their memory independent of the batch size.
 */
import type { RowRange } from '../../ports/model.ts'
import type { DenseLayer } from '../layout/layers.ts'
import type { RowHead, Table } from '../layout/tables.ts'
import { type HeadBuffers, type Matrices, read, type Value } from './matrices.ts'
import type { Packing } from './packing.ts'
import type { Step } from './steps.ts'

/** The number of table rows to aim for in a chunk. At 32 units, the six matrices of a table and a head then fit the L2 cache (400 KB). */
const CHUNK_ROWS = 512
/** The fewest samples in a chunk. With fewer, the matrix kernels of the dense layers after a table would work on partly empty tiles. */
const LEAST_CHUNK = 4
/** The expected length of a Sequence, as a fraction of its maximum length. */
const SEQUENCE_FILL = 0.25

/** The most samples that should pass through the steps together. Infinite without tables. */
export function chunkFor(tables: readonly Table[]): number {
  const expected = tables.reduce((sum, { rows, isSequence }) => sum + rows * (isSequence ? SEQUENCE_FILL : 1), 0)
  return Math.max(LEAST_CHUNK, Math.floor(CHUNK_ROWS / expected))
}

/** The state and functions of the main planner (plan.ts) that TablePlanner uses. */
export interface Planning {
  readonly matrices: Matrices
  readonly packing: Packing
  readonly forward: Step[]
  /** Functions that create backward steps, which are called in reverse order. */
  readonly reverse: (() => Step[])[]
  /** Plans the forward and backward steps of the dense `layer`. */
  product(layer: DenseLayer, input: Value, output: Value): void
}

export class TablePlanner {
  /** The forward steps that recompute the tables' activations at the start of each chunk of a backward pass. */
  readonly again: Step[] = []
  /** One function for each table whose rows read a critic's action. It creates the step that adds the rows' gradient to the action's. */
  readonly toActions: ((actions: HeadBuffers) => Step)[] = []
  readonly #planning: Planning
  /** Each table's rows after its second layer. */
  readonly #rows = new Map<Table, Value>()

  constructor(planning: Planning) {
    this.#planning = planning
  }

  /**
   * Plans the layers of a table whose values are in `observed`, and pools its rows into the matrix `joint` from `column` on. `actions` is a
   * critic's action input.
   */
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
    // The bias of each row position (`places`) is added before the ReLU, so the step `addPlaces` applies the ReLU instead of the product.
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

  /** Plans the per-row outputs that a table adds to a head's `buffers`. `hidden` is the layer output that every row gets as context. */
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

/** The fields that point a step at the matrix of table rows at `address`, which has the stride and the row list of the given matrix. */
function rowsAt({ stride, listed }: Value, address: number) {
  return { inner: address, innerStride: stride * 4, offsets: listed }
}

/**
 * The fields that point a step at one vector of `length` floats per sample, at `address`. The range says which elements of such a vector
 * belong to each table row.
 */
function linedUp({ start, count, stride, size }: RowRange, address: number, length: number) {
  return { source: address + start * 4, sourceStride: length * 4, groups: count, run: stride, width: size }
}

/** The fields of a step that computes the gradient at `value`. The first such step overwrites the gradient, and the others add to it. */
function gradientOf(value: Value) {
  const add = Number(value.written)
  value.written = true
  return { inner: value.gradient, add }
}
