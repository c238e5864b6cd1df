/**
 * The steps between samples and the rows of their tables (src/engines/layout/tables.ts has the formulas). A "row matrix" holds the rows of
 * all samples of a chunk one after another, without a Sequence's padding, so that ordinary products can pass them through a layer.
 *
 * The block at `list` holds 32-bit integers: the number of rows, then the index of each sample's first row, and that number again. Strides
 * are in bytes. `units` is a multiple of 8, and matrices of that width have no padding.
 */
import { copyFloats } from './heads'
import { BEFORE, high, low, max4, put, putSum, zero } from './simd'

// @ts-ignore: decorator
@inline
function firstRow(list: usize, sample: i32): usize {
  return load<usize>(list + (<usize>sample << 2), 4)
}

/** Copies the rows of each sample at `from` to the row matrix `to`, and writes `list`. A Sequence ends at the first flag that is 0. */
export function listRows(
  from: usize, fromStride: usize, to: usize, toStride: usize, list: usize, samples: i32, rows: i32, columns: i32, isSequence: i32,
): void {
  const bytes = <usize>columns << 2
  let count = 0
  for (let s = 0; s < samples; s++, from += fromStride) {
    store<i32>(list + (<usize>s << 2), count, 4)
    for (let i = 0, row = from; i < rows; i++, count++, to += toStride, row += bytes + (<usize>isSequence << 2)) {
      if (isSequence && load<f32>(row + bytes) == 0) break
      copyFloats(to, row, bytes)
    }
  }
  store<i32>(list + (<usize>samples << 2), count, 4)
  store<i32>(list, count)
}

/** h = relu(h + places) for each sample. `floats` is the size of one sample's rows. */
export function addPlaces(h: usize, places: usize, samples: i32, floats: i32): void {
  const none = zero()
  h -= BEFORE
  for (let s = 0; s < samples; s++) {
    let p = places - BEFORE
    const end = p + (<usize>floats << 2)
    do {
      put(h, max4(f32x4.add(low(h), low(p)), none), max4(f32x4.add(high(h), high(p)), none))
      h += 32
      p += 32
    } while (p < end)
  }
}

/** Writes each sample's mean and maximum of relu(h) to `to`, followed for a Sequence by the measure of its length. */
export function poolRows(h: usize, to: usize, toStride: usize, list: usize, samples: i32, units: i32, isSequence: i32): void {
  const bytes = <usize>units << 2
  const none = zero()
  for (let s = 0; s < samples; s++, to += toStride) {
    const first = firstRow(list, s), count = firstRow(list, s + 1) - first
    const share = f32x4.splat(1 / <f32>max<usize>(count, 1))
    for (let column: usize = 0; column < bytes; column += 32) {
      let sum0 = none, sum1 = none, most0 = none, most1 = none
      let p = h + first * bytes + column - BEFORE
      const end = p + count * bytes
      if (count) do {
        const a = max4(low(p), none), b = max4(high(p), none)
        sum0 = f32x4.add(sum0, a); sum1 = f32x4.add(sum1, b)
        most0 = max4(most0, a); most1 = max4(most1, b)
        p += bytes
      } while (p < end)
      put(to + column - BEFORE, f32x4.mul(sum0, share), f32x4.mul(sum1, share))
      put(to + bytes + column - BEFORE, most0, most1)
    }
    if (isSequence) store<f32>(to + 2 * bytes, Mathf.log(1 + <f32>count) / 2)
  }
}

/**
 * The gradient of `poolRows` at h, written or added to `dh`. `pooled` is its result and `d` the gradient there, with the same stride. Of
 * equal maxima, the first row gets the gradient.
 */
