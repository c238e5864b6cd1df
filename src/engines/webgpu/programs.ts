/** The buffers and compiled programs that one owner has on a device. */
import type { Device } from './device.ts'
import { dispatchesOf, type Kernel } from './shaders/kernel.ts'

/** A program's kernels, and the floats of the scratch buffer `S` that they need. */
export interface Source {
  readonly kernels: readonly Kernel[]
  readonly scratchFloats?: number
}

export class Programs {
  readonly #device: Device
  readonly #compiled = new Map<string, { readonly id: number; readonly scratch: number }>()
  readonly #buffers = new Set<number>()

  constructor(device: Device) {
    this.#device = device
  }

  /** Like `Device.buffer`. */
  buffer(bytes: number, what: string): number {
    const id = this.#device.buffer(bytes, what)
    this.#buffers.add(id)
    return id
  }

  free(id: number): void {
    if (this.#buffers.delete(id)) this.#device.queue({ kind: 'free', id })
  }

  /**
   * Queues the program named `key`, which is compiled from `source` at its first use. `buffers` are the ids of the buffers by their names in
   * the kernels. Returns the id of the program's scratch buffer.
   */
  run(key: string, source: () => Source, buffers: Readonly<Record<string, number>>, numbers: readonly number[]): number {
    const device = this.#device
    if (!this.#compiled.has(key)) {
      const { kernels, scratchFloats = 0 } = source()
      const [id, names] = [device.newId(), ['S', ...Object.keys(buffers)]]
      device.queue({ kind: 'program', id, buffers: names.length, dispatches: dispatchesOf(kernels, names, device.adapter.isSoftware) })
      this.#compiled.set(key, { id, scratch: this.buffer(4 * scratchFloats, "the network's partial sums") })
    }
    const { id, scratch } = this.#compiled.get(key)!
    device.queue({ kind: 'run', id, buffers: [scratch, ...Object.values(buffers)], numbers })
    return scratch
  }

  dispose(): void {
    for (const id of this.#buffers) this.free(id)
    for (const { id } of this.#compiled.values()) this.#device.queue({ kind: 'free', id })
    this.#compiled.clear()
  }
}
