/** The matrices of a plan's steps, as shaders address them. */
import type { Region } from './kernel.ts'

/** `width` floats of each row, in the buffer `H`. */
export class Matrix {
  readonly from: number
  readonly stride: number
  readonly width: number

  /** `address` and `stride` are in bytes, as a step has them. */
  constructor(address = 0, stride = 0, width = stride / 4) {
    this.from = address / 4
    this.stride = stride / 4
    this.width = width
  }

  get region(): Region {
    return ['H', this.from, this.from + this.width]
  }

  at(row = 'row', column = 'column'): string {
    return `H[${this.from} + (${row}) * ${this.stride} + ${column}]`
  }

  /** Whether `other` is some of this matrix's columns. */
  contains(other: Matrix): boolean {
    return other.stride === this.stride && other.from >= this.from && other.from + other.width <= this.from + this.width
  }
}

/** The index of a weight in an arena (plan/packing.ts). `weights` is the kernel's offset in bytes. */
export function packed(weights: number, panelRows: number, row: string, column: string): string {
  return `${weights / 4} + (${column}) / 8 * ${panelRows * 8} + (${row}) * 8 + (${column}) % 8`
}
