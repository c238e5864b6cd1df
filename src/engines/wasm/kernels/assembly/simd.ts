/**
 * The few vector operations that differ between builds, and helpers that every kernel uses. scripts/build-kernels.ts makes four builds:
 * - relaxed (RELAXED = 1): the processor may fuse multiply and add into one instruction, with one rounding instead of two.
 * - deterministic: uses only instructions whose results IEEE 754 and the WebAssembly specification define exactly.
 * - wide (WIDE = 1): bit-identical to the deterministic build, but with tiles of twice the width. It is for machines where V8's vectoriser
 *   merges two adjacent 128-bit operations into one of 256 bits (see ../compile.ts); elsewhere V8 runs out of registers on such tiles. In
 *   Node 22 the vectoriser does not support fused multiply-add, which makes these tiles take three times as long.
 * - native (NATIVE = 1): the wide build, but large products, activations and layer norms run in an addon (native.ts).
 *
 * The kernels are written around these properties of V8:
 * - Eight floats are loaded and stored as a "pair" of adjacent vectors. The vectoriser sees two addresses as adjacent only if both have a
 *   non-zero constant offset, so a pair's pointer is BEFORE bytes lower than the data's address.
 * - The vectoriser handles a splat only if it is a load, so loops read their constants from memory.
 * - The vectoriser follows an accumulator through a loop only if the loop exits at the end of its body, so such loops are do-while.
 * - V8 unrolls an inner loop according to its nesting depth (50 nodes per level), so tiles are inlined into the loops over blocks and
 *   panels. As separate functions they run at two thirds of the speed.
 * - V8 schedules all loads of a loop body before its arithmetic, and spills if they do not fit in registers. sparse.ts has a workaround.
 *
 * The wide build was timed without each trick, on updates of MLP 4-64-64 (320 rows), 17-256-256 (256 rows) and MinAtar (320 rows). Without
 * BEFORE they take 2.3, 3.5 and 3.9 times as long. With while loops they take 2.1, 2.5 and 2.5 times as long. With constants splatted from
 * scalars they take 1.16, 1.07 and 1.0 times as long, and a tanh pass alone 2.5 times.
 *
 * Every "times as long" in this folder compares the build with one that lacks only that optimisation. The figures are medians of CPU time
 * over 50 or more alternating blocks, on a shared AMD EPYC with Node 22.23. They are for the wide build, except that whole arrays and the
 * categorical head use the deterministic one. Two copies of one build differed by up to 2 %, and by up to 8 % on whole updates of 32 or 80
 * rows, which spend much of their time outside the kernels. "MLP 4-64-64" is a network with 4 inputs and two hidden layers of 64 units, and
 * likewise "17-256-256".
 */

/** The pointer to a pair of vectors is this many bytes lower than the address of the data, which V8's vectoriser needs. */
export const BEFORE: usize = 16

/** First half of the eight floats at p + BEFORE. */
// @ts-ignore: decorator
@inline
export function low(p: usize): v128 {
  return v128.load(p, 16)
}

/** Second half of the eight floats at p + BEFORE. */
// @ts-ignore: decorator
@inline
export function high(p: usize): v128 {
  return v128.load(p, 32)
}

/** Stores eight floats at p + BEFORE. */
// @ts-ignore: decorator
@inline
export function put(p: usize, a: v128, b: v128): void {
  v128.store(p, a, 16)
  v128.store(p, b, 32)
}

/** Adds eight floats to those at p + BEFORE. */
// @ts-ignore: decorator
@inline
export function putSum(p: usize, a: v128, b: v128): void {
  put(p, f32x4.add(a, low(p)), f32x4.add(b, high(p)))
}

/** a * b + c with two roundings in every build. Peers that average gradients need bit-identical optimiser steps on different processors. */
// @ts-ignore: decorator
@inline
export function mulAdd(a: v128, b: v128, c: v128): v128 {
  return f32x4.add(f32x4.mul(a, b), c)
}

/** a * b + c: one rounding in the relaxed build where the processor can, two in the others. */
// @ts-ignore: decorator
@inline
export function madd(a: v128, b: v128, c: v128): v128 {
  if (RELAXED) return f32x4.relaxed_madd(a, b, c)
  return mulAdd(a, b, c)
}

/**
 * max(a, b) computed as `a < b ? b : a`. That is one instruction on x86, whereas f32x4.max needs seven to handle NaN and -0. With
 * f32x4.max, a tanh pass takes 1.5 times as long and inference of 16 rows of MLP 4-64-64 with ReLU 1.05 times; a MinAtar update is
 * unchanged.
 */
// @ts-ignore: decorator
@inline
export function max4(a: v128, b: v128): v128 {
  return f32x4.pmax(a, b)
}

// @ts-ignore: decorator
@inline
export function min4(a: v128, b: v128): v128 {
  return f32x4.pmin(a, b)
}

/** The float at address `p` in all four lanes. */
// @ts-ignore: decorator
@inline
export function splat(p: usize): v128 {
  return v128.load32_splat(p)
}

// @ts-ignore: decorator
@inline
export function zero(): v128 {
  return f32x4.splat(0)
}

/** Sum of the four lanes, pairwise. */
// @ts-ignore: decorator
@inline
export function sum4(v: v128): f32 {
  v = f32x4.add(v, v128.shuffle<f32>(v, v, 2, 3, 0, 1))
  v = f32x4.add(v, v128.shuffle<f32>(v, v, 1, 0, 3, 2))
  return f32x4.extract_lane(v, 0)
}

/** Sum of four float lanes in double precision. */
// @ts-ignore: decorator
@inline
export function sumWide(v: v128): f64 {
  const pair = f64x2.add(f64x2.promote_low_f32x4(v), f64x2.promote_low_f32x4(v128.shuffle<f32>(v, v, 2, 3, 0, 1)))
  return f64x2.extract_lane(pair, 0) + f64x2.extract_lane(pair, 1)
}
