/**
 * The base class of TensorFlow.js networks: arenas of tensors, buffers for outputs and their gradients, and optimiser steps. Subclasses
 * implement the forward and backward passes. An arena stores one vector of the size of the parameters: the parameters themselves, a
 * gradient or an optimiser moment. A slice is one named tensor in that vector.
 */

import type { Tensor, TensorContainer } from '@tensorflow/tfjs'
import type { NetworkSpec, Slice } from '../../ports/model.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { requireLength, shapeError } from '../../util/shapes.ts'
import type { Arena, EngineNetwork, NetworkOutput, OptimiserSpec, OptimiserState } from '../engine.ts'
import { layout, type NetworkLayout } from '../layout/layout.ts'
import { clipGlobalNorm, momentKinds, optimiserStep } from '../optimisers.ts'
import { part, TensorArena } from './arena.ts'
import type { TfjsBackend } from './backend.ts'
import { clipTensors, hasNativeStep, stepVariables } from './native-step.ts'

/** One tensor per slice (a named weight or bias): the weights, or their gradients. */
export type BySlice = Map<Slice, Tensor>

/**
 * The buffers of one output. `values` and `gradients` have room for the largest batch; `value` and `gradient` are views for the last
 * forward pass's batch.
 */
interface OutputBuffers {
  readonly output: NetworkOutput
  readonly values: Float32Array
  readonly gradients: Float32Array
  value: Float32Array
  gradient: Float32Array
}

export abstract class CanonicalNetwork implements EngineNetwork {
  readonly spec: NetworkSpec
  maxBatch = 0
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly outputs: readonly NetworkOutput[]
  readonly critics = null
  inputs = new Float32Array(0)
  readonly rateFactors: Float64Array
  protected readonly backend: TfjsBackend
  protected readonly layout: NetworkLayout
  readonly #arenas: TensorArena[] = []
  /** TensorFlow's RMSProp needs a momentum variable even if the momentum is 0. */
  #momentum: TensorArena | null = null
  #buffers: ReadonlyMap<string, OutputBuffers> = new Map()

  constructor(backend: TfjsBackend, spec: NetworkSpec, maxBatch: number) {
    this.backend = backend
    this.layout = layout(spec)
    const { slices, parameterCount, outputs } = this.layout
    if (spec.critics !== undefined) throw needsWasm('Critics of actions, as sac has them, run')
    if (spec.memory !== undefined) throw needsWasm('A recurrent layer (GRU) runs')
    if (this.layout.parts.some(({ table }) => table !== null)) throw needsWasm('The layers of a table run')
    if (!Number.isSafeInteger(maxBatch) || maxBatch < 1) {
      throw shapeError(`The largest batch is ${maxBatch}, and it must be a whole number of at least 1.`)
    }
    this.spec = spec
    this.slices = slices
    this.parameterCount = parameterCount
    this.outputs = outputs
    this.rateFactors = new Float64Array(slices.length).fill(1)
    this.reserve(maxBatch)
  }

