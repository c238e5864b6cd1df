/**
 * Adds tables (observation parts whose rows share their weights) to an ONNX model (onnx.ts), by the formulas of engines/layout/tables.ts.
 * Each Sequence is a separate input [batch, rows, columns] with any number of rows, and the flat input `observation` holds the other parts.
 */
import type { DenseLayer } from '../../engines/layout/layers.ts'
import { bad } from '../../engines/layout/slices.ts'
import type { RowHead, Table } from '../../engines/layout/tables.ts'
import type { SequenceFacts } from '../../ports/policy.ts'
import { type Graph, int, ints } from './onnx-graph.ts'

/** The number of values that a Sequence takes up in a padded observation, including each row's flag. */
function paddedSize({ rows, columns }: SequenceFacts): number {
  return rows * (columns + 1)
}

/** Converts an index into a padded observation to the index of the same value once `sequences` are removed. */
export function withoutSequences(offset: number, sequences: readonly SequenceFacts[]): number {
  return sequences.reduce((left, sequence) => left - (sequence.from < offset ? paddedSize(sequence) : 0), offset)
}

/** Leaves the values of `sequences` out of a list with one value for each index of a padded observation. */
export function outsideSequences(values: readonly number[], sequences: readonly SequenceFacts[]): number[] {
  return values.filter((_, i) => !sequences.some((each) => i >= each.from && i < each.from + paddedSize(each)))
}

/**
 * Builds the padded observation [batch, width] that dense layers read. `values` names the rows of each Sequence, and `rest` the other parts
 * of the observation.
 */
export function padded(graph: Graph, width: number, rest: string, sequences: readonly SequenceFacts[], values: readonly string[]): string {
  const pieces: string[] = []
  let end = 0
  const addRest = (to: number) => {
    if (to > end) pieces.push(graph.cut(rest, withoutSequences(end, sequences), withoutSequences(to, sequences)))
  }
  for (const [i, sequence] of sequences.entries()) {
    addRest(sequence.from)
    const flagged = graph.node('Pad', [values[i]!, graph.integers(0, 0, 0, 0, 0, 1), graph.scalar(1)])
    const missing = graph.node('Max', [graph.node('Sub', [graph.integers(sequence.rows), rowCount(graph, flagged)]), graph.integers(0)])
    const pads = graph.node('Concat', [graph.integers(0, 0, 0, 0), missing, graph.integers(0)], [int('axis', 0)])
    // An input with too many rows makes this node fail. ONNX runtimes show the name of a failed node, so its name is the error message.
    const name = `the dense layers of this policy read at most ${sequence.rows} rows of ${sequence.name}`
    pieces.push(graph.node('Reshape', [graph.node('Pad', [flagged, pads]), graph.integers(0, paddedSize(sequence))], [], name))
    end = sequence.from + paddedSize(sequence)
  }
  addRest(width)
  return graph.node('Concat', pieces, [int('axis', 1)])
}

export class OnnxTables {
  readonly #graph: Graph
  /** The output [batch, rows, units] of each table's second layer. */
  readonly #hidden = new Map<Table, string>()

  constructor(graph: Graph) {
    this.#graph = graph
  }

  /** Adds a table's layers and pooling, and returns the name of the result. `x` names a Sequence's rows, or the flat values of a Box. */
  pooled(table: Table, x: string): string {
    const graph = this.#graph
    if (table.actions !== null) throw bad('the rows of a table read actions, which only those of a critic do')
    const first = this.#dense(table.first, table.isSequence ? x : graph.reshaped(x, [table.rows, table.columns]))
    const placed = table.places === null ? first : graph.node('Add', [first, graph.slice(table.places)])
    const hidden = this.#dense(table.second, graph.node('Relu', [placed]))
    this.#hidden.set(table, hidden)
    // A row of zeros changes neither the sum nor the maximum, and defines both for an empty Sequence.
    const active = graph.node('Pad', [graph.node('Relu', [hidden]), graph.integers(0, 0, 0, 0, 1, 0)])
    const count = graph.cast(rowCount(graph, hidden), 'float32')
    const sum = graph.node('ReduceSum', [active, graph.integers(1)], [int('keepdims', 0)])
    const mean = graph.node('Div', [sum, graph.node('Max', [count, graph.scalar(1)])])
    const pooled = graph.node(
      'Concat',
      [mean, graph.node('ReduceMax', [active], [ints('axes', [1]), int('keepdims', 0)])],
      [int('axis', 1)],
    )
    if (!table.isSequence) return pooled
    const size = graph.node('Mul', [graph.node('Log', [graph.node('Add', [count, graph.scalar(1)])]), graph.scalar(0.5)])
    return graph.node('Pad', [pooled, graph.integers(0, 0, 0, 1), graph.node('Squeeze', [size])])
  }

  /**
   * Adds a table's per-row outputs to a head's outputs `before` [batch, length]. `from` names the layer output that is the rows' context.
   */
  added({ table, context, output, start, count, stride, size }: RowHead, from: string, before: string, length: number): string {
    const graph = this.#graph
    const shared = graph.reshaped(this.#dense(context, from), [1, table.units])
    const rows = graph.node('Add', [graph.cut(this.#hidden.get(table)!, 0, count), shared])
    const own = this.#shifted(this.#dense(output, graph.node('Relu', [rows])), 3, 1, 0, count)
    // The output ranges of neighbouring rows may overlap. So they are added in pieces of `stride` values, which cannot overlap.
    const pieces = Array.from({ length: Math.ceil(size / stride) }, (_, i) => {
      const piece = this.#shifted(graph.cut(own, i * stride, (i + 1) * stride, 2), 3, 2, 0, stride)
      return this.#shifted(graph.reshaped(piece, [count * stride]), 2, 1, start + i * stride, length)
    })
    return graph.node('Sum', [before, ...pieces])
  }

  #dense({ kernel, bias }: DenseLayer, x: string): string {
    return this.#graph.node('Add', [this.#graph.node('MatMul', [x, this.#graph.slice(kernel)]), this.#graph.slice(bias)])
  }

  /** Prepends `by` zeros to `x` along `axis`, and then cuts or zero-pads that axis to `length`. `x` has `rank` axes. */
  #shifted(x: string, rank: number, axis: number, by: number, length: number): string {
    const pads = [by, length].flatMap((zeros) => Array.from({ length: rank }, (_, i) => (i === axis ? zeros : 0)))
    return this.#graph.cut(this.#graph.node('Pad', [x, this.#graph.integers(...pads)]), 0, length, axis)
  }
}

/** Adds a node that gives the length of axis 1 of `x`, as an int64 tensor of shape [1]. */
function rowCount(graph: Graph, x: string): string {
  return graph.node('Shape', [x], [int('start', 1), int('end', 2)])
}
