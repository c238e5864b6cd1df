/**
 * Copies between layouts. Heads with the same input share one matrix product, with their columns side by side in a padded row; `split` and
 * `join` convert between that and each head's own [rows][size]. `gather` and `scatter` concatenate the outputs of an observation's parts.
 *
 * Policy and value as one product of eight columns cost as much as either alone. Separate products take 1.09 times as long for forward
 * passes of 1 to 320 rows of MLP 4-64-64, 1.1 for its update of 320 rows, and 1.02 for updates of 17-256-256 and MinAtar. "MLP 4-64-64" is
 * a network with 4 inputs and two hidden layers of 64 units, and likewise "17-256-256".
 */

/** Replaces memory.copy, which on a shared memory calls into the runtime and costs more than copying a short row. `to` may equal `from`. */
// @ts-ignore: decorator
@inline
export function copyFloats(to: usize, from: usize, bytes: usize): void {
  let at: usize = 0
  for (; at + 16 <= bytes; at += 16) v128.store(to + at, v128.load(from + at))
  for (; at < bytes; at += 4) store<f32>(to + at, load<f32>(from + at))
}

/** Copies `size` floats of each row at `from` (stride in bytes) to consecutive floats at `to`. */
export function split(from: usize, stride: usize, to: usize, rows: i32, size: i32): void {
  for (let i = 0; i < rows; i++, from += stride) {
    for (let c = 0; c < size; c++, to += 4) store<f32>(to, load<f32>(from + (<usize>c << 2)))
  }
}

/** The inverse of `split`. */
export function join(from: usize, to: usize, stride: usize, rows: i32, size: i32): void {
  for (let i = 0; i < rows; i++, to += stride) {
    for (let c = 0; c < size; c++, from += 4) store<f32>(to + (<usize>c << 2), load<f32>(from))
  }
}

/**
 * Copies `groups` groups of `width` floats, which start `run` floats apart in each row at `from`, without gaps into the rows at `to`.
 * Strides are in bytes.
 */
export function gather(from: usize, fromStride: usize, to: usize, toStride: usize, rows: i32, groups: i32, width: i32, run: i32): void {
  for (let i = 0; i < rows; i++, from += fromStride, to += toStride) {
    for (let group = 0; group < groups; group++) {
      copyFloats(to + (<usize>(group * width) << 2), from + (<usize>(group * run) << 2), <usize>width << 2)
    }
  }
}

/** The inverse of `gather`. */
export function scatter(from: usize, fromStride: usize, to: usize, toStride: usize, rows: i32, groups: i32, width: i32, run: i32): void {
  for (let i = 0; i < rows; i++, from += fromStride, to += toStride) {
    for (let group = 0; group < groups; group++) {
      copyFloats(to + (<usize>(group * run) << 2), from + (<usize>(group * width) << 2), <usize>width << 2)
    }
  }
}
