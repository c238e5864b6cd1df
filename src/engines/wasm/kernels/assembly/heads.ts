/**
 * Heads on one input share a matrix product: their columns lie side by side in a padded row. Callers see each head as [rows][size];
 * these copies translate, and others put what the parts of an observation gave side by side. Policy and value as one product of eight columns cost what either would alone: apart they take 1.09 times as long for
 * forward passes of 1 to 320 rows of MLP 4-64-64, 1.1 for its update of 320, hardly more (1.02) for those of 17-256-256 and MinAtar.
 */

/** As memory.copy, which on a shared memory is a call into the runtime and costs more than a short row. `to` may be `from`. */
// @ts-ignore: decorator
@inline
export function copyFloats(to: usize, from: usize, bytes: usize): void {
  let at: usize = 0
  for (; at + 16 <= bytes; at += 16) v128.store(to + at, v128.load(from + at))
  for (; at < bytes; at += 4) store<f32>(to + at, load<f32>(from + at))
}

/** `size` floats of each row at `from` (stride in bytes) to consecutive floats at `to`. */
export function split(from: usize, stride: usize, to: usize, rows: i32, size: i32): void {
  for (let i = 0; i < rows; i++, from += stride) {
    for (let c = 0; c < size; c++, to += 4) store<f32>(to, load<f32>(from + (<usize>c << 2)))
  }
}

/** The way back. */
export function join(from: usize, to: usize, stride: usize, rows: i32, size: i32): void {
  for (let i = 0; i < rows; i++, to += stride) {
    for (let c = 0; c < size; c++, from += 4) store<f32>(to + (<usize>c << 2), load<f32>(from))
  }
}

/** `groups` runs of `width` floats, which begin `run` floats apart in each row at `from`, side by side in the rows at `to`; strides in bytes. */
export function gather(from: usize, fromStride: usize, to: usize, toStride: usize, rows: i32, groups: i32, width: i32, run: i32): void {
  for (let i = 0; i < rows; i++, from += fromStride, to += toStride) {
    for (let group = 0; group < groups; group++) {
      copyFloats(to + (<usize>(group * width) << 2), from + (<usize>(group * run) << 2), <usize>width << 2)
    }
  }
}

/** The way back. */
export function scatter(from: usize, fromStride: usize, to: usize, toStride: usize, rows: i32, groups: i32, width: i32, run: i32): void {
  for (let i = 0; i < rows; i++, from += fromStride, to += toStride) {
    for (let group = 0; group < groups; group++) {
      copyFloats(to + (<usize>(group * run) << 2), from + (<usize>(group * width) << 2), <usize>width << 2)
    }
  }
}
