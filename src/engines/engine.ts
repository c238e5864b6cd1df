/**
 * The contract of an engine, which runs forward passes, backward passes and optimiser steps. There are three implementations: `wasm`
 * (fused SIMD kernels, the default), `webgpu` (the same plan on a GPU) and `tfjs` (for custom networks).
 *
 * Parameters, gradients and moments live in arenas: flat vectors that an engine may pack and pad as it likes. `read`, `write` and `add`
 * convert between an arena and the canonical order, which is the same for all engines: the named tensors of `slices`, one after another
 * without padding.
 *
 * An EngineNetwork belongs to one thread and reuses its buffers between calls. A wrong array length throws GrapevineError `shape`.
 */
import type { BackendName } from '../ports/learner-settings.ts'
import type { GpuUse } from '../ports/machine.ts'
import type { NetworkSpec, Slice } from '../ports/model.ts'

/** Float32 storage of one parameter-like vector (parameters, gradient, moment) in the engine's own packing. */
export interface Arena {
  /**
   * The values. Read this property again after each call of the network, because an engine that keeps the values in tensors or on a
   * GPU copies them here on demand.
   */
  readonly data: Float32Array
  /** Copies another arena into this one without going through `data`. Only engines that keep the values elsewhere have this. */
  assign?(from: Arena): void
}

export function copyArena(to: Arena, from: Arena): void {
  if (to.assign) to.assign(from)
  else to.data.set(from.data)
}

/** The indices [from, to) of the arenas' `data`, and a factor for their learning rate. */
export interface RateRange {
  readonly from: number
  readonly to: number
  readonly factor: number
}

export type OptimiserSpec =
  | { readonly kind: 'sgd'; readonly momentum: number }
  /** With `epsilonInside`, the step is TensorFlow's g / sqrt(v + eps). Otherwise it is PyTorch's g / (sqrt(v) + eps). */
  | { readonly kind: 'rmsprop'; readonly decay: number; readonly epsilon: number; readonly epsilonInside: boolean }
  | { readonly kind: 'adam'; readonly beta1: number; readonly beta2: number; readonly epsilon: number }
  | { readonly kind: 'adamw'; readonly beta1: number; readonly beta2: number; readonly epsilon: number; readonly weightDecay: number }

export interface OptimiserState {
  readonly spec: OptimiserSpec
  /** The moment vectors. sgd: [velocity]; rmsprop: [mean square]; adam and adamw: [first moment, second moment]. */
  readonly moments: readonly Arena[]
  /** The number of steps taken, for Adam's bias correction. */
  count: number
}

/** One output of the network: a head [batch, size], or a free vector [size] that does not depend on the input, such as `logStd`. */
export interface NetworkOutput {
  readonly name: string
  readonly size: number
  readonly kind: 'head' | 'vector'
}

/** The hidden states of a recurrent network for one pass. A batch interleaves S sequences: step t of sequence s is row t * S + s. */
export interface Memory {
  /** The hidden states before the first step [S, units]. */
  readonly states: Float32Array
  /** Episode starts [batch]: 1 resets the hidden state before that row. If absent, no episode starts. */
  readonly begins?: Uint8Array
  /** Receives the hidden states after the last step [S, units]. May be the same array as `states`. */
  readonly after?: Float32Array
  /** Receives the hidden state after each row [batch, units]. */
  readonly every?: Float32Array
}

/** Observations as they are stored, in words that a GPU can decode. A plane is one channel of one frame, or a run of floats. */
export interface CodedRows {
  /** The planes and the tables of their values. Each piece has whole words, and an address counts words from the start of the first. */
  readonly pieces: readonly Uint8Array[]
  /** The parts of a row. A part begins at the index `from`, and its planes are either interleaved or one after the other. */
  readonly parts: readonly { readonly from: number; readonly planes: number; readonly length: number; readonly isInterleaved: boolean }[]
  /**
   * Three numbers for each plane of each part of each row: the plane's address, the bytes of one code, and the address of the table that
   * gives each code's value. Codes of four bytes are the floats themselves, and a plane with codes of no bytes is all zero.
   */
  readonly planes: Uint32Array
}

