/**
 * Forward and backward passes of a network. Each pass runs a list of steps (calls of compiled SIMD kernels) that was planned when the
 * network was built. A network has one set of passes for the actor, and another for its critics if it has any. Each set uses its own range
 * of an arena, the array that holds all parameters or all gradients.
 *
 * A large batch is split into parts, which helper threads can share. Within a part, the rows go through the steps one chunk at a time, so
 * that they stay in the CPU's cache.
 */

import { copy } from '../../util/copy.ts'
import { requireLength, shapeError } from '../../util/shapes.ts'
import type { Arena, Critics, Memory, NetworkOutput } from '../engine.ts'
import type { NetworkLayout } from '../layout/layout.ts'
import type { Allocate, HeadBuffers } from '../plan/matrices.ts'
import { type Packing, roundUp } from '../plan/packing.ts'
import { Planner } from '../plan/plan.ts'
import type { Program, Step } from '../plan/steps.ts'
import type { WayToActions } from '../plan/to-actions.ts'
import type { Helpers } from './kernels/helper.ts'
import { BLOCK_ALIGNMENT } from './kernels/limits.ts'
import type { KernelExports } from './kernels/load.ts'
import type { Heap } from './kernels/memory.ts'
import { firstRowOf, partsOf } from './kernels/parts.ts'
import { STEP_WORDS, writeSteps } from './records.ts'

/** A list of steps that has been written to the kernels' memory. */
interface Loaded {
  readonly address: number
  readonly count: number
}

/** A pass in the kernels' memory: the steps that run once at the start, and those that run for each chunk of rows. */
interface Pass {
  readonly once: Loaded
  readonly perChunk: Loaded
  /** The distance in bytes between the threads' copies of `perChunk`. Null if this pass is never split into parts. */
  readonly helperStride: number | null
}

/** An output's buffers, with cached views by batch size. Creating a view for each call would load the garbage collector. */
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
  /** The threads that share large batches, or null for a single thread. */
  readonly helpers: Helpers | null
  /** The arena layout, to which these passes append their parameters. */
  readonly packing: Packing
  /** The buffer from which the kernel axpy (y += a * x) reads its factor a. */
  readonly coefficients: Float32Array
  address(arena: Arena): number
}

/** The passes of one layout, such as an actor's or its critics'. */
export interface LayoutPasses extends Critics {
  /** Where the parameters of these passes begin in an arena, in floats. */
  readonly from: number
  /** Call this after the CPU's optimiser has changed the parameters at that address. */
  afterStep(parameters: number): void
}

/** Creates passes, with the arguments of `KernelPasses`. */
export type CreatePasses = (...given: ConstructorParameters<typeof KernelPasses>) => LayoutPasses

export class KernelPasses implements LayoutPasses {
  readonly inputs: Float32Array
  readonly actions: Float32Array
  readonly features: Float32Array
  readonly featureGradient: Float32Array
  /** Where the parameters of these passes begin in an arena, and how much of it they take, in floats. */
  readonly from: number
  readonly size: number
  readonly normalisesBatches: boolean
  readonly batchStatistics: readonly Float32Array[]
  readonly #options: PassOptions
  readonly #inputSize: number
  readonly #isCritic: boolean
  readonly #chunk: number
  readonly #forward: Pass
  /** The forward pass that reuses the batch normalisation statistics of the last `forward`. */
  readonly #heldForward: Pass
  readonly #backward: Pass
  readonly #afterStep: Loaded
  readonly #toActions: (Pass & { readonly actions: Output }) | null
  /**
   * The address of the buffers for the gradients of a batch's second and later parts. With helper threads each part has its own buffer;
   * otherwise all parts reuse the same buffer. `actionGradient` also discards the parameter gradients that it does not need here.
   */
  readonly #partials: number
  readonly #partialStride: number
  readonly #outputs = new Map<string, Output>()
  /** The batch size of the last forward pass. It is 0 before the first one, and after `actionGradient` has destroyed the activations. */
  #batch = 0
  #observations = 0

