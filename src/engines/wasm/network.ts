/**
 * A network that runs on the WebAssembly kernels. Its arenas (the vectors of parameters, gradients and optimiser moments) and the buffers
 * of its passes (passes.ts) are in the kernels' shared memory.
 */

import type { NetworkSpec, Slice } from '../../ports/model.ts'
import { requireLength, shapeError } from '../../util/shapes.ts'
import type { Arena, Encoder, EngineNetwork, Memory, NetworkOutput, OptimiserSpec, OptimiserState, RateRange } from '../engine.ts'
import { layout, type NetworkLayout } from '../layout/layout.ts'
import { momentKinds } from '../optimisers.ts'
import { Packing } from '../plan/packing.ts'
import { type Direction, repack } from './canonical.ts'
import { EncodedPasses } from './encoded.ts'
import type { Helpers } from './kernels/helper.ts'
import type { Kernels } from './kernels/load.ts'
import type { Heap } from './kernels/memory.ts'
import { partsOf } from './kernels/parts.ts'
import { COEFFICIENTS, takeStep, writeCoefficients } from './optimisers.ts'
import { type CreatePasses, KernelPasses, type LayoutPasses } from './passes.ts'
import { RecurrentPasses } from './recurrent.ts'

export interface WasmNetwork extends EngineNetwork {
  /** Address of an arena of this network, valid in every thread on the same memory until the network that allocated it is disposed of. */
  address(arena: Arena): number
  attach(address: number): Arena
}

class WasmArena implements Arena {
  readonly data: Float32Array
  readonly address: number

  constructor(data: Float32Array, address: number) {
    this.data = data
    this.address = address
  }
}

/** The passes of a network for batches of up to `maxBatch` rows, and the addresses of their buffers. */
interface Planned {
  readonly maxBatch: number
  readonly packing: Packing
  readonly acting: LayoutPasses | RecurrentPasses | EncodedPasses
  readonly critics: LayoutPasses | null
  readonly encoded: EncodedPasses | null
  readonly buffers: number[]
}

export class KernelNetwork implements WasmNetwork {
  readonly spec: NetworkSpec
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly outputs: readonly NetworkOutput[]
  rateRanges: readonly RateRange[] = []
  readonly #layout: NetworkLayout
  readonly #createPasses: CreatePasses
  readonly #kernels: Kernels['exports']
  readonly #heap: Heap
  readonly #helpers: (() => Helpers) | null
  /** The layout of an arena, which is the same for every size of batch. */
  readonly #packing: Packing
  #planned: Planned
  /** Scalar arguments for the kernels that process whole arenas, which read them from memory. */
  readonly #coefficients: Float32Array
  readonly #owned: number[] = []
  /** The parameters of `rateRanges` before a step. Null until a step has such ranges. */
  #before: Arena | null = null

  /** `helpers` provides the threads that share large batches. With `createPasses`, another engine computes the passes. */
  constructor(
    spec: NetworkSpec,
    maxBatch: number,
    kernels: Kernels,
    heap: Heap,
    helpers: (() => Helpers) | null = null,
    createPasses: CreatePasses = (...given) => new KernelPasses(...given),
  ) {
    if (!Number.isSafeInteger(maxBatch) || maxBatch < 1) {
      throw shapeError(`A network needs room for a whole number of rows, at least 1, and was asked to take ${maxBatch}.`)
    }
    const made = layout(spec)
    this.spec = spec
    this.#layout = made
    this.slices = made.slices
    this.parameterCount = made.parameterCount
    this.outputs = made.outputs
    this.#kernels = kernels.exports
    this.#heap = heap
    this.#helpers = helpers
    this.#createPasses = createPasses
    this.#coefficients = heap.floats(this.#allocate(COEFFICIENTS * 4), COEFFICIENTS)
    this.#planned = this.#plan(maxBatch)
    this.#packing = this.#planned.packing
  }

  get maxBatch(): number {
    return this.#planned.maxBatch
  }

  get critics(): LayoutPasses | null {
    return this.#planned.critics
  }

  get encoder(): Encoder | undefined {
    return this.#planned.encoded?.encoder
  }

  /** The floats at the front of an arena that a step leaves out, if it delays the actor. */
  get actorSize(): number {
    return this.#planned.encoded?.encoderFrom ?? this.critics?.from ?? 0
  }

  reserve(rows: number): void {
    if (rows <= this.maxBatch) return
    this.#free(this.#planned.buffers)
    // The heap reuses a freed block only for the same size, so the old buffers are wasted. Doubling keeps that waste below the new buffers'
    // size.
    this.#planned = this.#plan(Math.max(rows, 2 * this.maxBatch))
  }

