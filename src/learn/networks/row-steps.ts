/**
 * The layers for table observations in the plain forward pass (forward.ts), by the formulas in engines/layout/tables.ts. Padding rows are
 * skipped, and a Sequence may have more rows than the observation has room for.
 */
import type { DenseLayer } from '../../engines/layout/layers.ts'
import type { RowHead, Table } from '../../engines/layout/tables.ts'
import { presentRows } from '../../envs/contract/columns.ts'
import type { Slice } from '../../ports/model.ts'
import { log } from '../../util/maths.ts'

/** Gives a table's layers access to the network's parameters. */
export interface Weights {
  of(slice: Slice): Float64Array
  /** A function that computes `layer` from `x` into `out`, without its activation. */
  dense(layer: DenseLayer, x: Float64Array, out: Float64Array): () => void
}

/** What the layers of one table share during a pass. */
export class TableRows {
  /**
   * [rows, columns] The rows of a Sequence for which the observation had no room, without the flag that ends each row. Set this before each
   * pass.
   */
  beyond: readonly number[] = []
  #count = 0
  /** [rows, units] The output of the second layer. */
  #hidden = new Float64Array(0)

  /** Returns a function that pools the rows of the table `values` into `out`. In a critic, `action` is the whole action vector. */
  pooling(table: Table, weights: Weights, [values, action]: readonly Float64Array[], out: Float64Array): () => void {
    const { columns, units, isSequence, actions } = table
    const [x, first, second] = [new Float64Array(table.first.inputs), new Float64Array(units), new Float64Array(units)]
    const [runFirst, runSecond] = [weights.dense(table.first, x, first), weights.dense(table.second, first, second)]
    const places = table.places && weights.of(table.places)
    const stride = columns + Number(isSequence)
    return () => {
      const within = presentRows(values!, 0, { most: table.rows, columns, isSequence })
      const count = within + this.beyond.length / columns
      if (this.#hidden.length < count * units) this.#hidden = new Float64Array(count * units)
      this.#count = count
      out.fill(0)
      for (let row = 0; row < count; row++) {
        for (let i = 0; i < columns; i++) x[i] = row < within ? values![row * stride + i]! : this.beyond[(row - within) * columns + i]!
        for (let i = 0; actions !== null && i < actions.size; i++)
          x[columns + i] = row < actions.count ? action![actions.start + row * actions.stride + i]! : 0
        runFirst()
        for (let i = 0; i < units; i++) first[i] = Math.max(first[i]! + (places?.[row * units + i] ?? 0), 0)
        runSecond()
        this.#hidden.set(second, row * units)
        for (let i = 0; i < units; i++) {
          out[i]! += Math.max(second[i]!, 0) / count
          out[units + i] = Math.max(out[units + i]!, second[i]!)
        }
      }
      if (isSequence) out[2 * units] = log(1 + count) / 2
    }
  }

  /** Returns a function that adds the rows' outputs to the head's outputs `before`, into `out`. It must run after that of `pooling`. */
  adding(head: RowHead, weights: Weights, [, context, before]: readonly Float64Array[], out: Float64Array): () => void {
    const { units } = head.table
    const [shared, x, own] = [new Float64Array(units), new Float64Array(units), new Float64Array(head.size)]
    const [runContext, runOutput] = [weights.dense(head.context, context!, shared), weights.dense(head.output, x, own)]
    return () => {
      out.set(before!)
      runContext()
      for (let row = 0; row < Math.min(this.#count, head.count); row++) {
        for (let i = 0; i < units; i++) x[i] = Math.max(this.#hidden[row * units + i]! + shared[i]!, 0)
        runOutput()
        for (let i = 0; i < head.size; i++) out[head.start + row * head.stride + i]! += own[i]!
      }
    }
  }
}
