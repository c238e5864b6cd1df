/**
 * Slots of wrapped observations, for rollouts and replay buffers. `read` returns bit for bit the row that `write` was given. Each frame of
 * an image is kept once, as the raw values in the narrowest type that holds that frame exactly, so scaling and stacking happen in `read`.
 * Any row can be written to any slot at any time. Memory grows with the frames that are in use; `storeBytes` in layout.ts predicts it.
 */
import type { CodedRows } from '../../engines/engine.ts'
import type { PackedObservations, StoredSpace } from '../../ports/frames.ts'
import { CODINGS } from '../../util/codings.ts'
import { allocateShared } from '../../util/memory.ts'
import { restoreFields, type StateFields, saveFields, usedField } from '../state.ts'
import { type Run, storeLayout } from './layout.ts'
import { Pieces } from './pieces.ts'
import { PlaneSlots } from './planes.ts'

export class FrameStore {
  readonly slots: number
  /** The values of one observation. */
  readonly width: number
  readonly #runs: readonly Run[]
  /** [slots, plainWidth]: the values of `#runs`. */
  readonly #plain: Float32Array
  readonly #plainWidth: number
  readonly #planar: readonly PlaneSlots[]
  /** Room for one observation, made when `copy` first needs it. */
  #row: Float32Array | null = null

  /** `space` is the wrapped observation space, whose parts say how they were scaled and stacked. */
  constructor(space: StoredSpace, slots: number) {
    const { width, plain, planar } = storeLayout(space)
    this.slots = slots
    this.width = width
    this.#runs = plain
    this.#plainWidth = plain.reduce((sum, { size }) => sum + size, 0)
    this.#plain = new Float32Array(allocateShared(slots * this.#plainWidth * Float32Array.BYTES_PER_ELEMENT))
    this.#planar = planar.map((part) => new PlaneSlots(part, slots))
  }

  /** The bytes that the store takes once all its slots have been written, with the frames that it has held at once so far. */
  get bytes(): number {
    return this.#planar.reduce((sum, { part, bytes }) => sum + bytes + this.slots * part.planes * 4, this.#plain.byteLength)
  }

  /**
   * Stores row `row` of `rows` [n, width] in `slot`. `previous` is the slot of the same environment's last observation, or -1. It only says
   * where equal frames may be found, so it may be of another episode, overwritten since, or `slot` itself. For rows that come in no known
   * order, give ANYWHERE (planes.ts).
   */
  write(slot: number, rows: Float32Array, row: number, previous: number): void {
    const plain = this.#plain
    const start = row * this.width
    let at = slot * this.#plainWidth
    for (const { from, size } of this.#runs) for (let k = start + from, end = k + size; k < end; k++) plain[at++] = rows[k]!
    if (this.#planar.length === 0) return
    const bits = new Int32Array(rows.buffer, rows.byteOffset, rows.length)
    for (const planes of this.#planar) planes.write(slot, rows, bits, start, previous)
  }

  /** Writes the observation in `slot` to row `row` of `into` [n, width]. A slot that was never written holds zeros. */
  read(slot: number, into: Float32Array, row: number): void {
    const plain = this.#plain
    const start = row * this.width
    let at = slot * this.#plainWidth
    if (this.#planar.length === 0) {
      for (let k = start, end = start + this.width; k < end; k++) into[k] = plain[at++]!
      return
    }
    for (const { from, size } of this.#runs) for (let k = start + from, end = k + size; k < end; k++) into[k] = plain[at++]!
    for (const planes of this.#planar) planes.read(slot, into, start)
  }

  /** Copies `count` values of the observation in `slot`, from its index `first` on, to `into` from index `to` on. */
  copy(slot: number, first: number, count: number, into: Float32Array, to: number): void {
    let at = slot * this.#plainWidth
    for (const { from, size } of this.#runs) {
      if (first >= from && first + count <= from + size) {
        for (let k = 0; k < count; k++) into[to + k] = this.#plain[at + first - from + k]!
        return
      }
      at += size
    }
    this.#row ??= new Float32Array(this.width)
    this.read(slot, this.#row, 0)
    into.set(this.#row.subarray(first, first + count), to)
  }

  /** Describes the first `filled` slots for a GPU, without copying a frame. The result is valid until the next `write`. */
  coded(filled: number): CodedRows {
    const pieces = new Pieces()
    const ofRuns = this.#runs.map(({ from, size }) => ({ from, planes: 1, length: size, isInterleaved: false }))
    const ofPlanar = this.#planar.map(({ part: { from, planes, length, isImage } }) => ({ from, planes, length, isInterleaved: isImage }))
    const planes: number[] = []
    for (let slot = 0, at = pieces.address(this.#plain); slot < filled; slot++) {
      for (const { size } of this.#runs) {
        planes.push(at, Float32Array.BYTES_PER_ELEMENT, 0)
        at += size
      }
      for (const part of this.#planar) part.describe(slot, pieces, planes)
    }
    return { pieces: pieces.all, parts: [...ofRuns, ...ofPlanar], planes: Uint32Array.from(planes) }
  }

  /** A copy of the first `filled` slots, for another thread or peer. */
  packed(filled = this.slots): PackedObservations {
    const saved = saveFields((fields) => this.state(fields, filled))
    const parts = this.#planar.map((_, i) => ({
      references: saved[`${i}/references`] as Int32Array,
      pools: CODINGS.map(({ name }) => (saved[`${i}/${name}`] as Uint8Array | undefined) ?? new Uint8Array(0)),
    }))
    return { floats: saved.floats as Float32Array, parts }
  }

  /** Replaces all contents with `filled` observations that a store of the same space has packed. */
  unpack({ floats, parts }: PackedObservations, filled = this.slots): void {
    const ofParts = parts.flatMap(({ references, pools }, i) => [
      [`${i}/references`, references],
      ...pools.map((pool, coding) => [`${i}/${CODINGS[coding]!.name}`, pool]),
    ])
    restoreFields({ floats, ...Object.fromEntries(ofParts) }, (fields) => this.state(fields, filled))
  }

  /** Releases all frames, so that `packed` holds only those that are written afterwards. */
  clear(): void {
    this.unpack({ floats: new Float32Array(0), parts: this.#planar.map(() => ({ references: new Int32Array(0), pools: [] })) }, 0)
  }

  /** Saves or restores the first `filled` slots. The others must never have been written. */
  state(fields: StateFields, filled = this.slots): void {
    usedField(fields, 'floats', this.#plain, filled * this.#plainWidth)
    for (const [i, planes] of this.#planar.entries()) planes.state(fields.under(String(i)), filled)
  }
}
