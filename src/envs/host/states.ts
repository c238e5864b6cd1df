/** Combines the saved states of several environments into one. */

import { joined } from '../../util/bytes.ts'
import { GrapevineError } from '../../util/errors.ts'
import { packArrays } from '../contract/memory.ts'

const LENGTH_BYTES = 4

/** Concatenates the parts, each prefixed with its length as a uint32. */
export function packStates(parts: readonly Uint8Array[]): Uint8Array {
  return joined(parts.flatMap((part) => [packArrays([Uint32Array.of(part.length)]), part]))
}

/** Splits the result of `packStates`. Throws the error `state` unless `bytes` holds exactly `count` parts. */
export function unpackStates(bytes: Uint8Array, count: number): Uint8Array[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const parts: Uint8Array[] = []
  let at = 0
  while (at + LENGTH_BYTES <= bytes.length && parts.length < count) {
    const end = at + LENGTH_BYTES + view.getUint32(at, true)
    parts.push(bytes.subarray(at + LENGTH_BYTES, end))
    at = end
  }
  if (parts.length !== count || at !== bytes.length)
    throw new GrapevineError(
      'state',
      'local',
      'A saved state does not hold one part for each environment: it was saved by another count or version.',
    )
  return parts
}
