/** Values as people write them: numbers and flags, alone, in lists of any type, nested in any way. */

export function isList(value: unknown): value is ArrayLike<unknown> {
  return Array.isArray(value) || (ArrayBuffer.isView(value) && 'length' in value)
}

/** What lies at `path`, the names of objects and places of arrays; undefined where nothing does. */
export function valueAt(value: unknown, path: readonly (string | number)[]): unknown {
  let found = value
  for (const name of path) found = (found as Readonly<Record<string | number, unknown>> | null | undefined)?.[name]
  return found
}

/**
 * Writes the numbers of `value` into `out` from `at` on, as far as they fit before `end`, and returns where the next one would go: beyond `end` where
 * there are too many, NaN where something is no number.
 */
export function copyNumbers(value: unknown, out: Float32Array | Uint8Array, at: number, end: number): number {
  if (typeof value === 'number' || typeof value === 'boolean') {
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
