/**
 * The matrices of a network in the kernels' memory: what layers write, its gradients, and small tables.
 *
 * Activations of the whole batch are kept (the way back needs them); gradients of activations live for one chunk of rows only.
 */

import type { Activation } from '../../ports/model.ts'
import type { ConvLayer } from '../layout/layers.ts'
import { type Packing, roundUp } from './packing.ts'
import type { Step } from './steps.ts'

/** COPY_BYTES of kernels/assembly/sparse.ts. */
const SPARSE_COPY_BYTES = 16_384

/** Floats of an observation from which on its zeros are counted, if they are a multiple of 16: marking reads so many at a time. */
const LEAST_GRID_SIZE = 128

/** The address of so many zeroed bytes. */
export type Allocate = (bytes: number) => number

/** What a network is planned with. */
export interface PlanOptions {
  readonly maxBatch: number
  /** Gives the address of so many zeroed bytes of `memory`. */
  readonly allocate: Allocate
  readonly memory: WebAssembly.Memory
  /** Parameters are packed behind what it holds. */
  readonly packing: Packing
}

export interface HeadBuffers {
  readonly name: string
  readonly size: number
  /** Addresses of [maxBatch][size], or [size] of a free vector. */
  readonly output: number
  readonly gradient: number
}

/** Values between layers: runs of `run` floats, each padded to `paddedRun`, `runs` of them in a row of `stride` floats. */
export interface Value {
  /** 0: the observations. */
  readonly address: number
  /** Bytes in a row of observations before it; 0 elsewhere. */
  readonly offset: number
  readonly stride: number
  readonly runs: number
  readonly run: number
  readonly paddedRun: number
  readonly activation: Activation
  /** SiLU's input, laid out as the value; 0 for others. */
  readonly before: number
  /** Gradient of a chunk, laid out as the value; 0 for the observations, which nobody differentiates by. */
  readonly gradient: number
  /** Layers that read it and have not yet added their part to the gradient; counts down while the backward pass is planned. */
  readers: number
  /** Whether the backward pass has written its gradient already. */
  written: boolean
}

export class Matrices {
  readonly #memory: WebAssembly.Memory
  readonly #allocate: Allocate
  readonly #maxBatch: number
  readonly #chunk: number
  /** Where gradients of a chunk lie, and what else a thread has for itself. */
  readonly #ofThread: { readonly address: number; readonly bytes: number }[] = []

  constructor(memory: WebAssembly.Memory, allocate: Allocate, maxBatch: number, chunk: number) {
    this.#memory = memory
    this.#allocate = allocate
    this.#maxBatch = maxBatch
    this.#chunk = chunk
  }

  /** Rows of `stride` floats, of which a part of `size` is read that begins after `offset`. */
  observations(stride: number, offset: number, size: number, run: number): Value {
    return {
      ...{ address: 0, offset: offset * 4, stride, runs: size / run, run, paddedRun: run },
      ...{ activation: 'linear', before: 0, gradient: 0, readers: 0, written: false },
    }
  }

  /** `bytes` for each row of the batch. */
  perRow(bytes: number): number {
    return this.#allocate(this.#maxBatch * bytes)
  }

  /** Room for a layer's output of `runs` times `run` floats. */
  value(runs: number, run: number, activation: Activation): Value {
    const paddedRun = roundUp(run, 8)
    const stride = spread(runs * paddedRun)
    const batchBytes = this.#maxBatch * stride * 4
    const address = this.#allocate(batchBytes)
    const before = activation === 'silu' ? this.#allocate(batchBytes) : 0
    const gradient = this.#ownedByThread(this.#chunk * stride * 4)
    return { address, offset: 0, stride, runs, run, paddedRun, activation, before, gradient, readers: 0, written: false }
  }

  /** An output of `rows` rows, the batch's if left out. */
  output(name: string, size: number, rows = this.#maxBatch): HeadBuffers {
    return { name, size, output: this.#allocate(rows * size * 4), gradient: this.#allocate(rows * size * 4) }
  }

  /** Room that does not grow with the batch, as for a transposed kernel. */
  floats(count: number): number {
    return this.#allocate(count * 4)
  }

  /** Where products with a chunk of `value`, or of its gradient, keep track of the zeros (sparse.ts); 0: only ReLUs and grids of flags have many. */
  sparseRoom({ activation, address, stride, runs, run }: Value): number {
    const size = runs * run
    const mayBeGrid = address === 0 && size >= LEAST_GRID_SIZE && size % 16 === 0
    if (activation !== 'relu' && !mayBeGrid) return 0
    return this.#ownedByThread(SPARSE_COPY_BYTES + (roundUp(this.#chunk, 64) * roundUp(stride, 64)) / 8)
  }

  /** Byte offset in the image of the upper left corner of each place, the last one repeated up to a multiple of four. */
  placeOffsets({ input: [, width], output: [height, across], stride }: ConvLayer, channels: number): number {
    const places = height * across
    const address = this.#allocate(roundUp(places, 4) * 4)
    const offsets = new Uint32Array(this.#memory.buffer, address, roundUp(places, 4))
    offsets.forEach((_, index) => {
      const place = Math.min(index, places - 1)
      offsets[index] = (Math.floor(place / across) * stride * width + (place % across) * stride) * channels * 4
    })
    return address
  }

  /** What makes steps those of one more thread: the same, but with room of its own for gradients of a chunk. */
  forHelper(): (step: Step) => Step {
    const moved = this.#ofThread.map(({ address, bytes }) => ({ address, bytes, distance: this.#allocate(bytes) - address }))
    const move = (address = 0) =>
      address + (moved.find((old) => address >= old.address && address < old.address + old.bytes)?.distance ?? 0)
    return (step) => ({ ...step, target: move(step.target), inner: move(step.inner), room: move(step.room) })
  }

  #ownedByThread(bytes: number): number {
    const address = this.#allocate(bytes)
    this.#ofThread.push({ address, bytes })
    return address
  }
}

/** Where a step finds its input. The program has one field for the place of a part in an observation and that of a transposed kernel. */
export function read({ address, offset, stride }: Value) {
  return { source: address, transposed: offset, sourceStride: stride * 4 }
}

/** Row strides of an odd number of cache lines: with powers of two the rows of a tile fall into the same few sets of the cache. */
function spread(floats: number): number {
  return floats % 32 === 0 ? floats + 16 : floats
}
