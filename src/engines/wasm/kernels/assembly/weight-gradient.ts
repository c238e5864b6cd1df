/**
 * The parameter gradients of a dense layer: dW += A^T D over `rows` samples; db = column sums of D, or added to what is there.
 * A [rows, depth] is the layer's input, D [rows, columns] the gradient at its output, both row-major with strides in bytes;
 * dW is packed like W (see gemm). `columns` is a multiple of 8.
 */
import { Kernel, call, isNativePass } from './native'
import { BEFORE, high, low, madd, put, putSum, zero } from './simd'
import { addRows } from './tile'

export function weightGradient(
  a: usize,
  aStride: usize,
  d: usize,
  dStride: usize,
  dw: usize,
  panelRows: i32,
  rows: i32,
  depth: i32,
  columns: i32,
): void {
  const panel = <usize>panelRows << 5
  const dSpan = <usize>rows * dStride
  let j = 0
  if (WIDE) for (; j + 16 <= columns; j += 16) tiles(true, a, aStride, d + (<usize>j << 2), dStride, dSpan, dw + <usize>(j >> 3) * panel, panel, depth)
  for (; j < columns; j += 8) tiles(false, a, aStride, d + (<usize>j << 2), dStride, dSpan, dw + <usize>(j >> 3) * panel, panel, depth)
}

/** Computes one panel of dW, or two with `wide` (see tile.ts). Four rows at a time are summed in registers over all samples. */
// @ts-ignore: decorator
@inline
function tiles(wide: bool, a: usize, aStride: usize, d: usize, dStride: usize, dSpan: usize, dw: usize, panel: usize, depth: i32): void {
  const dBegin = d - BEFORE
  const dEnd = dBegin + dSpan
  const target = dw - BEFORE
  for (let i = 0; i < depth; i += 4) {
    // A last tile that would overrun is moved back, even to before the first input, and adds only its new rows. Handling those rows one by
    // one takes 1.5 times as long for three inputs.
    const begin = min(i, depth - 4)
    let p = a + (<usize>begin << 2)
    let q = dBegin
    let c00 = zero(), c01 = c00, c10 = c00, c11 = c00, c20 = c00, c21 = c00, c30 = c00, c31 = c00
    let c02 = zero(), c03 = c02, c12 = c02, c13 = c02, c22 = c02, c23 = c02, c32 = c02, c33 = c02
    do {
      const d0 = low(q)
      const d1 = high(q)
      const d2 = wide ? low(q + 32) : d0
      const d3 = wide ? high(q + 32) : d1
      let x = v128.load32_splat(p)
      c00 = madd(x, d0, c00); c01 = madd(x, d1, c01)
      if (wide) { c02 = madd(x, d2, c02); c03 = madd(x, d3, c03) }
      x = v128.load32_splat(p, 4)
      c10 = madd(x, d0, c10); c11 = madd(x, d1, c11)
      if (wide) { c12 = madd(x, d2, c12); c13 = madd(x, d3, c13) }
      x = v128.load32_splat(p, 8)
      c20 = madd(x, d0, c20); c21 = madd(x, d1, c21)
      if (wide) { c22 = madd(x, d2, c22); c23 = madd(x, d3, c23) }
      x = v128.load32_splat(p, 12)
      c30 = madd(x, d0, c30); c31 = madd(x, d1, c31)
      if (wide) { c32 = madd(x, d2, c32); c33 = madd(x, d3, c33) }
      p += aStride
      q += dStride
    } while (q < dEnd)
    const row = target + (<usize>begin << 5)
    addRows(row, i - begin, c00, c01, c10, c11, c20, c21, c30, c31)
    if (wide) addRows(row + panel, i - begin, c02, c03, c12, c13, c22, c23, c32, c33)
  }
}

export function columnSums(d: usize, dStride: usize, sums: usize, rows: i32, columns: i32, accumulate: i32): void {
  if (NATIVE && isNativePass(rows, columns)) {
    call(Kernel.COLUMN_SUMS, d, sums, dStride, rows, columns, accumulate)
    return
  }
  for (let j = 0; j < columns; j += 8) {
    const column = <usize>j << 2
    let c0 = zero(), c1 = c0, c2 = c0, c3 = c0
    let q = d + column - BEFORE
    // Two rows at a time. This saves 2 % of a backward pass of 320 rows through two layers of 64 units, and nothing measurable with 256
    // units. Changing it would change the order of summation, and so the rounding.
    const end = q + <usize>(rows & ~1) * dStride
    if (q < end) do {
      c0 = f32x4.add(c0, low(q)); c1 = f32x4.add(c1, high(q))
      c2 = f32x4.add(c2, low(q + dStride)); c3 = f32x4.add(c3, high(q + dStride))
      q += dStride << 1
    } while (q < end)
    if (rows & 1) {
      c0 = f32x4.add(c0, low(q))
      c1 = f32x4.add(c1, high(q))
    }
    c0 = f32x4.add(c0, c2)
    c1 = f32x4.add(c1, c3)
    const target = sums + column - BEFORE
    if (accumulate) putSum(target, c0, c1)
    else put(target, c0, c1)
  }
}
