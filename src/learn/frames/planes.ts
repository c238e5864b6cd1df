/**
 * One image or long vector in all slots of a `FrameStore`. A slot holds one reference for each plane. A plane is shared with the slot's
 * predecessor, or with an earlier plane of the same slot, only if a comparison finds all its values equal. So a wrong predecessor costs
 * memory and never a value, and frames that the environment stacks are found just like those of the wrapper frameStack.
 */
import { CODINGS, codingOf, FLOATS, numberOf, referenceTo } from '../../util/codings.ts'
import { allocateShared } from '../../util/memory.ts'
import { misfit, type StateFields, usedField } from '../state.ts'
import { type BytePlane, decode, decodeFour, encode, hashOf, matches, type Strided, type Table, tableOf } from './codes.ts'
import type { PlanarPart } from './layout.ts'
import type { Pieces } from './pieces.ts'
import { PlanePool } from './pool.ts'

/** As a predecessor: look for equal planes among all that were written with this predecessor, by their hashes. */
export const ANYWHERE = -2

/** The entries of the hash table for each plane of a full store. A collision costs at most one plane that is kept twice. */
const ENTRIES_PER_PLANE = 8

/** Shorter vectors are spared the table of two-byte codes, which takes 256 KiB. */
const LEAST_WIDE_VECTOR = 1_024

/** The numbers of channels that a frame may have if the environment stacks frames itself. */
const FRAME_DEPTHS = [1, 2, 3, 4]

/** The offset, factor and fill of a plane's channel. */
function scaleOf({ scaling }: PlanarPart, plane: number): [offset: number, factor: number, fill: number | undefined] {
  const of = (list: readonly number[] = []) => list[plane % list.length]
  return [of(scaling?.offsets) ?? 0, of(scaling?.factors) ?? 1, of(scaling?.fills)]
}

export class PlaneSlots {
  readonly part: PlanarPart
  /** [slots, planes]. 0 in a slot that was never written. */
  readonly #references: Int32Array
  /** One pool for each coding. */
  readonly #pools: readonly PlanePool[]
  /** The tables by plane and coding. Planes with the same scale share one list, and each table is made when it is first needed. */
  readonly #tables: readonly (Table | undefined)[][]
  /** The numbers of planes by which a step may shift the stack, the most recently confirmed first. */
  readonly #shifts: number[]
  /** The references of the slot that is being written. */
  readonly #written: Int32Array
  readonly #source: Strided
  /** Room for the source's codes of one byte and of two bytes. */
  readonly #encoded: readonly [Uint8Array, Uint16Array]
  readonly #four: readonly BytePlane[]
  /** The distance between the first values of two neighbouring planes in a row. */
  readonly #pitch: number
  /** References by their planes' hashes. Null until a row is written with ANYWHERE. */
  #hashed: Int32Array | null = null

