/**
 * Allocates a network's matrices in an engine's memory: layer outputs, their gradients, and small tables. Activations are kept for the
 * whole batch, because the backward pass needs them. Their gradients are kept for only one chunk of rows.
 */

import type { Activation } from '../../ports/model.ts'
import type { ConvLayer } from '../layout/layers.ts'
import { type Packing, roundUp } from './packing.ts'
import type { Step } from './steps.ts'

/** Must equal COPY_BYTES in ../wasm/kernels/assembly/sparse.ts. */
const SPARSE_COPY_BYTES = 16_384

/**
 * Observations of at least this many floats may be grids of flags that are mostly 0, as in MinAtar, so the kernels count their zeros in
 * order to skip them. The size must also be a multiple of 16, because the scan reads 16 floats at a time.
 */
const LEAST_GRID_SIZE = 128

/** The fields of a step that may point into a thread's own buffers. */
const ADDRESSES = ['source', 'target', 'inner', 'saved', 'offsets', 'room', 'listed'] as const

/** Allocates `bytes` zeroed bytes and returns their address. */
export type Allocate = (bytes: number) => number

/** The inputs for planning a network. */
export interface PlanOptions {
  readonly maxBatch: number
  readonly allocate: Allocate
  /** Writes a table that the CPU's kernels read. Other engines leave it out. */
  readonly fill?: (address: number, words: Uint32Array) => void
  /** Set if all rows of a batch pass through the steps together, as on a GPU, instead of in chunks that fit a CPU's cache. */
  readonly isWhole?: true
  /** The arena layout, to which this network's parameters are appended. */
  readonly packing: Packing
}

export interface HeadBuffers {
  readonly name: string
  readonly size: number
  /** The addresses of the output and its gradient: [maxBatch][size] for a head, [size] for a free vector. */
  readonly output: number
  readonly gradient: number
}

/** A matrix of activations between layers. Each row of `stride` floats holds `runs` groups of `run` floats, each padded to `paddedRun`. */
export interface Value {
  /** The matrix's address, or 0 for the observations. */
  readonly address: number
  /** For a part of the observations, its byte offset within a row. Otherwise 0. */
  readonly offset: number
  readonly stride: number
  readonly runs: number
  readonly run: number
  readonly paddedRun: number
  readonly activation: Activation
  /** The address of SiLU's input, which the forward pass replaces by its slope, in the same layout. It is 0 for other activations. */
  readonly before: number
  /** The address of the gradient for one chunk, in the same layout. It is 0 for the observations, which need no gradient. */
  readonly gradient: number
  /**
   * If the matrix holds the rows of a table, the address of the list of those rows (tables.ts), and otherwise 0. Such a matrix holds only
   * one chunk of the batch.
   */
  readonly listed: number
  /**
   * The number of layers that read this matrix and have not yet added to its gradient. It counts down while the backward pass is planned.
   */
  readers: number
  /** Whether a step planned so far writes this matrix's gradient, so that later steps must add to it. */
  written: boolean
}

export class Matrices {
  readonly #fill: PlanOptions['fill']
  readonly #allocate: Allocate
  readonly #maxBatch: number
  readonly #chunk: number
  /** The allocations of which each thread needs its own copy: chunk gradients and scratch space. */
  readonly #ofThread: { readonly address: number; readonly bytes: number }[] = []

  constructor({ fill, allocate, maxBatch }: PlanOptions, chunk: number) {
    this.#fill = fill
    this.#allocate = allocate
    this.#maxBatch = maxBatch
    this.#chunk = chunk
  }

  /** Describes a part of the observations: `size` floats from `offset` on, in rows of `stride` floats. */
  observations(stride: number, offset: number, size: number, run: number): Value {
    return {
      ...{ address: 0, offset: offset * 4, stride, runs: size / run, run, paddedRun: run },
      ...{ activation: 'linear', before: 0, gradient: 0, listed: 0, readers: 0, written: false },
    }
  }

  /** Allocates `bytes` bytes for each row of the largest batch. */
  perRow(bytes: number): number {
    return this.#allocate(this.#maxBatch * bytes)
  }