  /**
   * `by` selects the input with respect to which `actionGradient` differentiates. With 'actions', that is a critic's action input, which
   * the caller writes to `actions`. With 'states', it is the whole input (a GRU's hidden states); `actionGradient` may then be repeated
   * without a new forward pass, which is correct only without hidden layers. If parts of the observation precede the states, the caller
   * writes the states to `actions` too. `inputs` is the input buffer of other passes, if these
   * passes share it.
   */
  constructor(layout: NetworkLayout, options: PassOptions, by: 'actions' | 'states' | null, inputs?: Float32Array) {
    const { maxBatch, heap, allocate, helpers, packing } = options
    this.#options = options
    this.#isCritic = by === 'actions'
    const width = this.#isCritic || (by === 'states' && layout.parts.length > 1) ? (layout.parts.at(-1)?.size ?? 0) : 0
    const actions = width === 0 ? 0 : allocate(maxBatch * width * 4)
    this.actions = heap.floats(actions, maxBatch * width)
    this.#inputSize = layout.inputSize - width
    this.from = packing.size
    const fill = (address: number, words: Uint32Array): void => new Uint32Array(heap.memory.buffer, address, words.length).set(words)
    const made = new Planner(layout, { maxBatch, allocate, fill, packing }).plan(by && { address: actions })
    this.size = packing.size - this.from
    this.#chunk = made.chunk
    this.#afterStep = this.#load(made.afterStep)
    // Batch normalisation needs statistics over all rows, so such a batch is not split into parts.
    const isWhole = made.afterStep.length > 0
    this.normalisesBatches = isWhole
    this.batchStatistics = made.batchStatistics.map(({ address, length }) => options.heap.floats(address, length))
    const ofHelpers = isWhole ? null : Array.from({ length: helpers?.count ?? 0 }, made.forHelper)
    this.#forward = this.#pass(made.forward, ofHelpers)
    const held = made.forward.perChunk.filter(({ kind }) => kind !== 'batchStatistics')
    this.#heldForward = isWhole ? this.#pass({ ...made.forward, perChunk: held }) : this.#forward
    this.#backward = this.#pass(made.backward, ofHelpers)
    this.#toActions = made.toActions === null ? null : { ...this.#pass(made.toActions), actions: this.#actionOutput(made.toActions) }
    // A layer norm's backward step always writes its parameter gradient too, so `actionGradient` needs a buffer to discard it in.
    const writesParameterGradient = made.toActions?.perChunk.some(({ kind }) => kind === 'normGradient') === true
    const partials = Math.max(
      Number(writesParameterGradient),
      helpers === null ? Math.min(1, partsOf(maxBatch) - 1) : partsOf(maxBatch) - 1,
    )
    this.#partialStride = roundUp(packing.size * 4, BLOCK_ALIGNMENT)
    this.#partials = partials === 0 ? 0 : allocate(partials * this.#partialStride)
    made.outputs.forEach((buffers, index) => {
      this.#outputs.set(buffers.name, { buffers, kind: layout.outputs[index]!.kind, views: [], gradientViews: [] })
    })
    const { output = 0, gradient = 0, size = 0 } = made.features ?? {}
    this.features = heap.floats(output, maxBatch * size)
    this.featureGradient = heap.floats(gradient, maxBatch * size)
    this.inputs = inputs ?? heap.floats(allocate(maxBatch * this.#inputSize * 4), maxBatch * this.#inputSize)
  }

  forward(parameters: Arena, observations: Float32Array, batch: number, _memory: Memory | null = null): void {
    this.#forwardBy(this.#forward, parameters, observations, batch)
  }

  forwardHeld(parameters: Arena, observations: Float32Array, batch: number): void {
    this.#forwardBy(this.#heldForward, parameters, observations, batch)
  }

  /** Rescales the weights before each batch normalisation to unit length. */
  afterStep(parameters: number): void {
    const { address, count } = this.#afterStep
    if (count > 0) this.#options.kernels.run(address, count, 0, 1, parameters, 0, 0, 0, 0)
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
    this.requirePaired(batch)
    this.#run(this.#backward, from, to, batch)
  }

  actionGradient(parameters: Arena, batch: number): Float32Array {
    const pass = this.#toActions
    if (pass === null) throw shapeError('The network has no critics, so there are no actions to differentiate by.')
    this.requirePaired(batch)
    this.#run(pass, this.#options.address(parameters), this.#partials, batch)
    return this.endAtActions()
  }

  /** Begins a forward pass without computing it. Returns the address of the observations in the kernels' memory. */
  begin(observations: Float32Array, batch: number): number {
    this.#checkBatch(batch, observations)
    this.#batch = batch
    this.#observations = this.#locate(observations)
    return this.#observations
  }

  /** Ends `actionGradient`, and returns the view that holds its result. */
  endAtActions(): Float32Array {
    const { actions } = this.#toActions!
    const gradient = this.#view(actions, actions.gradientViews, actions.buffers.gradient)
    if (this.#isCritic) this.#batch = 0
    return gradient
  }

  /** Throws unless the last forward pass had `batch` rows. */
  requirePaired(batch: number): void {
    if (batch === this.#batch) return
    throw shapeError(`The backward pass was asked for ${batch} rows, but the last forward pass had ${this.#batch}; use the same batch.`)
  }

  #forwardBy(pass: Pass, parameters: Arena, observations: Float32Array, batch: number): void {
    const address = this.#options.address(parameters)
    this.begin(observations, batch)
    this.#run(pass, address, 0, batch)
  }

  #actionOutput({ actions }: WayToActions): Output {
    return { buffers: actions, kind: 'head', views: [], gradientViews: [] }
  }

  /**
   * Loads a program. `ofHelpers` has one function per helper thread, which redirects a step to that thread's buffers. It is null if batches
   * are never split.
   */
  #pass({ once, perChunk }: Program, ofHelpers: readonly ((step: Step) => Step)[] | null = null): Pass {
    const ofAll = [perChunk, ...(ofHelpers ?? []).map((own) => perChunk.map(own))].flat()
    return {
      once: this.#load(once),
      perChunk: { ...this.#load(ofAll), count: perChunk.length },
      helperStride: ofHelpers === null ? null : perChunk.length * STEP_WORDS * 4,
    }
  }

  #load(steps: readonly Step[]): Loaded {
    const { allocate, heap } = this.#options
    const address = allocate(steps.length * STEP_WORDS * 4)
    writeSteps(steps, new Uint32Array(heap.memory.buffer, address, steps.length * STEP_WORDS))
    return { address, count: steps.length }
  }

  /** Runs a pass over the batch, part by part. Helper threads take some parts if that is faster. */
  #run(pass: Pass, parameters: number, gradient: number, batch: number): void {
    const { kernels, helpers } = this.#options
    const { once, perChunk, helperStride } = pass
    const chunk = this.#chunk
    const observations = this.#observations
    kernels.run(once.address, once.count, 0, chunk, parameters, observations, gradient, 0, batch)
    if (helperStride === null || partsOf(batch) === 1) {
      kernels.run(perChunk.address, 0, perChunk.count, chunk, parameters, observations, gradient, 0, batch)
    } else if (helpers === null) this.#runAlone(pass, parameters, gradient, batch)
    else this.#runHelped(helpers, pass, parameters, gradient, batch)
  }