  constructor(part: PlanarPart, slots: number) {
    const { planes, length, depth, frames, isImage, isGrid } = part
    const [values, bits] = [new Float32Array(0), new Int32Array(0)]
    this.part = part
    this.#references = new Int32Array(allocateShared(slots * planes * Int32Array.BYTES_PER_ELEMENT))
    this.#pools = CODINGS.map(({ bytes }) => new PlanePool(length, bytes, slots * depth))
    const given = planes / frames
    const inner = isGrid || !isImage ? [] : FRAME_DEPTHS.filter((channels) => channels < depth && depth % channels === 0)
    this.#shifts = [...new Set([given, depth, ...inner])].filter((shift) => shift < planes)
    const byScale = new Map<string, Table[]>()
    this.#tables = Array.from({ length: planes }, (_, plane) => {
      const scale = String(scaleOf(part, plane))
      if (!byScale.has(scale)) byScale.set(scale, [])
      return byScale.get(scale)!
    })
    this.#written = new Int32Array(planes)
    this.#source = { values, bits, from: 0, stride: isImage ? planes : 1, length }
    this.#encoded = [new Uint8Array(length), new Uint16Array(length)]
    this.#four = Array.from({ length: 4 }, () => ({ words: bits, at: 0, table: values }))
    this.#pitch = isImage ? 1 : length
  }

  /** The bytes of all planes. */
  get bytes(): number {
    return this.#pools.reduce((sum, pool) => sum + pool.bytes, 0)
  }

  /** Stores the part of the row that begins at index `start` of `rows`. `bits` is the same memory as `rows`. */
  write(slot: number, rows: Float32Array, bits: Int32Array, start: number, previous: number): void {
    const { planes, from } = this.part
    const [source, written, references] = [this.#source, this.#written, this.#references]
    source.values = rows
    source.bits = bits
    for (let plane = 0; plane < planes; plane++) {
      source.from = start + from + plane * this.#pitch
      const reference = previous === ANYWHERE ? this.#findOrAdd(plane) : this.#find(plane, previous) || this.#add(plane)
      this.#pools[codingOf(reference)]!.retain(numberOf(reference))
      written[plane] = reference
    }
    for (let plane = 0, at = slot * planes; plane < planes; plane++, at++) {
      const old = references[at]!
      if (old !== 0) this.#pools[codingOf(old)]!.release(numberOf(old))
      references[at] = written[plane]!
    }
  }

  /** Writes the part into the row that begins at index `start` of `into`. */
  read(slot: number, into: Float32Array, start: number): void {
    const { planes, length, from, isImage } = this.part
    const first = slot * planes
    for (let plane = 0; plane < planes;) {
      const to = start + from + plane * this.#pitch
      const isFour = isImage && plane + 4 <= planes && this.#gatherFour(first, plane)
      if (isFour) decodeFour(this.#four, length >> 2, into, to, planes)
      const done = isFour ? length & ~3 : 0
      for (let i = 0; i < (isFour ? 4 : 1); i++, plane++) if (done < length) this.#readPlane(first, plane, done, into, to + i)
    }
  }

  /** Appends the three numbers of each plane in `slot` to `into`, as `CodedRows.planes` has them. */
  describe(slot: number, pieces: Pieces, into: number[]): void {
    for (let plane = 0; plane < this.part.planes; plane++) {
      const reference = this.#references[slot * this.part.planes + plane]!
      if (reference === 0) {
        into.push(0, 0, 0)
        continue
      }
      const [coding, number] = [codingOf(reference), numberOf(reference)]
      const [pool, { bytes }] = [this.#pools[coding]!, CODINGS[coding]!]
      const table = coding === FLOATS ? 0 : pieces.address(this.#table(coding, plane).values)
      into.push(pieces.address(pool.chunk(number).words) + (pool.start(number) * bytes) / 4, bytes, table)
    }
  }

  /** Saves or restores the first `filled` slots. The other slots must be empty. */
  state(fields: StateFields, filled: number): void {
    const references = this.#references
    if (fields.restoring && this.bytes > 0) references.fill(0)
    usedField(fields, 'references', references, filled * this.part.planes)
    for (const [coding, pool] of this.#pools.entries()) pool.state(fields, CODINGS[coding]!.name)
    if (!fields.restoring) return
    for (const reference of references.subarray(0, filled * this.part.planes)) {
      if (reference === 0) continue
      const pool = this.#pools[codingOf(reference)]
      if (!pool?.has(numberOf(reference))) throw misfit('references', 'refers to a frame that was not saved')
      pool.retain(numberOf(reference))
    }
    for (const pool of this.#pools) pool.findFree()
  }

  /** The reference to a stored plane that equals the source, or 0. */
  #find(plane: number, previous: number): number {
    const [{ planes }, shifts, references] = [this.part, this.#shifts, this.#references]
    let unchanged = 0
    if (previous >= 0) {
      for (let i = 0; i < shifts.length; i++) {
        const shift = shifts[i]!
        const shifted = plane + shift < planes ? references[previous * planes + plane + shift]! : 0
        if (!this.#equals(shifted, plane)) continue
        shifts[i] = shifts[0]!
        shifts[0] = shift
        return shifted
      }
      unchanged = references[previous * planes + plane]!
      if (this.#equals(unchanged, plane)) return unchanged
    }
    // An episode begins with one frame repeated.
    for (const shift of shifts) {
      const earlier = plane >= shift ? this.#written[plane - shift]! : 0
      if (earlier !== unchanged && this.#equals(earlier, plane)) return earlier
    }
    return 0
  }

  #findOrAdd(plane: number): number {
    const { planes, depth } = this.part
    this.#hashed ??= new Int32Array((ENTRIES_PER_PLANE * this.#references.length * depth) / planes)
    const entry = (hashOf(this.#source) >>> 0) % this.#hashed.length
    const known = this.#hashed[entry]!
    if (!this.#pools[codingOf(known)]?.isInUse(numberOf(known)) || !this.#equals(known, plane)) this.#hashed[entry] = this.#add(plane)
    return this.#hashed[entry]!
  }

  #equals(reference: number, plane: number): boolean {
    if (reference === 0) return false
    const [coding, number] = [codingOf(reference), numberOf(reference)]
    const pool = this.#pools[coding]!
    return matches(this.#source, coding === FLOATS ? null : this.#table(coding, plane), pool.chunk(number).codes, pool.start(number))
  }

  /** Stores the source in the first coding that holds it exactly, and returns its reference. */
  #add(plane: number): number {
    const { bits, from, stride, length } = this.#source
    let coding = 0
    while (coding < FLOATS && !this.#encodes(coding, plane)) coding++
    const pool = this.#pools[coding]!
    const number = pool.take()
    const { codes } = pool.chunk(number)
    const at = pool.start(number)
    if (coding !== FLOATS) codes.set(this.#encoded[CODINGS[coding]!.bytes - 1]!, at)
    else for (let i = 0, k = from; i < length; i++, k += stride) codes[at + i] = bits[k]!
    return referenceTo(number, coding)
  }

  /** Whether the source has this coding. If so, `#encoded` holds its codes. */
  #encodes(coding: number, plane: number): boolean {
    const { bytes } = CODINGS[coding]!
    const isTried = bytes === 1 || this.part.isImage || this.part.length >= LEAST_WIDE_VECTOR
    return isTried && encode(this.#source, this.#table(coding, plane), this.#encoded[bytes - 1]!, 0)
  }

  /** Points `#four` at the four planes from `plane` on. Returns false unless all of them are bytes. */
  #gatherFour(first: number, plane: number): boolean {
    for (let i = 0; i < 4; i++) {
      const reference = this.#references[first + plane + i]!
      const [coding, number] = [codingOf(reference), numberOf(reference)]
      if (reference === 0 || CODINGS[coding]!.bytes !== 1) return false
      const [pool, each] = [this.#pools[coding]!, this.#four[i]!]
      each.words = pool.chunk(number).words
      each.at = pool.start(number) >> 2
      each.table = this.#table(coding, plane + i).values
    }
    return true
  }

  /** Writes a plane, except for its first `done` values. `to` is the index of the plane's first value in `into`. */
  #readPlane(first: number, plane: number, done: number, into: Float32Array, to: number): void {
    const { length, stride } = this.#source
    const reference = this.#references[first + plane]!
    if (reference === 0) {
      for (let i = 0; i < length; i++) into[to + i * stride] = 0
      return
    }
    const [coding, number] = [codingOf(reference), numberOf(reference)]
    const pool = this.#pools[coding]!
    const [{ codes, floats }, at] = [pool.chunk(number), pool.start(number)]
    if (coding !== FLOATS) decode(codes, at + done, length - done, this.#table(coding, plane).values, into, to + done * stride, stride)
    else if (stride === 1) into.set(floats.subarray(at, at + length), to)
    else for (let i = at, k = to; i < at + length; i++, k += stride) into[k] = floats[i]!
  }

  #table(coding: number, plane: number): Table {
    const tables = this.#tables[plane]!
    tables[coding] ??= tableOf(CODINGS[coding]!, ...scaleOf(this.part, plane))
    return tables[coding]
  }
}
