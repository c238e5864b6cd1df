/**
 * An arena with one copy in the CPU's memory and one on the device, in the same packing. Each copy is brought up to date only when it is
 * needed. If the device is lost, the CPU's last copy takes over.
 */
import { shapeError } from '../../util/shapes.ts'
import type { Arena } from '../engine.ts'
import type { Device } from './device.ts'
import type { Programs } from './programs.ts'

/** What a caller does with a copy. With `overwrite`, the old values do not matter. */
type Use = 'read' | 'change' | 'overwrite'

export class MirroredArena implements Arena {
  /** The CPU's copy, which may be out of date. */
  readonly host: Arena
  /** The passes that have read the device's copy since it last changed. */
  quietPasses = 0
  readonly #device: Device
  readonly #programs: Programs
  #buffer: number | null = null
  #current: 'host' | 'device' | 'both' = 'host'

  constructor(host: Arena, device: Device, programs: Programs) {
    this.host = host
    this.#device = device
    this.#programs = programs
  }

  get data(): Float32Array {
    return this.onHost('change').data
  }

  get isOnHost(): boolean {
    return this.#current !== 'device'
  }

  get isOnDevice(): boolean {
    return this.#current !== 'host'
  }

  assign(other: Arena): void {
    const from = mirrored(other)
    // An arena that the device has never used, such as the policy of an actor thread, will be read by the CPU.
    if (from.isOnHost || this.#buffer === null || this.#device.failure !== null) this.onHost('overwrite').data.set(from.onHost('read').data)
    else this.#device.queue({ kind: 'copy', from: from.onDevice('read'), id: this.onDevice('overwrite') })
  }

  onHost(use: Use): Arena {
    if (!this.isOnHost && use !== 'overwrite') {
      this.#device.read(this.#buffer!, 0, this.host.data)
      this.#device.wait()
      this.#current = 'both'
    }
    if (use !== 'read') this.#current = 'host'
    return this.host
  }

  /** Returns the id of the device's buffer. */
  onDevice(use: Use): number {
    this.#buffer ??= this.#programs.buffer(this.host.data.byteLength, "the network's weights")
    if (this.#current === 'host' && use !== 'overwrite') {
      this.#device.queue({ kind: 'write', id: this.#buffer, at: 0, values: this.host.data })
      // The CPU's copy must not change before the device's thread has read it.
      this.#device.wait()
      this.#current = 'both'
    }
    if (use !== 'read') {
      this.#current = 'device'
      this.quietPasses = 0
    }
    return this.#buffer
  }
}

export function mirrored(arena: Arena): MirroredArena {
  if (arena instanceof MirroredArena) return arena
  throw shapeError('This arena is of another engine or network; use one that this network allocated.')
}
