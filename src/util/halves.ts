/** Single numbers in IEEE 754 half precision. Ties round to even, and finite values stay finite. */

/** Rounds the float32 with these bits to the nearest half-precision value, and returns that value's bits. */
export function halfBits(bits: number): number {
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

/** The value of one mantissa step for each half-precision exponent. */
const STEPS = Float64Array.from({ length: 31 }, (_, exponent) => 2 ** (Math.max(exponent, 1) - 25))

export function fromHalf(bits: number): number {
  const exponent = (bits >>> 10) & 31
  const mantissa = bits & 1023
  const magnitude =
    exponent === 31
      ? mantissa === 0
        ? Number.POSITIVE_INFINITY
        : Number.NaN
      : (exponent > 0 ? 1024 + mantissa : mantissa) * STEPS[exponent]!
  return bits & 0x8000 ? -magnitude : magnitude
}
