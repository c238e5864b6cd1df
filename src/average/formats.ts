/**
 * Number formats for the parameters that peers send to each other. They do not check lengths (codecs.ts does), and allocate nothing that
 * grows with the model. Quantisation is idempotent: encoding and decoding an already decoded vector reproduces it bit for bit.
 */
import { arrayMaths } from '../engines/wasm/kernels/arrays.ts'
import { LITTLE_ENDIAN } from '../util/bytes.ts'
import type { FormatName } from '../wire/codec-names.ts'
import { MAX_HALF, readFloats, readHalves, writeFloats, writeHalves } from '../wire/floats.ts'

export interface Format {
  bytesFor(count: number, slices: number): number
  /** `lengths` gives the number of values in each slice, in order, and sums to `values.length`. */
  encode(values: Float32Array, lengths: readonly number[], into: Uint8Array): void
  decode(bytes: Uint8Array, lengths: readonly number[], into: Float32Array): void
  errorBound(magnitude: number): number
}

/** 4 bytes per value, lossless. */
const f32: Format = {
  bytesFor: (count) => 4 * count,
  encode: (values, _, into) => writeFloats(values, into),
  decode: (bytes, _, into) => readFloats(bytes, into),
  errorBound: () => 0,
}

/** The relative rounding error of half precision: half a unit in the last place of an 11-bit significand. */
const HALF_RELATIVE_ERROR = 1 / 2048
/** 2^-25, which is half the spacing of subnormal half-precision numbers. */
const HALF_ABSOLUTE_ERROR = 1 / 33_554_432

/**
 * Half precision, 2 bytes per value. The error is at most 2^-11 of the value or 2^-25, whichever is larger. Values are clamped to ±65,504.
 */
const f16: Format = {
  bytesFor: (count) => 2 * count,
  encode(values, _, into) {
    const halves = halvesIn(into)
    if (halves === null) writeHalves(values, into)
    else arrayMaths().encodeF16(values, halves)
  },
  decode(bytes, _, into) {
    const halves = halvesIn(bytes)
    if (halves === null) readHalves(bytes, into)
    else arrayMaths().decodeF16(halves, into)
  },
  errorBound: (magnitude) => Math.max(HALF_RELATIVE_ERROR * magnitude, HALF_ABSOLUTE_ERROR, magnitude - MAX_HALF),
}

/** A 16-bit view of `bytes`, or null if this machine is big-endian or the bytes are not aligned. */
function halvesIn(bytes: Uint8Array): Uint16Array | null {
  return LITTLE_ENDIAN && bytes.byteOffset % 2 === 0 ? new Uint16Array(bytes.buffer, bytes.byteOffset, bytes.length / 2) : null
}

/** The largest magnitude of an int8 value. -128 is not used, so that the range is symmetric. */
const LARGEST_BYTE = 127
/** Half a quantisation step, plus a margin for rounding the scale up to 17 bits and for the float32 rounding of x / scale. */
const INT8_RELATIVE_ERROR = 0.50004 / LARGEST_BYTE
/**
 * A slice whose values are all smaller than this is encoded as zeros. Its scale would be below 2^-126, the smallest normal float32, and the
 * inverse of such a scale can overflow.
 */
const INT8_SMALLEST = LARGEST_BYTE * 1.1754943508222875e-38
/** Mask of the low bits that are zero in every scale, so that the product of a scale and any int8 value is exact in float32. */
const SPARE_BITS = 0x7f

/** 1 byte per value, plus a 4-byte scale per slice. The error is at most about 1/254 of the slice's largest magnitude. */
const int8: Format = {
  // One little-endian float32 scale per slice, then one signed byte per value. A value is its byte times its slice's scale.
  bytesFor: (count, slices) => 4 * slices + count,
  encode(values, lengths, into) {
    const scales = new Float32Array(lengths.length)
    const bytes = new Int8Array(into.buffer, into.byteOffset + scales.byteLength, values.length)
    forSlices(lengths, (slice, from, to) => {
      const scale = scaleOf(values.subarray(from, to))
      scales[slice] = scale
      if (scale > 0) arrayMaths().encodeInt8(values.subarray(from, to), 1 / scale, bytes.subarray(from, to))
      else bytes.fill(0, from, to)
    })
    writeFloats(scales, into.subarray(0, scales.byteLength))
  },
  decode(bytes, lengths, into) {
    const scales = new Float32Array(lengths.length)
    readFloats(bytes.subarray(0, scales.byteLength), scales)
    const values = new Int8Array(bytes.buffer, bytes.byteOffset + scales.byteLength, into.length)
    forSlices(lengths, (slice, from, to) => {
      arrayMaths().decodeInt8(values.subarray(from, to), scales[slice]!, into.subarray(from, to))
    })
  },
  errorBound: (magnitude) => Math.max(INT8_RELATIVE_ERROR * magnitude, INT8_SMALLEST),
}

export const FORMATS: Readonly<Record<FormatName, Format>> = { f32, f16, int8 }

const scaleValue = new Float32Array(1)
const scaleBits = new Uint32Array(scaleValue.buffer)

/** The int8 scale of a slice. It is NaN if the slice has a non-finite value, so that the slice decodes to NaN. */
function scaleOf(values: Float32Array): number {
  const maths = arrayMaths()
  if (!maths.allFinite(values)) return Number.NaN
  const largest = maths.largest(values)
  if (largest < INT8_SMALLEST) return 0
  scaleValue[0] = largest / LARGEST_BYTE
  scaleBits[0] = (scaleBits[0]! + SPARE_BITS) & ~SPARE_BITS
  // Near the largest float32, rounding the scale up can make 127 times the scale overflow. Round down in that case.
  if (!Number.isFinite(Math.fround(LARGEST_BYTE * scaleValue[0]!))) scaleBits[0]! -= SPARE_BITS + 1
  return scaleValue[0]!
}

function forSlices(lengths: readonly number[], visit: (slice: number, from: number, to: number) => void): void {
  let from = 0
  for (const [slice, length] of lengths.entries()) {
    visit(slice, from, from + length)
    from += length
  }
}