  /** Allocates a layer's output, with `runs` groups of `run` floats per row. */
  value(runs: number, run: number, activation: Activation): Value {
    const paddedRun = roundUp(run, 8)
    const stride = spread(runs * paddedRun)
    const batchBytes = this.#maxBatch * stride * 4
    const address = this.#allocate(batchBytes)
    const before = activation === 'silu' ? this.#allocate(batchBytes) : 0
    const gradient = this.#ownedByThread(this.#chunk * stride * 4)
    return { address, offset: 0, stride, runs, run, paddedRun, activation, before, gradient, listed: 0, readers: 0, written: false }
  }

  /** Describes the matrix of `buffers`, whose rows have no padding, and allocates its gradient for one chunk. */
  unpadded({ output, size }: HeadBuffers): Value {
    return { ...this.observations(size, 0, size, size), address: output, gradient: this.#ownedByThread(this.#chunk * size * 4) }
  }

  /** Allocates the list of a table's rows in one chunk. */
  rowList(): number {
    return this.#ownedByThread((this.#chunk + 2) * 4)
  }

  /**
   * Allocates a layer's output for a table: `run` floats for each row in the list at address `listed`. One sample has at most `rows` rows.
   * `activation` must not be SiLU.
   */
  rowValue(listed: number, rows: number, run: number, activation: Activation, hasGradient = true): Value {
    const stride = roundUp(run, 8)
    const allocate = () => this.#ownedByThread(this.#chunk * rows * stride * 4)
    return {
      ...{ address: allocate(), offset: 0, stride, runs: 1, run, paddedRun: stride },
      ...{ activation, before: 0, gradient: hasGradient ? allocate() : 0, listed, readers: 0, written: false },
    }
  }

  /** Allocates a network output and its gradient. `rows` defaults to the largest batch. */
  output(name: string, size: number, rows = this.#maxBatch): HeadBuffers {
    return { name, size, output: this.#allocate(rows * size * 4), gradient: this.#allocate(rows * size * 4) }
  }

  /** Allocates `count` floats regardless of the batch size, for example for a transposed kernel. */
  floats(count: number): number {
    return this.#allocate(count * 4)
  }

  /**
   * Allocates scratch space for sparse products (sparse.ts) with a chunk of this matrix or its gradient. Returns 0 unless the matrix is a
   * ReLU output or may be a grid of flags, because only those have many zeros.
   */
  sparseRoom({ activation, address, stride, runs, run, listed }: Value): number {
    if (listed !== 0) return 0
    const size = runs * run
    const mayBeGrid = address === 0 && size >= LEAST_GRID_SIZE && size % 16 === 0
    if (activation !== 'relu' && !mayBeGrid) return 0
    return this.#ownedByThread(SPARSE_COPY_BYTES + (roundUp(this.#chunk, 64) * roundUp(stride, 64)) / 8)
  }

  /**
   * Builds the table of byte offsets, in the image, of the upper left corner of each kernel position. The last entry is repeated until
   * their number is a multiple of four.
   */
  placeOffsets({ input: [, width], output: [height, across], stride }: ConvLayer, channels: number): number {
    const places = height * across
    const address = this.#allocate(roundUp(places, 4) * 4)
    const offsets = Uint32Array.from({ length: roundUp(places, 4) }, (_, index) => {
      const place = Math.min(index, places - 1)
      return (Math.floor(place / across) * stride * width + (place % across) * stride) * channels * 4
    })
    this.#fill?.(address, offsets)
    return address
  }

  /** Allocates per-thread buffers for one more helper thread. Returns a function that redirects a step to those buffers. */
  forHelper(): (step: Step) => Step {
    const moved = this.#ofThread.map(({ address, bytes }) => ({ address, bytes, distance: this.#allocate(bytes) - address }))
    const move = (address = 0) =>
      address + (moved.find((old) => address >= old.address && address < old.address + old.bytes)?.distance ?? 0)
    return (step) => ({ ...step, ...Object.fromEntries(ADDRESSES.map((field) => [field, move(step[field])])) })
  }

  #ownedByThread(bytes: number): number {
    const address = this.#allocate(bytes)
    this.#ofThread.push({ address, bytes })
    return address
  }
}

/** The fields that tell a step where its input is. The field `transposed` is reused for the byte offset of a part within an observation. */
export function read({ address, offset, stride, listed }: Value) {
  return { source: address, transposed: offset, sourceStride: stride * 4, listed }
}

/** Pads a row stride that is an even number of cache lines. With a power of two, the rows of a tile would collide in a few cache sets. */
function spread(floats: number): number {
  return floats % 32 === 0 ? floats + 16 : floats
}
