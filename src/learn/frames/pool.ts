/** Reference-counted planes of one size and type. The pool grows in chunks, so growing copies nothing, and it reuses released planes. */
import { planeBytes } from '../../util/codings.ts'
import { allocateShared } from '../../util/memory.ts'
import type { StateFields } from '../state.ts'

/** The size up to which a chunk holds several planes. At most one chunk of a pool is partly unused. */
const CHUNK_BYTES = 1_048_576

export type Codes = Uint8Array | Uint16Array | Int32Array

export interface Chunk {
  /** The planes' values. Floats are given as their bits. */
  readonly codes: Codes
  /** The same memory as words and as floats. */
  readonly words: Int32Array
  readonly floats: Float32Array
  readonly references: Int32Array
}

export class PlanePool {
  readonly #chunks: Chunk[] = []
  readonly #valueBytes: number
  readonly #planeBytes: number
  /** A chunk holds 2 to the power of this many planes. */
  readonly #shift: number
  #free: number[] = []
  /** The planes that have ever been taken, including those that are free again. */
  #used = 0

  /** `most` is the number of planes that the pool's user may need, and keeps the chunks of a small store small. */
  constructor(length: number, valueBytes: number, most: number) {
    this.#valueBytes = valueBytes
    this.#planeBytes = planeBytes(length, valueBytes)
    this.#shift = 31 - Math.clz32(Math.max(1, Math.min(most, CHUNK_BYTES / this.#planeBytes)))
  }

  /** The bytes of the planes that have been used, with their reference counts. */
  get bytes(): number {
    return this.#used * (this.#planeBytes + Int32Array.BYTES_PER_ELEMENT)
  }

  chunk(plane: number): Chunk {
    return this.#chunks[plane >> this.#shift]!
  }

  /** The index of a plane's first value in its chunk's `codes`. */
  start(plane: number): number {
    return (this.#place(plane) * this.#planeBytes) / this.#valueBytes
  }

  /** Returns a plane with arbitrary values and no reference. */
  take(): number {
    if (this.#free.length > 0) return this.#free.pop()!
    this.#grow(this.#used + 1)
    return this.#used++
  }

  retain(plane: number): void {
    this.chunk(plane).references[this.#place(plane)]!++
  }

  release(plane: number): void {
    if (--this.chunk(plane).references[this.#place(plane)]! === 0) this.#free.push(plane)
  }

  /** Saves or restores the planes' values. After a restore, `retain` every plane that is in use, and then call `findFree`. */
  state(fields: StateFields, name: string): void {
    if (fields.restoring) {
      this.#used = Math.floor(fields.lengthOf(name) / this.#planeBytes)
      this.#grow(this.#used)
      for (const { references } of this.#chunks) references.fill(0)
    }
    if (this.#used === 0) return
    const pieces = this.#chunks.map(({ words }, i) => {
      const planes = Math.min(Math.max(0, this.#used - (i << this.#shift)), 1 << this.#shift)
      return new Uint8Array(words.buffer, 0, planes * this.#planeBytes)
    })
    fields.pieces(name, pieces)
  }

  has(plane: number): boolean {
    return plane >= 0 && plane < this.#used
  }

  isInUse(plane: number): boolean {
    return this.has(plane) && this.chunk(plane).references[this.#place(plane)]! > 0
  }

  findFree(): void {
    this.#free = []
    for (let plane = 0; plane < this.#used; plane++) if (!this.isInUse(plane)) this.#free.push(plane)
  }

  #place(plane: number): number {
    return plane & ((1 << this.#shift) - 1)
  }

  #grow(planes: number): void {
    while (this.#chunks.length << this.#shift < planes) {
      const buffer = allocateShared(this.#planeBytes << this.#shift)
      const words = new Int32Array(buffer)
      const codes = this.#valueBytes === 1 ? new Uint8Array(buffer) : this.#valueBytes === 2 ? new Uint16Array(buffer) : words
      this.#chunks.push({ codes, words, floats: new Float32Array(buffer), references: new Int32Array(1 << this.#shift) })
    }
  }
}