/** Observations that several batches are drawn from. */
export interface StoredObservations {
  /** Changes whenever a row does. */
  readonly version: number
  /** Writes observation `row` to row `to` of `into`. */
  read(row: number, into: Float32Array, to: number): void
  coded(): CodedRows
}

/** Forward and backward passes. */
interface Passes {
  /** The input buffer [maxBatch, input]. Observations that are passed in this buffer are not copied; any others are copied into it. */
  readonly inputs: Float32Array
  /**
   * Computes all outputs for `observations` [batch, input], with 1 <= batch <= maxBatch. Pass `memory` if and only if the network is
   * recurrent.
   */
  forward(parameters: Arena, observations: Float32Array, batch: number, memory?: Memory | null): void
  /**
   * An output of the last forward pass: [batch, size] for a head, [size] for a vector. It is a view that the next forward pass overwrites,
   * and the caller may modify it.
   */
  output(name: string): Float32Array
  /** A view into which the caller writes all of dL/d(output) before `backward`. It has the shape of `output(name)`. */
  outputGradient(name: string): Float32Array
  /** Overwrites `gradient` with the gradient for the last forward pass. `observations` and `parameters` must be those of that pass. */
  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void
}

/** Passes that read the features of a shared encoder in place of the images in their observations. */
export interface FeatureReader extends Passes {
  /** The buffer [maxBatch, features] into which the caller writes the features before a forward pass. Empty without a shared encoder. */
  readonly features: Float32Array
  /** dL/d(features) [maxBatch, features] of the last `backward`. The caller may modify it. */
  readonly featureGradient: Float32Array
}

/** The encoder that an actor shares with its critics (layout/encoder.ts). The network's own passes run it together with `actor`. */
export interface Encoder {
  /** The actor's layers after the encoder. */
  readonly actor: FeatureReader
  /** Returns the features [batch, features] of all shared images, as a view that the next forward pass overwrites. */
  forward(parameters: Arena, observations: Float32Array, batch: number): Float32Array
  /** Overwrites the encoder's part of `gradient`, for the last forward pass and the first `batch` rows of `featureGradient`. */
  backward(parameters: Arena, observations: Float32Array, batch: number, featureGradient: Float32Array, gradient: Arena): void
}

/**
 * The Q-networks of the spec's `critics`. Their input is an observation followed by an action from `actions`. Their parameters share arenas
 * with the actor's, and the actor's and the critics' backward passes each overwrite only their own part of a gradient.
 */
export interface Critics extends FeatureReader {
  /** The buffer [maxBatch, action size] into which the caller writes the actions before a forward pass. */
  readonly actions: Float32Array
  /** Whether any layer uses batch normalisation, so that a row's output depends on the other rows. */
  readonly normalisesBatches: boolean
  /**
   * Views of the last `forward`'s batch statistics: for each batch normalisation, the means [units] and then 1 / standard deviation
   * [units].
   */
  readonly batchStatistics: readonly Float32Array[]
  /** Like `forward`, but batch normalisation reuses the statistics of the last `forward`. */
  forwardHeld(parameters: Arena, observations: Float32Array, batch: number): void
  /**
   * Backpropagates `outputGradient` to dL/d(actions) [batch, action size] for the last forward pass, treating batch statistics as
   * constants. Returns a view that the next call overwrites. A critic skips the rows in which its output gradient is zero. This call
   * destroys the forward pass's activations, so `output` and `backward` need a new forward pass.
   */
  actionGradient(parameters: Arena, batch: number): Float32Array
}

