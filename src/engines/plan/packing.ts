/**
 * How wasm and webgpu lay out an arena: the array that holds one value (parameter, gradient or moment) per parameter of a network.
 * ../wasm/canonical.ts converts between this layout and the canonical order, the unpadded order that all engines share.
 *
 * A kernel (weight matrix) [rows, columns] is packed in panels of eight columns, [columns / 8][panelRows][8]. Where a layer's input has
 * padding (channels of a convolution, units that are no multiple of 8), the kernel has rows of zeros. Output layers that have the same
 * input share one packed kernel, column by column. Biases, gains and free vectors (parameters outside any layer, such as log_std) are
 * stored flat. Every tensor begins on a cache line. Padding is zero and stays zero: its gradient is zero, and no optimiser changes a zero
 * parameter that has a zero gradient.
 */
import type { Slice } from '../../ports/model.ts'
import { sumOf } from '../../util/numbers.ts'

/** The number of floats in a cache line. */
const LINE = 16

export const roundUp = (value: number, unit: number) => Math.ceil(value / unit) * unit

/** Where one slice (a named tensor of the canonical order) lies inside a packed tensor. */
export interface Block {
  readonly slice: Slice
  readonly rows: number
  readonly columns: number
  /** The rows come in groups of `run`, each padded to `paddedRun`. */
  readonly run: number
  readonly paddedRun: number
  /** Offset of the tensor in the arena, floats between its panels, and the column at which the slice begins. */
  readonly offset: number
  readonly panel: number
  readonly column: number
}

/** A packed tensor: `panelRows` rows of `columns` (a multiple of 8) at `offset` floats. */
export interface PackedKernel {
  readonly offset: number
  readonly panelRows: number
  readonly columns: number
}

/** Assigns each tensor its position in an arena, and records where each slice is. */
export class Packing {
  readonly blocks: Block[] = []
  /** The arena's size so far in floats, a multiple of a cache line. */
  size = 0

  /** Adds one packed kernel that holds `slices` side by side. Its input comes in groups of `run` floats, each padded to `paddedRun`. */
  kernel(slices: readonly Slice[], run: number, paddedRun: number): PackedKernel {
    const widths = slices.map((slice) => slice.shape.at(-1)!)
    const rows = slices[0]!.length / widths[0]!
    const panelRows = (rows / run) * paddedRun
    const columns = roundUp(sumOf(widths), 8)
    const offset = this.#take(panelRows * columns)
    let column = 0
    slices.forEach((slice, index) => {
      this.blocks.push({ slice, rows, columns: widths[index]!, run, paddedRun, offset, panel: panelRows * 8, column })
      column += widths[index]!
    })
    return { offset, panelRows, columns }
  }

  /** Adds `slices` one after another without packing, and returns the offset of the first. */
  flat(slices: readonly Slice[]): number {
    const offset = this.#take(roundUp(sumOf(slices.map((slice) => slice.length)), 8))
    let column = 0
    for (const slice of slices) {
      this.blocks.push({ slice, rows: 1, columns: slice.length, run: 1, paddedRun: 1, offset, panel: 8, column })
      column += slice.length
    }
    return offset
  }

  #take(floats: number): number {
    const offset = this.size
    this.size = roundUp(offset + floats, LINE)
    return offset
  }
}
