/**
 * Converts float32 vectors to and from little-endian bytes, with 4 or 2 bytes per value. The bytes need no alignment. The caller checks
 * lengths.
 */
import { LITTLE_ENDIAN } from '../util/bytes.ts'

/** 2^112, which corrects for the different exponent biases of float32 (127) and half precision (15). */
const HALF_TO_FLOAT = 5.192296858534828e33

/** Largest finite half-precision value. */
export const MAX_HALF = 65_504

/** Writes 4 bytes per value. */
export function writeFloats(values: Float32Array, into: Uint8Array): void {
  into.set(new Uint8Array(values.buffer, values.byteOffset, values.byteLength))
  if (!LITTLE_ENDIAN) swap4(into)
}

export function readFloats(bytes: Uint8Array, into: Float32Array): void {
  const target = new Uint8Array(into.buffer, into.byteOffset, into.byteLength)
  target.set(bytes)
  if (!LITTLE_ENDIAN) swap4(target)
}

/**
 * Writes 2 bytes per value in IEEE 754 half precision, rounding ties to even. Finite values are clamped to ±MAX_HALF; NaN and infinities
 * are preserved.
 */
export function writeHalves(values: Float32Array, into: Uint8Array): void {
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length)
  for (let i = 0; i < bits.length; i++) {
    const half = halfBits(bits[i]!)
    into[2 * i] = half
    into[2 * i + 1] = half >>> 8
  }
}

/** Reads half-precision values. This is exact, because float32 can represent all of them. */
export function readHalves(bytes: Uint8Array, into: Float32Array): void {
  const bits = new Uint32Array(into.buffer, into.byteOffset, into.length)
  for (let i = 0; i < bits.length; i++) {
    const half = bytes[2 * i]! | (bytes[2 * i + 1]! << 8)
    const magnitude = half & 0x7fff
    const sign = (half & 0x8000) << 16
    if (magnitude >= 0x7c00) {
      bits[i] = sign | 0x7f800000 | (magnitude << 13)
    } else {
      // Shifting the 16 bits into a float32 gives a value that is 2^112 times too small, also for subnormals.
      bits[i] = sign | (magnitude << 13)
      into[i]! *= HALF_TO_FLOAT
    }
  }
}

/** Rounds the float32 with these bits to the nearest half-precision value, and returns that value's bits. */
function halfBits(bits: number): number {
  const sign = (bits >>> 16) & 0x8000
  const magnitude = bits & 0x7fffffff
  if (magnitude >= 0x7f800000) return sign | (magnitude === 0x7f800000 ? 0x7c00 : 0x7e00)
  // 65,520 and more would round to infinity.
  if (magnitude >= 0x477ff000) return sign | 0x7bff
  // Normal range, from 2^-14 up: round away 13 mantissa bits (a carry correctly increments the exponent), and reduce the exponent bias by
  // 112.
  if (magnitude >= 0x38800000) return sign | ((magnitude + 0xfff + ((magnitude >>> 13) & 1) - 0x38000000) >>> 13)
  const shift = 126 - (magnitude >>> 23)
  if (shift > 24) return sign
  const mantissa = (magnitude & 0x7fffff) | 0x800000
  const whole = mantissa >>> shift
  const rest = mantissa & ((1 << shift) - 1)
  const tie = 1 << (shift - 1)
  return sign | (rest > tie || (rest === tie && (whole & 1) === 1) ? whole + 1 : whole)
}

function swap4(bytes: Uint8Array): void {
  for (let i = 0; i < bytes.length; i += 4) bytes.subarray(i, i + 4).reverse()
}
