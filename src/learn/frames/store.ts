/**
 * Slots of wrapped observations, for rollouts and replay buffers. `read` returns bit for bit the row that `write` was given. Each frame of
 * an image is kept once, as the raw values in the narrowest type that holds that frame exactly, so scaling and stacking happen in `read`.
 * Any row can be written to any slot at any time. Memory grows with the frames that are in use; `storeBytes` in layout.ts predicts it.
 */
import { allocateShared } from '../../util/memory.ts'
import { type StateFields, usedField } from '../state.ts'
import { type Run, type StoredSpace, storeLayout } from './layout.ts'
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
   * where equal frames may be found, so it may be of another episode, overwritten since, or `slot` itself.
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
    for (const { from, size } of this.#runs) for (let k = start + from, end = k + size; k < end; k++) into[k] = plain[at++]!
    for (const planes of this.#planar) planes.read(slot, into, start)
  }

  /** Saves or restores the first `filled` slots. The others must never have been written. */
  state(fields: StateFields, filled = this.slots): void {
    usedField(fields, 'floats', this.#plain, filled * this.#plainWidth)
    for (const [i, planes] of this.#planar.entries()) planes.state(fields.under(String(i)), filled)
  }
}