  reserve(rows: number): void {
    if (rows <= this.maxBatch) return
    this.maxBatch = rows
    this.inputs = new Float32Array(rows * this.layout.inputSize)
    this.#buffers = new Map(
      this.outputs.map((output) => {
        const length = output.kind === 'head' ? rows * output.size : output.size
        const values = new Float32Array(length)
        const gradients = new Float32Array(length)
        return [output.name, { output, values, gradients, value: values, gradient: gradients }]
      }),
    )
  }

  abstract forward(parameters: Arena, observations: Float32Array, batch: number): void
  abstract backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void

  /** Frees the tensors. The arenas keep their values as arrays. */
  dispose(): void {
    for (const arena of this.#arenas) {
      arena.values()
      arena.dropTensors()
    }
  }

  allocate(): TensorArena {
    const arena = new TensorArena(this.backend, this.slices, this.parameterCount)
    this.#arenas.push(arena)
    return arena
  }

  read(arena: Arena, canonical: Float32Array): void {
    canonical.set(this.#arena(arena, 'arena', canonical).values())
  }

  write(arena: Arena, canonical: Float32Array): void {
    this.#arena(arena, 'arena', canonical).setValues(canonical)
  }

  add(arena: Arena, canonical: Float32Array): void {
    const { data } = this.#arena(arena, 'arena', canonical)
    for (let i = 0; i < data.length; i++) data[i]! += canonical[i]!
  }

  follow(target: Arena, parameters: Arena, share: number): void {
    const to = this.#arena(target, 'target').data
    const from = this.#arena(parameters, 'parameters').values()
    for (let i = 0; i < to.length; i++) to[i]! += share * (from[i]! - to[i]!)
  }

  output(name: string): Float32Array {
    return this.#buffer(name).value
  }

  outputGradient(name: string): Float32Array {
    return this.#buffer(name).gradient
  }

  createOptimiser(spec: OptimiserSpec): OptimiserState {
    return { spec, moments: momentKinds(spec).map(() => this.allocate()), count: 0 }
  }

  /**
   * A gradient that is in native TensorFlow's tensors is applied by native operations. Any other step runs in plain TypeScript, which gives
   * the same bits on every machine and backend. Peers that average gradients need such identical steps. They get them because they `write`
   * the mean gradient into the array before each step.
   */
  step(optimiser: OptimiserState, parameters: Arena, gradient: Arena, learningRate: number, maxNorm: number | null): number {
    const { spec } = optimiser
    const weights = this.#arena(parameters, 'parameters')
    const gradientArena = this.#arena(gradient, 'gradient')
    const moments = optimiser.moments.map((moment) => this.#arena(moment, 'moment'))
    const rates = this.rateFactors.map((factor) => factor * learningRate)
    const isNative = this.backend.native !== null && !gradientArena.isInArray && hasNativeStep(spec)
    const norm = isNative ? this.tidy(() => clipTensors(this.backend, gradientArena, maxNorm)) : clipGlobalNorm(gradientArena.data, maxNorm)
    if (!Number.isFinite(norm)) return norm
    const count = ++optimiser.count
    if (isNative) {
      if (moments.length === 1) this.#momentum ??= this.allocate()
      this.tidy(() => stepVariables(this.backend, spec, count, [weights, moments[0]!, moments[1] ?? this.#momentum!], gradientArena, rates))
      return norm
    }
    const arrays = [weights, gradientArena, ...moments].map(({ data }) => data)
    for (const [i, slice] of this.slices.entries()) {
      const [ofWeights, ofGradient, ...ofMoments] = arrays.map((array) => part(array, slice))
      optimiserStep(spec, ofMoments, count, ofWeights!, ofGradient!, rates[i]!)
    }
    return norm
  }

  /** Runs `work` on this network's backend, and frees the tensors that it does not keep. */
  protected tidy<T extends TensorContainer>(work: () => T): T {
    this.backend.use()
    return this.backend.tf.tidy(work)
  }

  /** Validates the shapes of a pass's arguments, and returns the parameters as tensors. */
  protected checked(parameters: Arena, observations: Float32Array, batch: number): BySlice {
    if (!Number.isSafeInteger(batch) || batch < 1 || batch > this.maxBatch) {
      throw shapeError(`A batch of ${batch} rows was given to a network built for 1 to ${this.maxBatch}.`)
    }
    const tensors = this.#arena(parameters, 'parameters').tensors()
    requireLength('observations', observations, batch * this.layout.inputSize)
    return new Map(this.slices.map((slice, i) => [slice, tensors[i]!]))
  }

  /** Resizes the views of output `name` to `batch` rows, and copies the start of `values` into it. */
  protected fill(name: string, batch: number, values: Float32Array): void {
    const buffers = this.#buffer(name)
    const { kind, size } = buffers.output
    const length = kind === 'head' ? batch * size : size
    buffers.value = sized(buffers.value, buffers.values, length)
    buffers.gradient = sized(buffers.gradient, buffers.gradients, length)
    buffers.value.set(values.length === length ? values : values.subarray(0, length))
  }

  /** Fills the outputs that are plain trainable vectors, such as `logStd`, from their parameters. */
  protected fillVectors(weights: BySlice, batch: number): void {
    for (const { name, slice } of this.layout.vectors) this.fill(name, batch, weights.get(slice)!.dataSync() as Float32Array)
  }

  /** Overwrites `gradient`. `differentiate` must provide the gradient of every slice except the free vectors. */
  protected setGradient(gradient: Arena, differentiate: (into: BySlice) => void): void {
    const arena = this.#arena(gradient, 'gradient')
    arena.dropTensors()
    this.tidy(() => {
      const found: BySlice = new Map()
      differentiate(found)
      for (const { name, slice } of this.layout.vectors) found.set(slice, this.backend.tf.tensor(this.outputGradient(name).slice()))
      arena.setTensors(this.slices.map((slice) => found.get(slice)!))
    })
  }

  #arena(arena: Arena, name: string, canonical?: Float32Array): TensorArena {
    if (!(arena instanceof TensorArena) || arena.length !== this.parameterCount)
      throw shapeError(`The ${name} must be allocated by a network of the engine tfjs with ${this.parameterCount} parameters.`)
    if (canonical !== undefined) requireLength('canonical', canonical, this.parameterCount)
    return arena
  }

  #buffer(name: string): OutputBuffers {
    const buffers = this.#buffers.get(name)
    if (buffers === undefined) {
      throw shapeError(`The network has no output '${name}'; it has ${this.outputs.map((output) => output.name).join(', ')}.`)
    }
    return buffers
  }
}

/** Returns a view of `length` floats. It reuses `view` if that fits, so repeated calls with one batch size allocate nothing. */
function sized(view: Float32Array, whole: Float32Array, length: number): Float32Array {
  return view.length === length ? view : whole.subarray(0, length)
}

/**
 * The error for a backward pass without a preceding forward pass of the same batch size. `last` is the size of the last forward pass, or
 * null.
 */
export function unpairedError(batch: number, last: number | null): GrapevineError<'shape'> {
  return shapeError(`A backward pass of ${batch} rows needs a forward pass of as many before it; the last had ${last ?? 'none'}.`)
}

function needsWasm(whatRuns: string): GrapevineError {
  return new GrapevineError('bad_network', 'local', `${whatRuns} on the engine wasm only; use ${flag('engine', 'wasm')}.`)
}
