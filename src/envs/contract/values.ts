/** Helpers for user-supplied values: numbers and booleans, either alone or in arbitrarily nested arrays and typed arrays. */
import { GrapevineError } from '../../util/errors.ts'

export function isScalar(value: unknown): boolean {
  return typeof value === 'number' || typeof value === 'boolean'
}

export function isList(value: unknown): value is ArrayLike<unknown> {
  return Array.isArray(value) || (ArrayBuffer.isView(value) && 'length' in value)
}

/** The value at `path`, a list of object keys and array indices. Undefined if there is none. */
export function valueAt(value: unknown, path: readonly (string | number)[]): unknown {
  let found = value
  for (const name of path) found = (found as Readonly<Record<string | number, unknown>> | null | undefined)?.[name]
  return found
}

/**
 * Copies the numbers of `value` into `out` from index `at`, without writing at or beyond `end`. Returns the next index, which exceeds `end`
 * if there are too many numbers, or NaN if a value is not a number.
 */
export function copyNumbers(value: unknown, out: Float32Array | Float64Array | Uint8Array, at: number, end: number): number {
  if (isScalar(value)) {
    if (at < end) out[at] = Number(value)
    return at + 1
  }
  if (!isList(value)) return Number.NaN
  let next = at
  for (let i = 0; i < value.length; i++) next = copyNumbers(value[i], out, next, end)
  return next
}

export function joined(arrays: readonly Float32Array[]): Float32Array {
  if (arrays.length === 1) return arrays[0]!
  const whole = new Float32Array(arrays.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const array of arrays) {
    whole.set(array, at)
    at += array.length
  }
  return whole
}

export function wrongObservation(what: string): GrapevineError {
  return new GrapevineError('observation', 'local', `The environment returned ${what}`)
}
