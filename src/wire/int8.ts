/**
 * The int8 payload layout: one little-endian float32 scale per slice (tensor), then one signed byte per value, slice by slice. A value is
 * its byte times its slice's scale. The caller checks lengths.
 */
import { readFloats, writeFloats } from './floats.ts'

export function int8Bytes(count: number, slices: number): number {
  return 4 * slices + count
}

export function writeScales(scales: Float32Array, into: Uint8Array): void {
  writeFloats(scales, into.subarray(0, 4 * scales.length))
}

export function readScales(bytes: Uint8Array, slices: number): Float32Array {
  const scales = new Float32Array(slices)
  readFloats(bytes.subarray(0, 4 * slices), scales)
  return scales
}

/** A view of the signed bytes that follow the scales. */
export function int8Values(bytes: Uint8Array, slices: number): Int8Array {
  return new Int8Array(bytes.buffer, bytes.byteOffset + 4 * slices, bytes.length - 4 * slices)
}