export function poolGradient(
  h: usize, pooled: usize, d: usize, stride: usize, dh: usize, list: usize, samples: i32, units: i32, add: i32,
): void {
  const bytes = <usize>units << 2
  const none = zero()
  for (let s = 0; s < samples; s++, pooled += stride, d += stride) {
    const first = firstRow(list, s), count = firstRow(list, s + 1) - first
    if (count == 0) continue
    const share = f32x4.splat(1 / <f32>count)
    for (let column: usize = 0; column < bytes; column += 32) {
      const at = column - BEFORE
      const each0 = f32x4.mul(low(d + at), share), each1 = f32x4.mul(high(d + at), share)
      const most0 = low(pooled + bytes + at), most1 = high(pooled + bytes + at)
      let left0 = low(d + bytes + at), left1 = high(d + bytes + at)
      let p = h + first * bytes + at, q = dh + first * bytes + at
      const end = p + count * bytes
      do {
        const a = low(p), b = high(p)
        const isMost0 = f32x4.eq(a, most0), isMost1 = f32x4.eq(b, most1)
        const g0 = v128.and(f32x4.add(each0, v128.and(left0, isMost0)), f32x4.gt(a, none))
        const g1 = v128.and(f32x4.add(each1, v128.and(left1, isMost1)), f32x4.gt(b, none))
        left0 = v128.andnot(left0, isMost0); left1 = v128.andnot(left1, isMost1)
        if (add) putSum(q, g0, g1)
        else put(q, g0, g1)
        p += bytes
        q += bytes
      } while (p < end)
    }
  }
}

/** z = relu(h + the row of `context` that belongs to the same sample). */
export function addContext(h: usize, context: usize, stride: usize, z: usize, list: usize, samples: i32, units: i32): void {
  const bytes = <usize>units << 2
  const none = zero()
  for (let s = 0; s < samples; s++, context += stride) {
    const first = firstRow(list, s), count = firstRow(list, s + 1) - first
    if (count == 0) continue
    for (let column: usize = 0; column < bytes; column += 32) {
      const at = column - BEFORE
      const c0 = low(context + at), c1 = high(context + at)
      let p = h + first * bytes + at, q = z + first * bytes + at
      const end = p + count * bytes
      do {
        put(q, max4(f32x4.add(low(p), c0), none), max4(f32x4.add(high(p), c1), none))
        p += bytes
        q += bytes
      } while (p < end)
    }
  }
}

/** `dz` is the gradient before the ReLU of `addContext`. It is written or added to `dh`, and each sample's sum is written to `dContext`. */
export function contextGradient(dz: usize, dContext: usize, stride: usize, dh: usize, list: usize, samples: i32, units: i32, add: i32): void {
  const bytes = <usize>units << 2
  for (let s = 0; s < samples; s++, dContext += stride) {
    const first = firstRow(list, s), count = firstRow(list, s + 1) - first
    for (let column: usize = 0; column < bytes; column += 32) {
      const at = column - BEFORE
      let sum0 = zero(), sum1 = sum0
      let p = dz + first * bytes + at, q = dh + first * bytes + at
      const end = p + count * bytes
      if (count) do {
        const a = low(p), b = high(p)
        sum0 = f32x4.add(sum0, a); sum1 = f32x4.add(sum1, b)
        if (add) putSum(q, a, b)
        else put(q, a, b)
        p += bytes
        q += bytes
      } while (p < end)
      put(dContext + at, sum0, sum1)
    }
  }
}

/** Adds the `size` floats of each sample's row i, for i below `lined`, to that sample's `vector` from float i * `step` on. */
export function addRows(
  matrix: usize, rowStride: usize, vector: usize, stride: usize, list: usize, samples: i32, lined: i32, step: i32, size: i32,
): void {
  const bytes = <usize>size << 2
  for (let s = 0; s < samples; s++, vector += stride) {
    const first = firstRow(list, s), count = min(firstRow(list, s + 1) - first, <usize>lined)
    for (let i: usize = 0, from = matrix + first * rowStride, to = vector; i < count; i++, from += rowStride, to += <usize>step << 2) {
      for (let c: usize = 0; c < bytes; c += 4) store<f32>(to + c, load<f32>(to + c) + load<f32>(from + c))
    }
  }
}

/** The transpose of `addRows`: each row gets its floats of the sample's `vector`, and the rows from `lined` on get zeros. */
export function takeRows(
  matrix: usize, rowStride: usize, vector: usize, stride: usize, list: usize, samples: i32, lined: i32, step: i32, size: i32,
): void {
  const bytes = <usize>size << 2
  for (let s = 0; s < samples; s++, vector += stride) {
    const count = <i32>(firstRow(list, s + 1) - firstRow(list, s))
    for (let i = 0, from = vector; i < count; i++, matrix += rowStride, from += <usize>step << 2) {
      for (let c: usize = 0; c < bytes; c += 4) store<f32>(matrix + c, i < lined ? load<f32>(from + c) : 0)
    }
  }
}
