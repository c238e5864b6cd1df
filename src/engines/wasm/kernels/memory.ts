/**
 * An allocator for a shared WebAssembly memory. Any thread that has the memory may allocate, because the allocation pointer is a word in
 * the memory itself and is advanced atomically. A freed block is reused only by the thread that freed it. Growing the memory leaves older
 * views valid, because a shared buffer is never detached.
 */

import { GrapevineError } from '../../../util/errors.ts'
import { overAddressLimit, spareAddressBytes } from '../../../util/threads/address-space.ts'
import { BLOCK_ALIGNMENT, GROWTH_PAGES, MEMORY_MAXIMUM_PAGES, RESERVED_BYTES } from './limits.ts'

const PAGE_BYTES = 65_536
/** Index of the word that holds the number of 64-byte lines handed out. */
const USED_LINES = 1

/**
 * The fraction of the spare address space that a memory reserves under `ulimit -v`, by use. The fraction for a workspace (scratch memory
 * for losses and sampling) is small because every thread has its own workspace. A `fixed` memory needs only LEAST_PAGES.
 */
const SHARES = { networks: 1 / 6, workspace: 1 / 64, fixed: 0 }
/** The smallest reservation, in pages: 16 MiB. */
const LEAST_PAGES = 256

/** Creates a shared WebAssembly memory. Throws GrapevineError `address_space` if `ulimit -v` leaves no room for it. */
export function createMemory(use: keyof typeof SHARES = 'networks'): WebAssembly.Memory {
  const spare = spareAddressBytes() / PAGE_BYTES
  const pages = Number.isFinite(spare) ? Math.max(LEAST_PAGES, Math.floor(SHARES[use] * spare)) : spare
  try {
    return new WebAssembly.Memory({ initial: 1, maximum: Math.min(pages, MEMORY_MAXIMUM_PAGES), shared: true })
  } catch (error) {
    throw overAddressLimit('the engine') ?? error
  }
}

export class Heap {
  readonly memory: WebAssembly.Memory
  readonly #words: Uint32Array
  /** Addresses of freed blocks by their size in lines. */
  readonly #free = new Map<number, number[]>()
  readonly #sizes = new Map<number, number>()

  constructor(memory: WebAssembly.Memory) {
    this.memory = memory
    this.#words = new Uint32Array(memory.buffer, 0, RESERVED_BYTES / 4)
  }

  /**
   * Allocates `bytes` zeroed bytes and returns their address. One extra cache line is included, because kernels may read (but never write)
   * a few floats past the end.
   */
  allocate(bytes: number): number {
    const lines = Math.ceil(bytes / BLOCK_ALIGNMENT) + 1
    const reused = this.#free.get(lines)?.pop()
    if (reused !== undefined) {
      new Uint8Array(this.memory.buffer, reused, lines * BLOCK_ALIGNMENT).fill(0)
      this.#sizes.set(reused, lines)
      return reused
    }
    const address = RESERVED_BYTES + Atomics.add(this.#words, USED_LINES, lines) * BLOCK_ALIGNMENT
    this.reach(address + lines * BLOCK_ALIGNMENT)
    this.#sizes.set(address, lines)
    return address
  }

  /** Gives back a block that this heap handed out. */
  free(address: number): void {
    const lines = this.#sizes.get(address)
    if (lines === undefined) return
    this.#sizes.delete(address)
    const addresses = this.#free.get(lines)
    if (addresses === undefined) this.#free.set(lines, [address])
    else addresses.push(address)
  }

  floats(address: number, length: number): Float32Array {
    return new Float32Array(this.memory.buffer, address, length)
  }

  /** Grows the memory to `end` bytes at least. */
  reach(end: number): void {
    const missing = Math.ceil((end - this.memory.buffer.byteLength) / PAGE_BYTES)
    if (missing <= 0) return
    const room = MEMORY_MAXIMUM_PAGES - this.memory.buffer.byteLength / PAGE_BYTES
    try {
      this.memory.grow(Math.max(missing, Math.min(GROWTH_PAGES, room)))
    } catch {
      throw (
        overAddressLimit('the networks') ??
        new GrapevineError(
          'out_of_memory',
          'local',
          `The networks of this process need more than ${Math.floor(end / 1_048_576)} MiB, which the system or 32-bit addresses do not give; use a smaller network or batch.`,
          { bytes: end },
        )
      )
    }
  }
}
