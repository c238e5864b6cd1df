/**
 * Batch normalisation of `columns` units (a multiple of 8): y = gain (x - mean) / sqrt(variance + epsilon) + bias, with the population
 * variance. [Ioffe and Szegedy 2015, arXiv 1502.03167]
 * x, y and their gradients share one stride, in bytes. `statistics` holds the means [columns], then 1 / standard deviation [columns], which
 * the formulas below call the rate.
 */
import { madd, max4, zero } from './simd'

/** Computes the batch's means and inverse standard deviations into `statistics`. */
export function batchStatistics(x: usize, stride: usize, statistics: usize, rows: i32, columns: i32, epsilon: f32): void {
  const width = <usize>columns << 2
  const end = x + <usize>rows * stride
  const share = f32x4.splat(<f32>1 / <f32>rows)
  for (let c: usize = 0; c < width; c += 32) {
    let mean0 = zero(), mean1 = zero(), square0 = zero(), square1 = zero()
    for (let p = x + c; p < end; p += stride) {
      mean0 = f32x4.add(mean0, v128.load(p))
      mean1 = f32x4.add(mean1, v128.load(p, 16))
    }
    mean0 = f32x4.mul(mean0, share)
    mean1 = f32x4.mul(mean1, share)
    for (let p = x + c; p < end; p += stride) {
      const off0 = f32x4.sub(v128.load(p), mean0), off1 = f32x4.sub(v128.load(p, 16), mean1)
      square0 = madd(off0, off0, square0)
      square1 = madd(off1, off1, square1)
    }
    v128.store(statistics + c, mean0)
    v128.store(statistics + c, mean1, 16)
    v128.store(statistics + width + c, inverseRoot(madd(square0, share, f32x4.splat(epsilon))))
    v128.store(statistics + width + c, inverseRoot(madd(square1, share, f32x4.splat(epsilon))), 16)
  }
}

/** Normalises x into y with the given `statistics`. If `rectified` is set, a ReLU follows. */
export function batchNorm(x: usize, y: usize, stride: usize, gain: usize, bias: usize, statistics: usize, rows: i32, columns: i32, rectified: i32): void {
  const width = <usize>columns << 2
  const end = <usize>rows * stride
  const least = f32x4.splat(rectified ? 0 : -Infinity)
  for (let c: usize = 0; c < width; c += 32) {
    const mean0 = v128.load(statistics + c), mean1 = v128.load(statistics + c, 16)
    const scale0 = f32x4.mul(v128.load(gain + c), v128.load(statistics + width + c))
    const scale1 = f32x4.mul(v128.load(gain + c, 16), v128.load(statistics + width + c, 16))
    const bias0 = v128.load(bias + c), bias1 = v128.load(bias + c, 16)
    for (let at = c; at < end; at += stride) {
      v128.store(y + at, max4(madd(f32x4.sub(v128.load(x + at), mean0), scale0, bias0), least))
      v128.store(y + at, max4(madd(f32x4.sub(v128.load(x + at, 16), mean1), scale1, bias1), least), 16)
    }
  }
}

/**
 * The backward pass. With h = (x - mean) rate: dgain = sum d h, dbias = sum d, and d is overwritten by dx = gain rate (d - mean(d) - h
 * mean(d h)).
 */