export interface EngineNetwork extends Passes {
  readonly spec: NetworkSpec
  /** The largest batch that a pass accepts, in rows. `reserve` raises it. */
  readonly maxBatch: number
  /** The named tensors of the flat parameter vector, in canonical order. `parameterCount` is the sum of their lengths. */
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly outputs: readonly NetworkOutput[]
  /** A custom network's initial parameters, in canonical order. If absent, they are drawn at random (initialise.ts). */
  readonly initial?: Float32Array
  /** Null if the spec has no critics. */
  readonly critics: Critics | null
  /** Absent unless the critics share an encoder with the actor. */
  readonly encoder?: Encoder | undefined
  /**
   * One factor per slice, which the caller may set and by which `step` multiplies that slice's learning rate. An engine that packs slices
   * together has `rateRanges` instead.
   */
  readonly rateFactors?: Float64Array
  /** The ranges whose learning rate `step` multiplies, in ascending order. To change a factor, assign a new list. */
  rateRanges?: readonly RateRange[]
  /**
   * Returns a stand-in for the observations `rows` of `stored`, which only `forward` and `backward` can read. The engine copies `stored`
   * to its GPU once for each version. Absent on the CPU.
   */
  select?(stored: StoredObservations, rows: Uint32Array): Float32Array
  /**
   * Makes room for passes of `rows` rows. If the buffers have to grow, earlier views of `inputs` and of the outputs become invalid, and the
   * last forward pass is forgotten. Arenas stay as they are.
   */
  reserve(rows: number): void
  /** Allocates a zeroed arena. Another thread can share it if that thread has built the same network on the same memory. */
  allocate(): Arena
  read(arena: Arena, canonical: Float32Array): void
  write(arena: Arena, canonical: Float32Array): void
  /** arena += canonical */
  add(arena: Arena, canonical: Float32Array): void
  /** The Polyak update of a target network: target += share * (parameters - target). */
  follow(target: Arena, parameters: Arena, share: number): void
  createOptimiser(spec: OptimiserSpec): OptimiserState
  /**
   * Clips `gradient` to the global L2 norm `maxNorm` (null: no clipping), takes one optimiser step, and returns the norm before clipping.
   * If the norm is not finite, nothing is changed. With critics, `actorPeriod` delays the actor: it is updated only if the optimiser's
   * count before the step is a multiple of `actorPeriod`. A shared encoder is updated with the critics.
   */
  step(
    optimiser: OptimiserState,
    parameters: Arena,
    gradient: Arena,
    learningRate: number,
    maxNorm: number | null,
    actorPeriod?: number,
  ): number
  /**
   * Like `step`, but does not wait for the GPU, and so may return the norm of the call before. Every norm that is not finite is still
   * returned once, and the optimiser's count is then corrected. Absent on the CPU.
   */
  queueStep?: EngineNetwork['step']
  dispose(): void
}

export interface EngineOptions {
  /** Whether to use only kernels without relaxed or platform-dependent instructions. */
  readonly deterministic: boolean
  /** `tfjs` only. The default is the first backend that works on this machine. */
  readonly backend?: BackendName | undefined
  /** `wasm` only: a memory to build in, shared with other threads. If absent, the engine creates its own. */
  readonly memory?: WebAssembly.Memory
  /** `wasm` only: the number of threads that share batches of 1024 rows or more (default 1). Results are bit-identical for any number. */
  readonly threads?: number
  /** `webgpu` only: which GPU to use, and for what. By default, the fastest one computes every pass. */
  readonly gpu?: GpuUse | undefined
}

export interface Engine {
  /** One of 'wasm', 'wasm deterministic', 'webgpu', 'tfjs tensorflow', 'tfjs tensorflow gpu', 'tfjs wasm' and 'tfjs cpu'. */
  readonly name: string
  /** The build of Grapevine's kernels that the engine uses. Absent if the engine uses another library. */
  readonly kernels?: string
  /** A warning for the user, set if an installed backend could not be used. */
  readonly fallback?: string
  /** The name of the engine's GPU. Absent on the CPU. */
  readonly device?: string
  /** Why the engine has given up its GPU and now computes on the CPU, as a clause. Null or absent until then. */
  readonly deviceFailure?: string | null
  build(spec: NetworkSpec, maxBatch: number): EngineNetwork
  /** Destroys the engine's GPU device. Absent on the CPU. */
  dispose?(): void
}
