/**
 * The frames of the observations in a message about experience, each distinct plane once and in its own type (util/codings.ts).
 *
 * Layout for each part, little-endian: for each coding the byte length of its planes as uint32 and then those planes, and last one uint32
 * reference for each plane of each observation. Every length is checked before it is used, every reference must name a plane of the
 * message, and floats must be within MAX_EXPERIENCE_VALUE.
 */
import type { Packing } from '../ports/experience.ts'
import type { PackedPart } from '../ports/frames.ts'
import { CODINGS, codingOf, FLOATS, numberOf, planeBytes } from '../util/codings.ts'
import type { Reader, Writer } from './binary.ts'
import { MAX_EXPERIENCE_VALUE } from './limits.ts'

/** The bytes of the lengths. */
export function packingHeaderBytes({ parts }: Packing): number {
  return 4 * CODINGS.length * parts.length
}

export function packedBytes(parts: readonly PackedPart[]): number {
  return parts.reduce(
    (sum, { references, pools }) => pools.reduce((bytes, pool) => bytes + 4 + pool.length, sum + 4 * references.length),
    0,
  )
}

export function writePacked(writer: Writer, parts: readonly PackedPart[]): void {
  for (const { references, pools } of parts) {
    for (const pool of pools) {
      writer.u32(pool.length)
      writer.set(pool)
    }
    for (const reference of references) writer.u32(reference)
  }
}

/** Reads the parts of `rows` observations. Throws what `bad` returns. */
export function readPacked(reader: Reader, { parts }: Packing, rows: number, bad: (problem: string) => Error): PackedPart[] {
  return parts.map(({ planes, length }) => {
    const pools = CODINGS.map(() => reader.bytes(reader.u32()).slice())
    const counts = pools.map((pool, coding) => pool.length / planeBytes(length, CODINGS[coding]!.bytes))
    if (!counts.every(Number.isInteger)) throw bad('it has a part of a frame')
    const floats = new DataView(pools[FLOATS]!.buffer, pools[FLOATS]!.byteOffset, pools[FLOATS]!.length)
    for (let at = 0; at < floats.byteLength; at += 4) {
      const value = floats.getFloat32(at, true)
      if (!(Math.abs(value) <= MAX_EXPERIENCE_VALUE)) throw bad(`an observation is ${value}`)
    }
    if (4 * rows * planes > reader.remaining) throw bad('it ends within its frames')
    const references = Int32Array.from({ length: rows * planes }, () => reader.u32())
    if (!references.every((reference) => reference > 0 && numberOf(reference) < (counts[codingOf(reference)] ?? 0)))
      throw bad('it refers to a frame that it does not bring')
    return { references, pools }
  })
}
