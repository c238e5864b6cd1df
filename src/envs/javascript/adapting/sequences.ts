/**
 * Flattens a Sequence observation into a table of a fixed size, as sequences.py does in Python. Each element of the sequence becomes a row
 * of its values followed by a 1. Those rows come first, and the rest of the table is zeros. No row is ever dropped.
 */

import { GrapevineError } from '../../../util/errors.ts'
import { UNSET_ROWS, UNSET_ROWS_NUMBERS } from '../../contract/limits.ts'
import type { ObservationPart } from '../../contract/types.ts'
import { isList, joined, valueAt, wrongObservation } from '../../contract/values.ts'

/** How one leaf of an observation is flattened. */
export interface Piece {
  readonly part: ObservationPart
  readonly size: number
  readonly low: Float32Array
  readonly high: Float32Array
  /** Writes the leaf's value over the zeros of `out` from `at` on. A sequence appends the rows that do not fit to `beyond`, if given. */
  readonly write: (value: unknown, out: Float32Array | Float64Array, at: number, beyond?: number[][]) => void
  /** True if `write` would copy a Float32Array of `size` values unchanged. */
  readonly asItIs: boolean
}

/** One leaf of a sequence's element space. `path` locates the leaf within an element. */
export interface Cell extends Piece {
  readonly path: readonly (string | number)[]
}

/** The number of floats in a row, including the flag that marks the row as present. */
export function widthOf(cells: readonly Cell[]): number {
  return cells.reduce((sum, { size }) => sum + size, 1)
}

/**
 * The number of rows to which sequences are padded if `maxRows` is not given. `width` is the sum of the row widths of all sequences in the
 * observation.
 */
export function unsetRows(width: number): number {
  return Math.max(1, Math.min(UNSET_ROWS, Math.floor(UNSET_ROWS_NUMBERS / width)))
}

/** Creates the error for a sequence that has more `rows` than its `limit`. */
export type RowsError = (name: string, rows: number, limit: number) => Error

/**
 * Describes how one sequence is flattened. The result's `write` throws the error from `tooMany` if there are more than `maxRows` rows, and
 * the error `observation` for a row that does not fit its space.
 */
export function sequencePiece(name: string, cells: readonly Cell[], maxRows: number, tooMany: RowsError): Piece {
  const width = widthOf(cells)
  const size = maxRows * width
  const bounds = (side: 'low' | 'high', flag: number) =>
    joined(Array(maxRows).fill(joined([...cells.map((cell) => cell[side]), Float32Array.of(flag)])))
  const columns = cells.flatMap(({ path, size }) =>
    path.length === 0 ? [] : Array.from({ length: size }, (_, i) => `${path.join('.')}${size > 1 ? `[${i}]` : ''}`),
  )
  const write: Piece['write'] = (rows, out, at, beyond) => {
    if (!isList(rows)) {
      throw wrongObservation(`"${name}" that is no array of rows, but its space is a sequence; correct one of them.`)
    }
    const overflows = rows.length > maxRows
    if (overflows && beyond === undefined) throw tooMany(name, rows.length, maxRows)
    const table = overflows ? new (out instanceof Float64Array ? Float64Array : Float32Array)(rows.length * width) : out
    let row = 0
    try {
      for (let next = overflows ? 0 : at; row < rows.length; row++) {
        for (const cell of cells) {
          cell.write(valueAt(rows[row], cell.path), table, next)
          next += cell.size
        }
        table[next++] = 1
      }
    } catch (error) {
      if (!(error instanceof GrapevineError)) throw error
      throw new GrapevineError(error.code, error.fault, error.message.replace(/^The/, `In row ${row} of "${name}", the`), { row })
    }
    if (overflows) out.set(table.subarray(0, size), at)
    beyond?.push(overflows ? Array.from(table.subarray(size)).filter((_, i) => i % width < width - 1) : [])
  }
  return {
    part: { name, kind: 'vector', shape: [size], axes: [maxRows, width], isSequence: true, ...(columns.length > 0 && { columns }) },
    size,
    low: bounds('low', 0),
    high: bounds('high', 1),
    write,
    asItIs: false,
  }
}