export function batchNormGradient(
  x: usize,
  d: usize,
  stride: usize,
  gain: usize,
  dGain: usize,
  dBias: usize,
  statistics: usize,
  rows: i32,
  columns: i32,
): void {
  const width = <usize>columns << 2
  const end = <usize>rows * stride
  const minusShare = f32x4.splat(<f32>-1 / <f32>rows)
  for (let c: usize = 0; c < width; c += 32) {
    const mean0 = v128.load(statistics + c), mean1 = v128.load(statistics + c, 16)
    const rate0 = v128.load(statistics + width + c), rate1 = v128.load(statistics + width + c, 16)
    let sum0 = zero(), sum1 = zero(), product0 = zero(), product1 = zero()
    for (let at = c; at < end; at += stride) {
      const d0 = v128.load(d + at), d1 = v128.load(d + at, 16)
      sum0 = f32x4.add(sum0, d0)
      sum1 = f32x4.add(sum1, d1)
      product0 = madd(d0, f32x4.sub(v128.load(x + at), mean0), product0)
      product1 = madd(d1, f32x4.sub(v128.load(x + at, 16), mean1), product1)
    }
    product0 = f32x4.mul(product0, rate0)
    product1 = f32x4.mul(product1, rate1)
    v128.store(dGain + c, product0)
    v128.store(dGain + c, product1, 16)
    v128.store(dBias + c, sum0)
    v128.store(dBias + c, sum1, 16)
    const scale0 = f32x4.mul(v128.load(gain + c), rate0), scale1 = f32x4.mul(v128.load(gain + c, 16), rate1)
    const shift0 = f32x4.mul(sum0, minusShare), shift1 = f32x4.mul(sum1, minusShare)
    const slope0 = f32x4.mul(f32x4.mul(product0, minusShare), rate0), slope1 = f32x4.mul(f32x4.mul(product1, minusShare), rate1)
    for (let at = c; at < end; at += stride) {
      v128.store(d + at, f32x4.mul(scale0, madd(f32x4.sub(v128.load(x + at), mean0), slope0, f32x4.add(v128.load(d + at), shift0))))
      v128.store(d + at, f32x4.mul(scale1, madd(f32x4.sub(v128.load(x + at, 16), mean1), slope1, f32x4.add(v128.load(d + at, 16), shift1))), 16)
    }
  }
}

/** The backward pass if the statistics are constants from another batch: d is overwritten by dx = gain rate d. */
export function heldNormGradient(d: usize, stride: usize, gain: usize, statistics: usize, rows: i32, columns: i32): void {
  const width = <usize>columns << 2
  const end = d + <usize>rows * stride
  for (let c: usize = 0; c < width; c += 32) {
    const scale0 = f32x4.mul(v128.load(gain + c), v128.load(statistics + width + c))
    const scale1 = f32x4.mul(v128.load(gain + c, 16), v128.load(statistics + width + c, 16))
    for (let p = d + c; p < end; p += stride) {
      v128.store(p, f32x4.mul(v128.load(p), scale0))
      v128.store(p, f32x4.mul(v128.load(p, 16), scale1), 16)
    }
  }
}

/** A unit whose weights have a smaller squared norm than this, as padding units do, is not rescaled. */
const LEAST_SQUARES: f32 = 1e-30

/**
 * Scales each unit's incoming weights to length 1. `weights` is a dense layer's matrix that is stored in panels of eight units, each panel
 * [panelRows][8]. [Palenicek et al. 2025, arXiv 2509.25174]
 */
export function unitLengths(weights: usize, panelRows: i32, columns: i32): void {
  const panel = <usize>panelRows << 5
  const least = f32x4.splat(LEAST_SQUARES)
  for (let column = 0; column < columns; column += 8, weights += panel) {
    let square0 = zero(), square1 = zero()
    for (let p = weights; p < weights + panel; p += 32) {
      const w0 = v128.load(p), w1 = v128.load(p, 16)
      square0 = madd(w0, w0, square0)
      square1 = madd(w1, w1, square1)
    }
    const scale0 = v128.bitselect(inverseRoot(square0), f32x4.splat(1), f32x4.gt(square0, least))
    const scale1 = v128.bitselect(inverseRoot(square1), f32x4.splat(1), f32x4.gt(square1, least))
    for (let p = weights; p < weights + panel; p += 32) {
      v128.store(p, f32x4.mul(v128.load(p), scale0))
      v128.store(p, f32x4.mul(v128.load(p, 16), scale1), 16)
    }
  }
}

// @ts-ignore: decorator
@inline
function inverseRoot(x: v128): v128 {
  return f32x4.div(f32x4.splat(1), f32x4.sqrt(x))
}
