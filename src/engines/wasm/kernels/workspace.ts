/**
 * A per-thread scratch memory in which the functions of learn/maths run their kernels. Arrays are copied in and out, so those functions
 * work with every engine. The deterministic build is used, so results have the same bits on every machine. The copies for a minibatch take
 * about a microsecond.
 *
 *   const space = workspace()
 *   const at = space.put(values)
 *   space.kernels.standardise(at, values.length)
 *   space.take(at, values)
 */
import { copy, SHORT_COPY } from '../../../util/copy.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { RESERVED_BYTES } from './limits.ts'
import { loadKernels } from './load.ts'
import { createMemory, Heap } from './memory.ts'

/** The kernels of assembly/maths. Arrays are passed as addresses in bytes. */
interface MathsKernels {
  categorical(logits: number, classes: number, actions: number, logPolicy: number, logProbs: number, entropies: number, rows: number): void
  categoricalGradient(
    logPolicy: number,
    classes: number,
    actions: number,
    entropies: number,
    dLogProbs: number,
    dEntropy: number,
    dLogits: number,
    rows: number,
  ): void
  gaussianActions(mean: number, logStd: number, actions: number, rows: number, width: number): void
  gaussianLogProbs(mean: number, logStd: number, actions: number, logProbs: number, rows: number, width: number): void
  gaussianGradient(mean: number, logStd: number, actions: number, dLogProbs: number, dEntropy: number, rows: number, width: number): void
  surrogate(logProbs: number, oldLogProbs: number, advantages: number, epsilon: number, count: number, sums: number): void
  valueLoss(values: number, oldValues: number, returns: number, epsilon: number, scale: number, count: number): number
  squashedSample(
    mean: number,
    logStd: number,
    noise: number,
    logProbs: number,
    rows: number,
    width: number,
    least: number,
    most: number,
  ): void
  squashedGradient(
    mean: number,
    logStd: number,
    noise: number,
    dActions: number,
    dLogProb: number,
    count: number,
    least: number,
    most: number,
  ): void
  standardise(values: number, count: number): void
  pick(source: number, from: number, into: number, rows: number, width: number): void
  normals(words: number, count: number): void
}

export class Workspace {
  readonly kernels: MathsKernels
  readonly #heap = new Heap(createMemory('workspace'))
  /** A view of the whole memory. */
  #floats: Float32Array = new Float32Array(0)
  #words: Int32Array = new Int32Array(0)
  #doubles: Float64Array = new Float64Array(0)
  /** Index of the first float that is not in use. */
  #end = 0

  constructor() {
    const kernels = loadKernels(this.#heap.memory, 'deterministic')
    if (kernels === null) {
      throw new GrapevineError('no_simd', 'local', 'This machine runs no WebAssembly SIMD; use a 64-bit CPU.')
    }
    this.kernels = kernels.exports as unknown as MathsKernels
  }

  /** Frees all allocations. */
  clear(): this {
    this.#end = RESERVED_BYTES / 4
    return this
  }

  /** Allocates `length` floats and returns their address. They are padded with zeros to a multiple of four. */
  room(length: number): number {
    const first = this.#end
    const end = first + ((length + 3) & ~3)
    if (end > this.#floats.length) this.#grow(end)
    for (let i = first + length; i < end; i++) this.#floats[i] = 0
    this.#end = end
    return first * 4
  }

  /** Copies `values` into a new allocation and returns its address. */
  put(values: Float32Array): number {
    const address = this.room(values.length)
    copy(values, this.#floats, address >>> 2)
    return address
  }

  putIntegers(values: Int32Array | Uint32Array): number {
    const address = this.room(values.length)
    this.#words.set(values, address >>> 2)
    return address
  }

  /** Allocates `length` standard normal samples and returns their address. Each sample uses one word of `random`. */
  noise(random: { uint32(): number }, length: number): number {
    const address = this.room(length)
    const words = this.#words
    for (let i = 0, at = address >>> 2; i < length; i++) words[at + i] = random.uint32()
    this.kernels.normals(address, length)
    return address
  }

  /** Fills `into` with the floats from `address` on. */
  take(address: number, into: Float32Array): void {
    const floats = this.#floats
    const at = address >>> 2
    if (into.length > SHORT_COPY) into.set(floats.subarray(at, at + into.length))
    else for (let i = 0; i < into.length; i++) into[i] = floats[at + i]!
  }

  /** The double at `address`. */
  double(address: number): number {
    return this.#doubles[address >>> 3]!
  }

  #grow(floats: number): void {
    this.#heap.reach(floats * 4)
    const { buffer } = this.#heap.memory
    this.#floats = new Float32Array(buffer)
    this.#words = new Int32Array(buffer)
    this.#doubles = new Float64Array(buffer)
  }
}

let shared: Workspace | null = null

/**
 * Returns this thread's workspace, cleared. Addresses in it are valid until the next call. Throws GrapevineError `no_simd` if the machine
 * cannot run the kernels.
 */
export function workspace(): Workspace {
  shared ??= new Workspace()
  return shared.clear()
}