  #runAlone({ perChunk }: Pass, parameters: number, gradient: number, batch: number): void {
    const chunk = this.#chunk
    for (let part = 0; part < partsOf(batch); part++) {
      const into = gradient === 0 || part === 0 ? gradient : this.#partials
      const [begin, end] = [firstRowOf(part, batch, chunk), firstRowOf(part + 1, batch, chunk)]
      this.#options.kernels.run(perChunk.address, 0, perChunk.count, chunk, parameters, this.#observations, into, begin, end)
      if (into !== gradient) this.#add(gradient, into)
    }
  }

  #runHelped(helpers: Helpers, pass: Pass, parameters: number, gradient: number, batch: number): void {
    helpers.timed(pass, batch, (shares) => {
      if (!shares) return this.#runAlone(pass, parameters, gradient, batch)
      const { address, count } = pass.perChunk
      const [partials, stride] = [this.#partials, this.#partialStride]
      helpers.share([address, pass.helperStride!, count, this.#chunk, parameters, this.#observations, gradient, partials, stride, batch])
      if (gradient !== 0) for (let part = 1; part < partsOf(batch); part++) this.#add(gradient, partials + (part - 1) * stride)
    })
  }

  #add(gradient: number, partial: number): void {
    const { kernels, coefficients } = this.#options
    coefficients[0] = 1
    kernels.axpy(gradient + this.from * 4, partial + this.from * 4, this.size, coefficients.byteOffset)
  }

  /** Returns the address of the observations in the kernels' memory, after copying them there if necessary. */
  #locate(observations: Float32Array): number {
    const { buffer } = observations
    // Compare with both buffers, because a memory gets a new buffer object when it grows.
    if (buffer === this.#options.heap.memory.buffer || buffer === this.inputs.buffer) return observations.byteOffset
    copy(observations, this.inputs)
    return this.inputs.byteOffset
  }

  #output(name: string): Output {
    const output = this.#outputs.get(name)
    if (output === undefined) throw shapeError(`The network has no output named ${name}; it has ${[...this.#outputs.keys()].join(', ')}.`)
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
      throw shapeError(`A batch of ${batch} rows was given to a network that takes 1 to ${maxBatch}.`)
    }
    requireLength('observations', observations, batch * this.#inputSize)
  }
}
