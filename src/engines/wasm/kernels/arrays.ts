/**
 * Array maths on the WebAssembly kernels. It uses their deterministic build, which has no fused multiply-add, so results have the same bits
 * on every machine. The caller's arrays are copied block by block through a small WebAssembly memory of this thread. SIMD saves more than
 * the copies cost: on 1M floats, plain loops take from 1.3 times (`dot`) to 6 times (`largest`) as long.
 */

import { requireLength } from '../../../util/shapes.ts'
import { type Bits, BLOCK_VALUES, blockBytes } from './bits.ts'
import { type KernelExports, loadKernels } from './load.ts'
import { createMemory, Heap } from './memory.ts'
import { type ArrayMaths, plain, SUMMED } from './plain.ts'

/** The common exports, plus those that only the deterministic build has (assembly/maths/index.ts). */
interface ArrayKernels extends KernelExports {
  difference(x: number, y: number, count: number, weight: number): number
  squares(x: number, count: number): number
  scale(x: number, count: number, weight: number): void
  allFinite(x: number, count: number): number
  largest(x: number, count: number): number
  encodeInt8(x: number, q: number, count: number, inverse: number): void
  decodeInt8(q: number, x: number, count: number, scale: number): void
  encodeF16(x: number, h: number, count: number): void
  decodeF16(h: number, x: number, count: number): void
  roundBlocks(x: number, q: number, count: number, bits: number): void
  addBlocks(x: number, q: number, count: number, bits: number): void
}

/** The number of elements per block. The blocks of one operation fit in the L1 cache. */
const BLOCK = SUMMED

let shared: ArrayMaths | null = null

/** Returns this thread's array maths, which is created at first use. Machines without WebAssembly SIMD get plain TypeScript. */
export function arrayMaths(): ArrayMaths {
  shared ??= create()
  return shared
}

function create(): ArrayMaths {
  const memory = createMemory('fixed')
  const kernels = loadKernels(memory, 'deterministic')
  return kernels === null ? plain : new KernelArrays(kernels.exports as ArrayKernels, new Heap(memory))
}

/** A buffer of BLOCK elements in the kernels' memory, with a view for each element type. */
class Block {
  readonly address: number
  readonly floats: Float32Array
  readonly halves: Uint16Array
  readonly bytes: Int8Array
  readonly #skewed: Float32Array

  constructor(heap: Heap) {
    this.address = heap.allocate((BLOCK + 1) * 4)
    const { buffer } = heap.memory
    this.floats = new Float32Array(buffer, this.address, BLOCK)
    this.halves = new Uint16Array(buffer, this.address, BLOCK)
    this.bytes = new Int8Array(buffer, this.address, BLOCK)
    this.#skewed = new Float32Array(buffer, this.address + 4, BLOCK)
  }

  /** The floats at an address that is aligned like `values`. V8 copies shared memory byte by byte if the two alignments differ. */
  alignedLike(values: Float32Array): Float32Array {
    return values.byteOffset % 8 === 0 ? this.floats : this.#skewed
  }
}

/** The bytes of `blocks` that hold the quantised form (bits.ts) of the BLOCK elements from index `at` on. */
function blocksAt(blocks: Uint8Array, bits: Bits, at: number): Uint8Array {
  return blocks.subarray((at / BLOCK_VALUES) * blockBytes(bits), ((at + BLOCK) / BLOCK_VALUES) * blockBytes(bits))
}

class KernelArrays implements ArrayMaths {
  readonly #kernels: ArrayKernels
  readonly #a: Block
  readonly #b: Block
  readonly #coefficient: Block

  constructor(kernels: ArrayKernels, heap: Heap) {
    this.#kernels = kernels
    this.#a = new Block(heap)
    this.#b = new Block(heap)
    this.#coefficient = new Block(heap)
  }

