/**
 * Forward and backward passes over a part of an arena: each is one call into WebAssembly, walking a program that was planned when the network was
 * built. A network has such passes for what acts, and, where it has critics, others for those.
 */

import { requireLength } from '../../learn/maths/shapes.ts'
import type { NetworkLayout } from '../../learn/networks/layout.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { Arena, Critics, Memory, NetworkOutput } from '../engine.ts'
import type { Helper } from './kernels/helper.ts'
import type { KernelExports } from './kernels/load.ts'
import type { Heap } from './kernels/memory.ts'
import type { Allocate, HeadBuffers } from './matrices.ts'
import type { Packing } from './packing.ts'
import { plan } from './plan.ts'
import { type Program, STEP_WORDS, type Step, writeSteps } from './steps.ts'
import type { WayToActions } from './to-actions.ts'

/** Rows from which a batch is split over two threads: below, waking the other one costs more than it saves. */
export const SPLIT_FROM = 1_024

/** Steps in memory. */
interface Loaded {
  readonly address: number
  readonly count: number
}

/** Where a pass runs: the steps that come first and once, then those of each chunk, in one thread or two. */
interface Pass {
  readonly once: Loaded
  readonly perChunk: Loaded
  /** For the other thread; null: there is none. */
  readonly second: Loaded | null
}

/** An output's buffers, with views of every batch size asked for so far: making a view anew for each call would feed the garbage collector. */
interface Output {
  readonly buffers: HeadBuffers
  readonly kind: NetworkOutput['kind']
  readonly views: (Float32Array | undefined)[]
  readonly gradientViews: (Float32Array | undefined)[]
}

/** What the passes of one network share. */
export interface PassOptions {
  readonly maxBatch: number
  readonly kernels: KernelExports
  readonly heap: Heap
  readonly allocate: Allocate
  /** Takes half of a large batch; null: one thread does it all. */
  readonly helper: Helper | null
  /** Parameters lie behind what it holds. */
  readonly packing: Packing
  /** What axpy reads its factor from. */
  readonly coefficients: Float32Array
  address(arena: Arena): number
}

export class KernelPasses implements Critics {
  readonly inputs: Float32Array
  readonly #options: PassOptions
  readonly #inputSize: number
  readonly #chunk: number
  readonly #forward: Pass
  readonly #backward: Pass
  readonly #toActions: (Pass & { readonly actions: Output }) | null
  /** Where the parameters of these passes lie in an arena, in floats. */
  readonly #from: number
  readonly #size: number
  /** The other thread's part of the gradient, or what nobody wants to know of one. */
  readonly #secondGradient: number
  readonly #outputs = new Map<string, Output>()
  /** Batch of the last forward pass (0: none yet), and where its observations lie. */
  #batch = 0
  #observations = 0

  /** `critics`: the last part of the input is an action, by which outputs can be differentiated. */
  constructor(layout: NetworkLayout, options: PassOptions, critics: boolean) {
    const { maxBatch, heap, allocate, helper, packing } = options
    this.#options = options
    this.#inputSize = layout.inputSize
    this.#from = packing.size
    const made = plan(layout, { maxBatch, allocate, memory: heap.memory, packing }, critics)
    this.#size = packing.size - this.#from
    this.#chunk = made.chunk
    const forward = this.#load(made.forward.perChunk)
    this.#forward = { once: this.#load(made.forward.once), perChunk: forward, second: helper === null ? null : forward }
    this.#backward = { ...this.#pass(made.backward), second: helper === null ? null : this.#load(made.secondBackward()) }
    this.#toActions = made.toActions === null ? null : { ...this.#pass(made.toActions), actions: this.#actionOutput(made.toActions) }
    // Steps of a layer norm give both gradients at once.
    const isTwofold = made.toActions?.perChunk.some(({ kind }) => kind === 'normGradient') === true
    this.#secondGradient = helper === null && !isTwofold ? 0 : allocate(packing.size * 4)
    made.outputs.forEach((buffers, index) => {
      this.#outputs.set(buffers.name, { buffers, kind: layout.outputs[index]!.kind, views: [], gradientViews: [] })
    })
    this.inputs = heap.floats(allocate(maxBatch * layout.inputSize * 4), maxBatch * layout.inputSize)
  }

  forward(parameters: Arena, observations: Float32Array, batch: number, _memory: Memory | null = null): void {
    const address = this.#options.address(parameters)
    this.#checkBatch(batch, observations)
    this.#observations = this.#locate(observations)
    this.#batch = batch
    this.#run(this.#forward, address, 0, batch)
  }

