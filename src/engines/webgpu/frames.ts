/** Keeps a copy of stored observations on the device, and decodes a batch of them there. */
import type { CodedRows, StoredObservations } from '../engine.ts'
import type { Device } from './device.ts'
import type { Programs } from './programs.ts'
import { decodingKernels } from './shaders/frames.ts'
import type { Matrix } from './shaders/matrix.ts'

export interface Selection {
  readonly stored: StoredObservations
  readonly rows: Uint32Array
}

/** Where a batch is decoded to: the id of the buffer `H`, its matrices for the rows' indices and for the result, and their height. */
export interface Destination {
  readonly heap: number
  readonly selected: Matrix
  readonly inputs: Matrix
  readonly mostRows: number
}

/** A buffer gets this much more room than its frames need, because their number varies between rollouts. */
const SPARE_SHARE = 0.25

export class DeviceFrames {
  readonly #device: Device
  readonly #programs: Programs
  readonly #to: Destination
  #buffer = { id: 0, bytes: 0 }
  /** What the buffer holds. `parts` is null if that did not fit. */
  #held: { stored: StoredObservations; version: number; parts: CodedRows['parts'] | null; count: number } | null = null

  constructor(device: Device, programs: Programs, to: Destination) {
    this.#device = device
    this.#programs = programs
    this.#to = to
  }

  /** Queues the decoding, after which the caller must wait before the store changes. Returns false if the store exceeds a buffer. */
  decode({ stored, rows }: Selection): boolean {
    if (this.#held?.stored !== stored || this.#held.version !== stored.version) this.#held = this.#upload(stored)
    const { parts, count } = this.#held
    if (parts === null) return false
    const { heap, selected, inputs, mostRows } = this.#to
    this.#device.queue({ kind: 'write', id: heap, at: 4 * selected.from, values: Float32Array.from(rows) })
    const source = () => ({ kernels: decodingKernels(parts, { text: 'rows', most: mostRows }, selected, inputs) })
    this.#programs.run(JSON.stringify(parts), source, { H: heap, F: this.#buffer.id }, [rows.length, count])
    return true
  }

  #upload(stored: StoredObservations) {
    const { pieces, parts, planes } = stored.coded()
    const all = [new Uint8Array(planes.buffer), ...pieces.filter(({ length }) => length > 0)]
    const bytes = all.reduce((sum, { length }) => sum + length, 0)
    const { mostBytes } = this.#device.adapter
    const held = { stored, version: stored.version, count: planes.length / parts.reduce((sum, part) => sum + 3 * part.planes, 0) }
    if (bytes > mostBytes) return { ...held, parts: null }
    if (bytes > this.#buffer.bytes) {
      this.#programs.free(this.#buffer.id)
      const size = 4 * Math.floor(Math.min(mostBytes, (1 + SPARE_SHARE) * bytes) / 4)
      this.#buffer = { id: this.#programs.buffer(size, "a rollout's frames"), bytes: size }
    }
    let at = 0
    for (const values of all) {
      this.#device.queue({ kind: 'write', id: this.#buffer.id, at, values })
      at += values.length
    }
    return { ...held, parts }
  }
}