  allocate(): Arena {
    return this.attach(this.#allocate(this.#packing.size * 4))
  }

  address(arena: Arena): number {
    if (!(arena instanceof WasmArena) || arena.data.length !== this.#packing.size) {
      throw shapeError('This arena is of another engine or network; use one that this network allocated or attached.')
    }
    return arena.address
  }

  attach(address: number): Arena {
    return new WasmArena(this.#heap.floats(address, this.#packing.size), address)
  }

  read(arena: Arena, canonical: Float32Array): void {
    this.#repack('read', arena, canonical)
  }

  write(arena: Arena, canonical: Float32Array): void {
    this.#repack('write', arena, canonical)
  }

  add(arena: Arena, canonical: Float32Array): void {
    this.#repack('add', arena, canonical)
  }

  get inputs(): Float32Array {
    return this.#planned.acting.inputs
  }

  forward(parameters: Arena, observations: Float32Array, batch: number, memory: Memory | null = null): void {
    this.#planned.acting.forward(parameters, observations, batch, memory)
  }

  output(name: string): Float32Array {
    return this.#planned.acting.output(name)
  }

  outputGradient(name: string): Float32Array {
    return this.#planned.acting.outputGradient(name)
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    this.#planned.acting.backward(parameters, observations, batch, gradient)
  }

  follow(target: Arena, parameters: Arena, share: number): void {
    this.#coefficients[0] = share
    this.#kernels.follow(this.address(target), this.address(parameters), this.#packing.size, this.#coefficients.byteOffset)
  }

  createOptimiser(spec: OptimiserSpec): OptimiserState {
    return { spec, moments: momentKinds(spec).map(() => this.allocate()), count: 0 }
  }

  step(
    optimiser: OptimiserState,
    parameters: Arena,
    gradient: Arena,
    learningRate: number,
    maxNorm: number | null,
    actorPeriod = 1,
  ): number {
    const p = this.address(parameters)
    const g = this.address(gradient)
    const size = this.#packing.size
    // The actor's parameters come first in the arena. With delayed actor updates, they skip steps and have their own step count.
    const delayedActorSize = actorPeriod > 1 ? this.actorSize : 0
    const from = optimiser.count % actorPeriod === 0 ? 0 : delayedActorSize
    const norm = Math.sqrt(this.#kernels.dot(g + from * 4, g + from * 4, size - from))
    if (!Number.isFinite(norm)) return norm
    const scale = maxNorm !== null && norm > maxNorm ? maxNorm / norm : 1
    const count = ++optimiser.count
    const before = this.#keepRanges(parameters)
    if (from < delayedActorSize) this.#stepRange(optimiser, Math.ceil(count / actorPeriod), p, g, 0, delayedActorSize, learningRate, scale)
    this.#stepRange(optimiser, count, p, g, delayedActorSize, size, learningRate, scale)
    for (const { from, to, factor } of this.rateRanges) this.#kernels.scaleChange(p + from * 4, before + from * 4, to - from, factor)
    this.critics?.afterStep(p)
    return norm
  }

  dispose(): void {
    this.#free(this.#planned.buffers)
    this.#free(this.#owned)
  }

  #plan(maxBatch: number): Planned {
    const made = this.#layout
    const packing = new Packing()
    const buffers: number[] = []
    const options = {
      ...{ maxBatch, kernels: this.#kernels, heap: this.#heap, packing, coefficients: this.#coefficients },
      allocate: (bytes: number) => this.#allocate(bytes, buffers),
      helpers: partsOf(maxBatch) > 1 && this.#helpers !== null ? this.#helpers() : null,
      address: (arena: Arena) => this.address(arena),
    }
    const shared = made.critics?.parts.filter(({ encoder }) => encoder !== undefined) ?? []
    const encoded = shared.length === 0 ? null : new EncodedPasses(made, shared, options, this.#createPasses)
    const acting =
      made.memory === null ? (encoded ?? this.#createPasses(made, options, null)) : new RecurrentPasses(made, made.memory, options)
    const critics = made.critics === null ? null : this.#createPasses(made.critics, options, 'actions')
    return { maxBatch, packing, acting, critics, encoded, buffers }
  }

  /** Copies the parameters in `rateRanges`, and returns the address of the arena that holds the copy. */
  #keepRanges({ data }: Arena): number {
    const [first, last] = [this.rateRanges[0], this.rateRanges.at(-1)]
    if (first === undefined || last === undefined) return 0
    this.#before ??= this.allocate()
    this.#before.data.set(data.subarray(first.from, last.to), first.from)
    return this.address(this.#before)
  }

  /** Applies optimiser step number `count` to the floats in [from, to). */
  #stepRange(
    { spec, moments }: OptimiserState,
    count: number,
    p: number,
    g: number,
    from: number,
    to: number,
    rate: number,
    scale: number,
  ): void {
    const at = from * 4
    const first = this.address(moments[0]!) + at
    const second = moments[1] === undefined ? 0 : this.address(moments[1]) + at
    writeCoefficients(this.#coefficients, spec, count, rate, scale)
    takeStep(this.#kernels, this.#coefficients, spec, p + at, g + at, first, second, to - from)
  }

  #allocate(bytes: number, owned = this.#owned): number {
    const address = this.#heap.allocate(bytes)
    owned.push(address)
    return address
  }

  #free(owned: number[]): void {
    for (const address of owned.splice(0)) this.#heap.free(address)
  }

  #repack(direction: Direction, arena: Arena, canonical: Float32Array): void {
    requireLength('canonical', canonical, this.parameterCount)
    repack(this.#kernels, this.#heap, this.#packing.blocks, direction, this.address(arena), canonical)
  }
}