  output(name: string): Float32Array {
    const output = this.#output(name)
    return this.#view(output, output.views, output.buffers.output)
  }

  outputGradient(name: string): Float32Array {
    const output = this.#output(name)
    return this.#view(output, output.gradientViews, output.buffers.gradient)
  }

  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void {
    const { address } = this.#options
    const from = address(parameters)
    const to = address(gradient)
    this.#checkBatch(batch, observations)
    this.#checkPaired(batch)
    this.#run(this.#backward, from, to, batch)
  }

  actionGradient(parameters: Arena, batch: number): Float32Array {
    const pass = this.#toActions
    if (pass === null) throw shape('The network has no critics, so there are no actions to differentiate by.')
    this.#checkPaired(batch)
    this.#run(pass, this.#options.address(parameters), this.#secondGradient, batch)
    return this.#view(pass.actions, pass.actions.gradientViews, pass.actions.buffers.gradient)
  }

  #actionOutput({ actions }: WayToActions): Output {
    return { buffers: actions, kind: 'head', views: [], gradientViews: [] }
  }

  #pass({ once, perChunk }: Program): Pass {
    return { once: this.#load(once), perChunk: this.#load(perChunk), second: null }
  }

  #load(steps: readonly Step[]): Loaded {
    const { allocate, heap } = this.#options
    const address = allocate(steps.length * STEP_WORDS * 4)
    writeSteps(steps, new Uint32Array(heap.memory.buffer, address, steps.length * STEP_WORDS))
    return { address, count: steps.length }
  }

  /** Walks a pass over the batch, split between two threads where that pays. */
  #run({ once, perChunk, second }: Pass, parameters: number, gradient: number, batch: number): void {
    const { kernels, helper, coefficients } = this.#options
    const { run } = kernels
    const chunk = this.#chunk
    const observations = this.#observations
    run(once.address, once.count, 0, chunk, parameters, observations, gradient, 0, batch)
    if (second === null || batch < SPLIT_FROM || helper === null) {
      run(perChunk.address, 0, perChunk.count, chunk, parameters, observations, gradient, 0, batch)
      return
    }
    // Whole chunks for the caller, who also does what comes before and after.
    const middle = Math.floor(batch / 2 / chunk) * chunk
    const secondGradient = gradient === 0 ? 0 : this.#secondGradient
    // Where the other thread never came up the halves are still summed apart, so that its absence changes no bits.
    const helped = helper.alive
    if (helped) helper.start(second.address, 0, second.count, chunk, parameters, observations, secondGradient, middle, batch)
    run(perChunk.address, 0, perChunk.count, chunk, parameters, observations, gradient, 0, middle)
    if (!helped || !helper.finish()) {
      run(second.address, 0, second.count, chunk, parameters, observations, secondGradient, middle, batch)
    }
    if (gradient !== 0) {
      coefficients[0] = 1
      const own = this.#from * 4
      kernels.axpy(gradient + own, secondGradient + own, this.#size, coefficients.byteOffset)
    }
  }

  /** Where the observations lie in the memory: where they are, or where they are copied to. */
  #locate(observations: Float32Array): number {
    const { buffer } = observations
    // A memory that has grown since has another buffer.
    if (buffer === this.#options.heap.memory.buffer || buffer === this.inputs.buffer) return observations.byteOffset
    this.inputs.set(observations)
    return this.inputs.byteOffset
  }

  #output(name: string): Output {
    const output = this.#outputs.get(name)
    if (output === undefined) throw shape(`The network has no output named ${name}; it has ${[...this.#outputs.keys()].join(', ')}.`)
    return output
  }

  #view({ buffers, kind }: Output, views: (Float32Array | undefined)[], address: number): Float32Array {
    const rows = kind === 'vector' ? 1 : this.#batch
    const view = views[rows] ?? this.#options.heap.floats(address, rows * buffers.size)
    views[rows] = view
    return view
  }

  #checkBatch(batch: number, observations: Float32Array): void {
    const { maxBatch } = this.#options
    if (!Number.isSafeInteger(batch) || batch < 1 || batch > maxBatch) {
      throw shape(`A batch of ${batch} rows was given to a network that takes 1 to ${maxBatch}.`)
    }
    requireLength('observations', observations, batch * this.#inputSize)
  }

  #checkPaired(batch: number): void {
    if (batch === this.#batch) return
    throw shape(`The backward pass was asked for ${batch} rows, but the last forward pass had ${this.#batch}; use the same batch.`)
  }
}

export function shape(message: string): GrapevineError<'shape'> {
  return new GrapevineError('shape', 'local', message)
}
