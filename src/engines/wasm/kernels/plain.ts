import { fromHalf, halfBits } from '../../../util/halves.ts'
import { requireLength } from '../../../util/shapes.ts'
import { addBlocks, type Bits, roundBlocks } from './bits.ts'

/** The array operations that learning and averaging use. */
export interface ArrayMaths {
  /** y += a x, product and sum rounded to float32 each. */
  axpy(y: Float32Array, a: number, x: Float32Array): void
  /** The sum of x_i y_i. Its error is at most 1e-6 times the sum of the products' magnitudes. */
  dot(x: Float32Array, y: Float32Array): number
  /** x = weight (x - y), each operation rounded to float32; returns the sum of squares of x - y, as exact as `sumOfSquares`. */
  difference(x: Float32Array, y: Float32Array, weight: number): number
  /** The sum of squares in double precision, which cannot overflow for finite floats. */
  sumOfSquares(x: Float32Array): number
  /** x = weight x */
  scale(x: Float32Array, weight: number): void
  /** Whether no element is infinite or NaN. */
  allFinite(x: Float32Array): boolean
  /** The largest magnitude, ignoring NaN. Returns 0 for an empty array. */
  largest(x: Float32Array): number
  /** q_i = x_i * inverse (in float32), rounded to the nearest whole number (ties to even) within [-127, 127]; NaN becomes 0. */
  encodeInt8(x: Float32Array, inverse: number, q: Int8Array): void
  /** x_i = q_i * scale, in float32. */
  decodeInt8(q: Int8Array, scale: number, x: Float32Array): void
  /** Converts to half-precision bits, with ties to even. Finite values beyond ±65,504 are clamped; infinities and NaN are kept. */
  encodeF16(x: Float32Array, h: Uint16Array): void
  decodeF16(h: Uint16Array, x: Float32Array): void
  /** Quantises the finite values `x` to `bits` bits each, and writes them to `blocks` in the format that bits.ts describes. */
  roundBlocks(x: Float32Array, bits: Bits, blocks: Uint8Array): void
  /** Adds the quantised values in `blocks` to `x`. */
  addBlocks(x: Float32Array, bits: Bits, blocks: Uint8Array): void
}

export const plain: ArrayMaths = {
  roundBlocks,
  addBlocks,
  axpy(y, a, x) {
    requireLength('x', x, y.length)
    const rate = Math.fround(a)
    for (let i = 0; i < y.length; i++) y[i] = y[i]! + Math.fround(rate * x[i]!)
  },
  dot(x, y) {
    requireLength('y', y, x.length)
    let sum = 0
    for (let i = 0; i < x.length; i++) sum += x[i]! * y[i]!
    return sum
  },
  difference(x, y, weight) {
    requireLength('y', y, x.length)
    for (let i = 0; i < x.length; i++) x[i] = x[i]! - y[i]!
    const squares = plain.sumOfSquares(x)
    plain.scale(x, weight)
    return squares
  },
  sumOfSquares(x) {
    let sum = 0
    for (let at = 0; at < x.length; at += SUMMED) sum += squaresOf(x.subarray(at, at + SUMMED))
    return sum
  },
  scale(x, weight) {
    const rate = Math.fround(weight)
    for (let i = 0; i < x.length; i++) x[i] = x[i]! * rate
  },
  allFinite(x) {
    for (let i = 0; i < x.length; i++) if (!Number.isFinite(x[i])) return false
    return true
  },
  largest(x) {
    let result = 0
    for (let i = 0; i < x.length; i++) {
      const magnitude = Math.abs(x[i]!)
      if (magnitude > result) result = magnitude
    }
    return result
  },
  encodeInt8(x, inverse, q) {
    requireLength('q', q, x.length)
    const rate = Math.fround(inverse)
    for (let i = 0; i < x.length; i++) q[i] = roundToEven(Math.min(Math.max(Math.fround(x[i]! * rate), -127), 127))
  },
  decodeInt8(q, scale, x) {
    requireLength('q', q, x.length)
    const rate = Math.fround(scale)
    for (let i = 0; i < x.length; i++) x[i] = q[i]! * rate
  },
  encodeF16(x, h) {
    requireLength('h', h, x.length)
    const bits = new Uint32Array(x.buffer, x.byteOffset, x.length)
    for (let i = 0; i < x.length; i++) h[i] = halfBits(bits[i]!)
  },
  decodeF16(h, x) {
    requireLength('h', h, x.length)
    for (let i = 0; i < x.length; i++) x[i] = fromHalf(h[i]!)
  },
}

/** Squares are summed in blocks of this many elements, here and on the kernels, so that both round alike. */
export const SUMMED = 2_048

/** Sums squares in the same order as the kernel: eight interleaved partial sums added pairwise, then the remaining elements one by one. */
function squaresOf(x: Float32Array): number {
  const whole = x.length & ~7
  const sums = new Float64Array(8)
  for (let i = 0; i < whole; i++) sums[i & 7]! += x[i]! * x[i]!
  const [a, b, c, d, e, f, g, h] = sums as unknown as [number, number, number, number, number, number, number, number]
  let sum = a + c + (e + g) + (b + d + (f + h))
  for (let i = whole; i < x.length; i++) sum += x[i]! * x[i]!
  return sum
}

/** Adding and subtracting 1.5 * 2^52 rounds a small double to the nearest whole number, ties to even. */
const ROUND = 6_755_399_441_055_744

/** NaN stays NaN, which an integer array stores as 0. */
function roundToEven(value: number): number {
  return value + ROUND - ROUND
}
