/**
 * Heads on one input share a matrix product: their columns lie side by side in a padded row. Callers see each head as [rows][size];
 * these copies translate, and others put what the parts of an observation gave side by side. Policy and value as one product of eight columns cost what either would alone: apart they take 1.09 times as long for
 * forward passes of 1 to 320 rows of MLP 4-64-64, 1.1 for its update of 320, hardly more (1.02) for those of 17-256-256 and MinAtar.
 */
import { madd, splat, sum4, zero } from './simd'

/** Units up to which `dots` beats a tile, which computes eight: one takes half its time. */
export const DOTS_UNITS_MAX: i32 = 2

/** gemm without epilogue for the first `units` columns, such as a value's one, as dot products. `depth` is a multiple of 4. */
export function dots(a: usize, aStride: usize, w: usize, bias: usize, c: usize, cStride: usize, rows: i32, depth: i32, units: i32): void {
  const bytes = <usize>depth << 2
  const last = <usize>rows - 1
  for (let j: usize = 0; j < <usize>units << 2; j += 4) {
    const initial: f32 = bias ? load<f32>(bias + j) : 0
    for (let i: usize = 0; i <= last; i += 4) {
      // Missing rows repeat the last.
      const i1 = min(i + 1, last), i2 = min(i + 2, last), i3 = min(i + 3, last)
      const a0 = a + i * aStride, a1 = a + i1 * aStride, a2 = a + i2 * aStride, a3 = a + i3 * aStride
      let s0 = zero(), s1 = s0, s2 = s0, s3 = s0
      for (let k: usize = 0, p = w + j; k < bytes; k += 16, p += 128) {
        const column = v128.load_lane<f32>(p, v128.load_lane<f32>(p, v128.load_lane<f32>(p, splat(p), 1, 32), 2, 64), 3, 96)
        s0 = madd(v128.load(a0 + k), column, s0)
        s1 = madd(v128.load(a1 + k), column, s1)
        s2 = madd(v128.load(a2 + k), column, s2)
        s3 = madd(v128.load(a3 + k), column, s3)
      }
      store<f32>(c + j + i * cStride, sum4(s0) + initial)
      store<f32>(c + j + i1 * cStride, sum4(s1) + initial)
      store<f32>(c + j + i2 * cStride, sum4(s2) + initial)
      store<f32>(c + j + i3 * cStride, sum4(s3) + initial)
    }
  }
}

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
