/**
 * Converts float32 vectors to and from little-endian bytes, with 4 or 2 bytes per value. The bytes need no alignment. The caller checks
 * lengths.
 */
import { LITTLE_ENDIAN } from '../util/bytes.ts'
import { fromHalf, halfBits } from '../util/halves.ts'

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
  for (let i = 0; i < into.length; i++) into[i] = fromHalf(bytes[2 * i]! | (bytes[2 * i + 1]! << 8))
}

function swap4(bytes: Uint8Array): void {
  for (let i = 0; i < bytes.length; i += 4) bytes.subarray(i, i + 4).reverse()
}
