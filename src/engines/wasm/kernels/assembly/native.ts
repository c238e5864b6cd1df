/**
 * Calls into the native addon. Each matrix product of a dense layer or a convolution is one call of ../native/product.h, with the arguments
 * and layouts of gemm.ts, weight-gradient.ts and the folder convolution. Before that call, `setAxis` describes the two axes of each matrix
 * in C = A B. Index i of an axis lies at the byte offset floor(i / period) jump + (i % period) step. If `table` is not 0, it points to a
 * list of offsets, whose entry (i % period) replaces the second term.
 */
import { NONE } from './epilogue'

/** The address of this instance's block, in which the addon finds a call (../native.ts). Passing arguments through JavaScript takes longer. */
declare const BLOCK: usize
declare function run(): void

/** The offset of the axes in the block, in bytes. */
const AXES: usize = 56

// @ts-ignore: decorator
@inline
function setAxis(axis: i32, step: usize, period: i32, jump: usize, table: usize): void {
  v128.store(BLOCK + AXES + (<usize>axis << 4), i32x4(<i32>step, period, <i32>jump, <i32>table))
}

/** Runs a native kernel. The arguments after `kernel` are the fields of that kernel's C struct, in order. */
export function call(
  kernel: Kernel, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize,
  g: usize = 0, h: usize = 0, i: usize = 0, j: usize = 0, k: usize = 0, l: usize = 0,
): void {
  store<i32>(BLOCK, kernel, 4)
  v128.store(BLOCK, i32x4(<i32>a, <i32>b, <i32>c, <i32>d), 8)
  v128.store(BLOCK, i32x4(<i32>e, <i32>f, <i32>g, <i32>h), 24)
  v128.store(BLOCK, i32x4(<i32>i, <i32>j, <i32>k, <i32>l), 40)
  run()
}

/** The order must match ../native/kernels.c. */
export const enum Kernel { PRODUCT, TANH, SILU, NORM, NORM_GRADIENT, COLUMN_SUMS }

const A_ROWS = 0, A_DEPTH = 1, B_DEPTH = 2, B_PANELS = 3, C_ROWS = 4, C_PANELS = 5

/** The fewest rows and multiply-adds at which a native product repays copying W and the call. */
const LEAST_ROWS = 8
const LEAST_WORK: i64 = 6_000

// @ts-ignore: decorator
@inline
export function isWorthCalling(rows: i32, depth: i32, columns: i32): bool {
  return rows >= LEAST_ROWS && <i64>rows * depth * columns >= LEAST_WORK
}

/** The fewest floats at which a native pass over rows repays the call. */
const LEAST_FLOATS = 512
/** The lanes of the widest native vectors. Native passes need a column count that is a multiple of this. */
const LANES = 16

// @ts-ignore: decorator
@inline
export function isNativePass(rows: i32, columns: i32): bool {
  return columns % LANES == 0 && rows * columns >= LEAST_FLOATS
}

/** Describes a matrix with constant strides as the axes `first` and `first` + 1. */
// @ts-ignore: decorator
@inline
function strided(first: i32, down: usize, across: usize): void {
  setAxis(first, down, i32.MAX_VALUE, 0, 0)
  setAxis(first + 1, across, i32.MAX_VALUE, 0, 0)
}

/**
 * Describes an array [images][places][filters] as a matrix with one row per place (a position of the convolution kernel), in the axes
 * `first` and `first` + 1.
 */
// @ts-ignore: decorator
@inline
function byPlace(first: i32, stride: usize, places: i32, filters: i32, across: usize): void {
  setAxis(first, <usize>filters << 2, places, stride, 0)
  setAxis(first + 1, across, i32.MAX_VALUE, 0, 0)
}

// @ts-ignore: decorator
@inline
export function nativeGemm(
  a: usize, aStride: usize, w: usize, panelRows: i32, bias: usize, c: usize, cStride: usize,
  rows: i32, depth: i32, columns: i32, accumulate: i32, epilogue: i32, aux: usize,
): void {
  strided(A_ROWS, aStride, 4)
  strided(B_DEPTH, 32, <usize>panelRows << 5)
  strided(C_ROWS, cStride, 32)
  call(Kernel.PRODUCT, a, w, c, rows, depth, columns, bias, accumulate, epilogue, aux)
}

// @ts-ignore: decorator
@inline
export function nativeWeightGradient(
  a: usize, aStride: usize, d: usize, dStride: usize, dw: usize, panelRows: i32,
  rows: i32, depth: i32, columns: i32, accumulate: i32,
): void {
  strided(A_ROWS, 4, aStride)
  strided(B_DEPTH, dStride, 32)
  strided(C_ROWS, 32, <usize>panelRows << 5)
  call(Kernel.PRODUCT, a, d, dw, depth, rows, columns, 0, accumulate, NONE, 0)
}

// @ts-ignore: decorator
@inline
export function nativeConv(
  x: usize, xStride: usize, w: usize, bias: usize, y: usize, yStride: usize,
  images: i32, places: i32, offsets: usize, kernel: i32, segment: i32, imageRow: usize, filters: i32, epilogue: i32,
): void {
  setAxis(A_ROWS, 0, places, xStride, offsets)
  setAxis(A_DEPTH, 4, segment, imageRow, 0)
  strided(B_DEPTH, 32, <usize>(kernel * segment) << 5)
  byPlace(C_ROWS, yStride, places, filters, 32)
  call(Kernel.PRODUCT, x, w, y, images * places, kernel * segment, filters, bias, 0, epilogue, 0)
}

// @ts-ignore: decorator
@inline
export function nativeConvWeightGradient(
  x: usize, xStride: usize, d: usize, dStride: usize, dw: usize,
  images: i32, places: i32, offsets: usize, kernel: i32, segment: i32, imageRow: usize, filters: i32,
): void {
  setAxis(A_ROWS, 4, segment, imageRow, 0)
  setAxis(A_DEPTH, 0, places, xStride, offsets)
  byPlace(B_DEPTH, dStride, places, filters, 32)
  strided(C_ROWS, 32, <usize>(kernel * segment) << 5)
  call(Kernel.PRODUCT, x, d, dw, kernel * segment, images * places, filters, 0, 1, NONE, 0)
}

// @ts-ignore: decorator
@inline
export function nativeConvInputGradient(
  d: usize, dStride: usize, wt: usize, dx: usize, dxStride: usize,
  images: i32, places: i32, offsets: usize, kernel: i32, segment: i32, imageRow: usize, filters: i32,
): void {
  byPlace(A_ROWS, dStride, places, filters, 4)
  strided(B_DEPTH, 32, <usize>filters << 5)
  setAxis(C_ROWS, 0, places, dxStride, offsets)
  setAxis(C_PANELS, 32, segment >> 3, imageRow, 0)
  call(Kernel.PRODUCT, d, wt, dx, images * places, filters, kernel * segment, 0, 1, NONE, 0)
}
