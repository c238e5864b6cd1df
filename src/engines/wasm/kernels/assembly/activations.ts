/**
 * Activations that are too expensive for a matrix product's epilogue (the code that runs on its sums before they are stored), as separate
 * passes over a chunk of rows that is still in the cache. Also the activations' backward passes ("slopes"), for when they cannot be fused
 * into a product. Strides are in bytes, and `columns` is a multiple of 8.
 *
 * Each iteration handles eight floats; with four, tanh and SiLU take 1.9 times as long. Computing tanh in the epilogue gains too little:
 * forward passes of 16 to 320 rows of MLP 4-64-64 took 0.97 to 0.94 of the time, but one row of 17-256-256 took 1.04, and MinAtar, which
 * has no tanh, 1.03. It makes no difference in the 128-bit builds. "MLP 4-64-64" is a network with 4 inputs and two hidden layers of 64
 * units, and likewise "17-256-256".
 */
import { BEFORE, high, low, madd, put, zero } from './simd'
import { one4, sigmoid4, tanh4 } from './maths'
import { Kernel, call, isNativePass } from './native'

export const LINEAR: i32 = 0
export const RELU: i32 = 1
export const TANH: i32 = 2
export const SILU: i32 = 3

/** y = activation(x). For tanh, y may be x. SiLU replaces x by its slope there, which saves the backward pass a second sigmoid. */
export function activate(x: usize, y: usize, stride: usize, rows: i32, columns: i32, activation: i32): void {
  if (NATIVE && isNativePass(rows, columns)) {
    call(activation == TANH ? Kernel.TANH : Kernel.SILU, x, y, stride, rows, columns, 0)
    return
  }
  const width = <usize>columns << 2
  x -= BEFORE
  y -= BEFORE
  for (let i = 0; i < rows; i++, x += stride, y += stride) {
    if (activation == TANH) for (let c: usize = 0; c < width; c += 32) put(y + c, tanh4(low(x + c)), tanh4(high(x + c)))
    else {
      // V8 widens the sigmoid to 256 bits only if a single store uses it.
      for (let c: usize = 0; c < width; c += 32) put(y + c, sigmoid4(low(x + c)), sigmoid4(high(x + c)))
      for (let c: usize = 0; c < width; c += 32) finishSilu(x + c, y + c)
    }
  }
}

/** Replaces eight sigmoids at `y` by the SiLUs of `x`, and `x` by the slopes. */
// @ts-ignore: decorator
@inline
function finishSilu(x: usize, y: usize): void {
  const a = low(x), b = high(x)
  const s = low(y), t = high(y)
  put(y, f32x4.mul(a, s), f32x4.mul(b, t))
  put(x, siluSlope(a, s), siluSlope(b, t))
}

/** d *= activation'(x); `saved` is the activation's output for ReLU and tanh, and the slope itself for SiLU. */
export function slope(d: usize, saved: usize, stride: usize, rows: i32, columns: i32, activation: i32): void {
  const width = <usize>columns << 2
  d -= BEFORE
  saved -= BEFORE
  for (let i = 0; i < rows; i++, d += stride, saved += stride) {
    for (let c: usize = 0; c < width; c += 32) {
      const p = d + c
      const q = saved + c
      if (activation == TANH) put(p, tanhSlope(low(p), low(q)), tanhSlope(high(p), high(q)))
      else if (activation == RELU) put(p, v128.and(low(p), f32x4.gt(low(q), zero())), v128.and(high(p), f32x4.gt(high(q), zero())))
      else put(p, f32x4.mul(low(p), low(q)), f32x4.mul(high(p), high(q)))
    }
  }
}

// @ts-ignore: decorator
@inline
function tanhSlope(d: v128, output: v128): v128 {
  return f32x4.mul(d, f32x4.sub(one4(), f32x4.mul(output, output)))
}

/** (x s)' = s (1 + x (1 - s)) with s = sigmoid(x) */
// @ts-ignore: decorator
@inline
function siluSlope(x: v128, s: v128): v128 {
  const one = one4()
  return f32x4.mul(s, madd(x, f32x4.sub(one, s), one))
}
