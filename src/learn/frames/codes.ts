/**
 * Turns the values of a plane into the integers that the environment gave, and back. A value is `table[code]`, and a plane takes a coding
 * only if the table reproduces every one of its values bit for bit.
 */
import { scaledPixel } from '../../envs/wrappers/image-scale.ts'
import type { Coding } from '../../util/codings.ts'
import type { Codes } from './pool.ts'

/** The scaled value of every code, as floats and as their bits. `value * slope + intercept` is the code, where the scaling is linear. */
export interface Table {
  readonly values: Float32Array
  readonly bits: Int32Array
  readonly slope: number
  readonly intercept: number
  /** The code of the raw value 0, which may stand for a hole. */
  readonly zero: number
}

/** `fill` is undefined for a scaling that is linear throughout. */
export function tableOf({ bytes, lowest, divisor }: Coding, offset: number, factor: number, fill: number | undefined): Table {
  const values = new Float32Array(1 << (8 * bytes))
  for (let code = 0; code < values.length; code++) {
    const raw = Math.fround((code + lowest) / divisor)
    values[code] = fill === undefined ? (raw - offset) * factor : scaledPixel(raw, offset, factor, fill)
  }
  return {
    values,
    bits: new Int32Array(values.buffer),
    slope: divisor / factor,
    intercept: offset * divisor - lowest,
    zero: Math.abs(lowest),
  }
}

/** The only code that can stand for a value outside the linear range of a scaling: that of a hole, or the one that bisection finds. */
function search({ values, zero }: Table, value: number): number {
  if (values[zero] === value) return zero
  let [low, high] = [0, values.length - 1]
  while (low < high) {
    const middle = (low + high) >> 1
    if (values[middle === zero ? middle + 1 : middle]! < value) low = middle + 1
    else high = middle
  }
  return low === zero ? low + 1 : low
}

/** A plane within flat rows: `length` values from index `from` on, `stride` apart. `bits` is the same memory as `values`. */
export interface Strided {
  values: Float32Array
  bits: Int32Array
  from: number
  readonly stride: number
  readonly length: number
}

/** Writes the plane's codes to `codes` from index `at` on. Returns false, possibly after writing some, if a value has no code. */
export function encode({ values, bits, from, stride, length }: Strided, table: Table, codes: Codes, at: number): boolean {
  const { bits: known, slope, intercept } = table
  const [mask, half] = [known.length - 1, intercept + 0.5]
  for (let i = at, k = from, end = at + length; i < end; i++, k += stride) {
    let code = (values[k]! * slope + half) & mask
    if (known[code] !== bits[k]) {
      code = search(table, values[k]!)
      if (known[code] !== bits[k]) return false
    }
    codes[i] = code
  }
  return true
}

/** Whether the codes from index `at` on stand for exactly the plane's values. A null `table` means that the codes are floats' bits. */
export function matches({ bits, from, stride, length }: Strided, table: Table | null, codes: Codes, at: number): boolean {
  if (table === null) {
    for (let i = at, k = from, end = at + length; i < end; i++, k += stride) if (codes[i] !== bits[k]) return false
    return true
  }
  const known = table.bits
  for (let i = at, k = from, end = at + length; i < end; i++, k += stride) if (known[codes[i]!] !== bits[k]) return false
  return true
}

/** A hash of the plane's values [FNV-1a, on words and with their high bits folded back]. */
export function hashOf({ bits, from, stride, length }: Strided): number {
  let hash = 0
  for (let k = from, end = from + length * stride; k < end; k += stride) hash = Math.imul(hash ^ (hash >>> 15) ^ bits[k]!, 0x01000193)
  return Math.imul(hash ^ (hash >>> 15), 0x9e3779b1)
}

/** Writes the values of `length` codes from index `at` on to `into`, from index `to` on and `stride` apart. */
export function decode(
  codes: Codes,
  at: number,
  length: number,
  table: Float32Array,
  into: Float32Array,
  to: number,
  stride: number,
): void {
  for (let i = at, k = to, end = at + length; i < end; i++, k += stride) into[k] = table[codes[i]!]!
}

/** A plane of byte codes, which begins at the word `at`. */
export interface BytePlane {
  words: Int32Array
  at: number
  table: Float32Array
}

/**
 * Like `decode` for four neighbouring channels at once, but only for the first `4 * words` values of each. This loop is the hot path of
 * every minibatch. It loads four codes at a time, and writes each cache line of `into` once where `decode` would do so four times.
 */
export function decodeFour(planes: readonly BytePlane[], words: number, into: Float32Array, to: number, stride: number): void {
  const { words: wordsA, at: atA, table: tableA } = planes[0]!
  const { words: wordsB, at: atB, table: tableB } = planes[1]!
  const { words: wordsC, at: atC, table: tableC } = planes[2]!
  const { words: wordsD, at: atD, table: tableD } = planes[3]!
  for (let i = 0, k = to | 0; i < words; i++) {
    const a = wordsA[(atA + i) | 0]!
    const b = wordsB[(atB + i) | 0]!
    const c = wordsC[(atC + i) | 0]!
    const d = wordsD[(atD + i) | 0]!
    for (let shift = 0; shift < 32; shift += 8, k = (k + stride) | 0) {
      into[k] = tableA[(a >> shift) & 255]!
      into[(k + 1) | 0] = tableB[(b >> shift) & 255]!
      into[(k + 2) | 0] = tableC[(c >> shift) & 255]!
      into[(k + 3) | 0] = tableD[(d >> shift) & 255]!
    }
  }
}
