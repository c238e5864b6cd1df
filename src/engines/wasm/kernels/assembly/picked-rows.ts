/**
 * Helpers for a backward pass over only some rows of a chunk (the rows of a batch that are processed together). Rows whose output gradient
 * is zero can then be skipped. The block at `picked` holds 32-bit integers: the number of picked rows, then their indices in ascending
 * order. Strides are in bytes.
 */
import { copyFloats } from './heads'

/** Picks the rows of `d` [rows, width] that are not all zero; with a width of 0, every row. */
export function pickRows(d: usize, rows: i32, width: i32, picked: usize): void {
  let count: i32 = 0
  for (let i = 0; i < rows; i++) {
    let any = i32(width == 0)
    for (let c = 0; c < width; c++, d += 4) any |= i32(load<f32>(d) != 0)
    store<i32>(picked + (<usize>count << 2), i, 4)
    count += any
  }
  store<i32>(picked, count)
}

/** Moves the picked rows of `x` to its front. */
export function keepRows(x: usize, stride: usize, picked: usize): void {
  for (let i: usize = 0, count = load<usize>(picked); i < count; i++) {
    copyFloats(x + i * stride, x + load<usize>(picked + (i << 2), 4) * stride, stride)
  }
}

/**
 * Adds `width` floats of each row at `from` to the row of `to` [rows, width] that it was picked from. `to` is cleared first unless `add` is
 * set.
 */
export function emitRows(from: usize, stride: usize, to: usize, rows: i32, width: i32, add: i32, picked: usize): void {
  const bytes = <usize>width << 2
  if (!add) memory.fill(to, 0, <usize>rows * bytes)
  for (let i: usize = 0, count = load<usize>(picked); i < count; i++, from += stride) {
    const row = to + load<usize>(picked + (i << 2), 4) * bytes
    for (let c: usize = 0; c < bytes; c += 4) store<f32>(row + c, load<f32>(row + c) + load<f32>(from + c))
  }
}
