/** Packs typed arrays into saved state: their bytes concatenated, in native byte order (little-endian on all supported platforms). */

import { joined } from '../../util/bytes.ts'
import { GrapevineError } from '../../util/errors.ts'

export type StateArray = Float64Array | Float32Array | Int32Array | Uint32Array | Uint8Array

/** Copies the bytes of all `arrays` into one new array. */
export function packArrays(arrays: readonly StateArray[]): Uint8Array {
  return joined(arrays.map((array) => new Uint8Array(array.buffer, array.byteOffset, array.byteLength)))
}

/** Fills `arrays` from the result of `packArrays`. Throws `state`, before changing anything, if the length differs. */
export function unpackArrays(bytes: Uint8Array, arrays: readonly StateArray[]): void {
  const expected = arrays.reduce((sum, array) => sum + array.byteLength, 0)
  checkStateLength(bytes, expected)
  let at = 0
  for (const array of arrays) {
    new Uint8Array(array.buffer, array.byteOffset, array.byteLength).set(bytes.subarray(at, at + array.byteLength))
    at += array.byteLength
  }
}

export function checkStateLength(bytes: Uint8Array, expected: number): void {
  if (bytes.length !== expected)
    throw new GrapevineError(
      'state',
      'local',
      `A saved environment state has ${bytes.length} bytes where ${expected} were expected: it was saved by another environment, count or version.`,
      { expected, got: bytes.length },
    )
}