  axpy(y: Float32Array, a: number, x: Float32Array): void {
    requireLength('x', x, y.length)
    this.#coefficient.floats[0] = a
    for (let at = 0; at < y.length; at += BLOCK) {
      const part = y.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      this.#b.floats.set(x.subarray(at, at + BLOCK))
      this.#kernels.axpy(this.#a.address, this.#b.address, part.length, this.#coefficient.address)
      part.set(this.#a.floats.subarray(0, part.length))
    }
  }

  dot(x: Float32Array, y: Float32Array): number {
    requireLength('y', y, x.length)
    let sum = 0
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      if (x !== y) this.#b.floats.set(y.subarray(at, at + BLOCK))
      sum += this.#kernels.dot(this.#a.address, x === y ? this.#a.address : this.#b.address, part.length)
    }
    return sum
  }

  difference(x: Float32Array, y: Float32Array, weight: number): number {
    requireLength('y', y, x.length)
    let sum = 0
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      this.#b.floats.set(y.subarray(at, at + BLOCK))
      sum += this.#kernels.difference(this.#a.address, this.#b.address, part.length, weight)
      part.set(this.#a.floats.subarray(0, part.length))
    }
    return sum
  }

  sumOfSquares(x: Float32Array): number {
    let sum = 0
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      sum += this.#kernels.squares(this.#a.address, part.length)
    }
    return sum
  }

  scale(x: Float32Array, weight: number): void {
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      this.#kernels.scale(this.#a.address, part.length, weight)
      part.set(this.#a.floats.subarray(0, part.length))
    }
  }

  allFinite(x: Float32Array): boolean {
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      if (this.#kernels.allFinite(this.#a.address, part.length) === 0) return false
    }
    return true
  }

  largest(x: Float32Array): number {
    let result = 0
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      result = Math.max(result, this.#kernels.largest(this.#a.address, part.length))
    }
    return result
  }

  encodeInt8(x: Float32Array, inverse: number, q: Int8Array): void {
    requireLength('q', q, x.length)
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      this.#kernels.encodeInt8(this.#a.address, this.#b.address, part.length, inverse)
      q.set(this.#b.bytes.subarray(0, part.length), at)
    }
  }

  decodeInt8(q: Int8Array, scale: number, x: Float32Array): void {
    requireLength('q', q, x.length)
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = q.subarray(at, at + BLOCK)
      this.#a.bytes.set(part)
      this.#kernels.decodeInt8(this.#a.address, this.#b.address, part.length, scale)
      x.set(this.#b.floats.subarray(0, part.length), at)
    }
  }

  roundBlocks(x: Float32Array, bits: Bits, blocks: Uint8Array): void {
    const floats = this.#a.alignedLike(x)
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      const rounded = blocksAt(blocks, bits, at)
      floats.fill(0, part.length, Math.ceil(part.length / BLOCK_VALUES) * BLOCK_VALUES).set(part)
      this.#kernels.roundBlocks(floats.byteOffset, this.#b.address, part.length, bits)
      rounded.set(this.#b.bytes.subarray(0, rounded.length))
    }
  }

  addBlocks(x: Float32Array, bits: Bits, blocks: Uint8Array): void {
    const floats = this.#a.alignedLike(x)
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      floats.set(part)
      this.#b.bytes.set(blocksAt(blocks, bits, at))
      this.#kernels.addBlocks(floats.byteOffset, this.#b.address, part.length, bits)
      part.set(floats.subarray(0, part.length))
    }
  }

  encodeF16(x: Float32Array, h: Uint16Array): void {
    requireLength('h', h, x.length)
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = x.subarray(at, at + BLOCK)
      this.#a.floats.set(part)
      this.#kernels.encodeF16(this.#a.address, this.#b.address, part.length)
      h.set(this.#b.halves.subarray(0, part.length), at)
    }
  }

  decodeF16(h: Uint16Array, x: Float32Array): void {
    requireLength('h', h, x.length)
    for (let at = 0; at < x.length; at += BLOCK) {
      const part = h.subarray(at, at + BLOCK)
      this.#a.halves.set(part)
      this.#kernels.decodeF16(this.#a.address, this.#b.address, part.length)
      x.set(this.#b.floats.subarray(0, part.length), at)
    }
  }
}
