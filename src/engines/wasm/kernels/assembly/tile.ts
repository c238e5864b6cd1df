/**
 * The tile that matrix products and convolutions share: four output rows by eight columns, or by sixteen in the wide build. Eight
 * accumulators, two vectors of W and one of the input fit in V8's sixteen registers. Six rows by eight columns, or two values of k per
 * iteration, spill and run at half the speed. In the wide build one register holds two 128-bit vectors, so sixteen columns fit, and each
 * input is read once for both panels. There, two values of k per iteration take 1.4 to 1.7 times as long.
 *
 * Each kernel contains its own loop over k, because a function cannot return the accumulators. The flag `wide` is a constant at every call,
 * so the same source gives both widths, and the compiler drops the second half if it is false. This file has the code that follows that
 * loop.
 */
import { NONE, RELU, RELU_SLOPE, TANH_SLOPE, finish } from './epilogue'
import { high, low, put, putSum } from './simd'

/**
 * Stores a tile of four rows by eight columns at the pair pointers c0 to c3 (see BEFORE in simd.ts). It first adds the existing values if
 * `add` is set, or else the biases if `bias` is not 0, and applies the epilogue. h0 to h3 point to the layer outputs that some epilogues
 * need. Rows may repeat: all rows are read before any is written, so a repeated row is not added twice.
 */
// @ts-ignore: decorator
@inline
export function storeTile(
  c0: usize, c1: usize, c2: usize, c3: usize,
  c00: v128, c01: v128, c10: v128, c11: v128, c20: v128, c21: v128, c30: v128, c31: v128,
  add: i32, bias: usize, epilogue: i32, h0: usize, h1: usize, h2: usize, h3: usize,
): void {
  if (add) {
    c00 = f32x4.add(c00, low(c0)); c01 = f32x4.add(c01, high(c0))
    c10 = f32x4.add(c10, low(c1)); c11 = f32x4.add(c11, high(c1))
    c20 = f32x4.add(c20, low(c2)); c21 = f32x4.add(c21, high(c2))
    c30 = f32x4.add(c30, low(c3)); c31 = f32x4.add(c31, high(c3))
  } else if (bias) {
    const bias0 = low(bias)
    const bias1 = high(bias)
    c00 = f32x4.add(c00, bias0); c01 = f32x4.add(c01, bias1)
    c10 = f32x4.add(c10, bias0); c11 = f32x4.add(c11, bias1)
    c20 = f32x4.add(c20, bias0); c21 = f32x4.add(c21, bias1)
    c30 = f32x4.add(c30, bias0); c31 = f32x4.add(c31, bias1)
  }
  // Branch once per tile. Branching for each row makes a layer with four inputs take 1.13 times as long.
  if (epilogue == NONE) {
    put(c0, c00, c01)
    put(c1, c10, c11)
    put(c2, c20, c21)
    put(c3, c30, c31)
  } else if (epilogue == RELU) {
    finish(c0, c00, c01, RELU, 0)
    finish(c1, c10, c11, RELU, 0)
    finish(c2, c20, c21, RELU, 0)
    finish(c3, c30, c31, RELU, 0)
  } else if (epilogue == RELU_SLOPE) {
    finish(c0, c00, c01, RELU_SLOPE, h0)
    finish(c1, c10, c11, RELU_SLOPE, h1)
    finish(c2, c20, c21, RELU_SLOPE, h2)
    finish(c3, c30, c31, RELU_SLOPE, h3)
  } else {
    finish(c0, c00, c01, TANH_SLOPE, h0)
    finish(c1, c10, c11, TANH_SLOPE, h1)
    finish(c2, c20, c21, TANH_SLOPE, h2)
    finish(c3, c30, c31, TANH_SLOPE, h3)
  }
}

/** Adds four rows of eight floats to consecutive rows at the pair pointer `target`, leaving out the first `skip` rows. */
// @ts-ignore: decorator
@inline
export function addRows(
  target: usize,
  skip: i32,
  c00: v128,
  c01: v128,
  c10: v128,
  c11: v128,
  c20: v128,
  c21: v128,
  c30: v128,
  c31: v128,
): void {
  if (skip < 1) putSum(target, c00, c01)
  if (skip < 2) putSum(target + 32, c10, c11)
  if (skip < 3) putSum(target + 64, c20, c21)
  putSum(target + 96, c30, c31)
}
