/**
 * The engine contract: networks on flat arenas. outputs = forward(parameters, observations); gradient = backward(d outputs); optimiser steps.
 * Two implementations: `wasm` (fused SIMD kernels, the default) and `tfjs` (the reference). Engines pack and pad inside their arenas as they
 * like; `read`, `write` and `add` translate from and to the canonical order of `slices` (see ports/learner.ts).
 *
 * One EngineNetwork belongs to one thread; nothing is allocated per call; every length is checked and a wrong one throws GrapevineError `shape`.
 */
import type { BackendName } from '../ports/learner-settings.ts'
import type { NetworkSpec, Slice } from '../ports/model.ts'

/** Float32 storage of one parameter-like vector (parameters, gradient, moment) in the engine's own packing. */
export interface Arena {
  /** Ask for it again after each call of the network: an engine that keeps the values in tensors copies them here on demand. */
  readonly data: Float32Array
  /** Such an engine's way to copy without that. */
  assign?(from: Arena): void
}

export function copyArena(to: Arena, from: Arena): void {
  if (to.assign) to.assign(from)
  else to.data.set(from.data)
}

export type OptimiserSpec =
  | { readonly kind: 'sgd'; readonly momentum: number }
  /** epsilonInside: the TensorFlow form g / sqrt(v + eps); else PyTorch's g / (sqrt(v) + eps). */
  | { readonly kind: 'rmsprop'; readonly decay: number; readonly epsilon: number; readonly epsilonInside: boolean }
  | { readonly kind: 'adam'; readonly beta1: number; readonly beta2: number; readonly epsilon: number }
  | { readonly kind: 'adamw'; readonly beta1: number; readonly beta2: number; readonly epsilon: number; readonly weightDecay: number }

export interface OptimiserState {
  readonly spec: OptimiserSpec
  /** sgd: [velocity]; rmsprop: [mean square]; adam and adamw: [first, second moment]. */
  readonly moments: readonly Arena[]
  /** Steps taken (Adam's bias correction). */
  count: number
}

/** One output of the network: a head [batch, size], or a free vector [size]. */
export interface NetworkOutput {
  readonly name: string
  readonly size: number
  readonly kind: 'head' | 'vector'
}

/** What a network with memory goes on from. Rows of a batch are steps of S sequences side by side: row t * S + s. */
export interface Memory {
  /** Before the first step [S, units]. */
  readonly states: Float32Array
  /** [batch] 1: an episode begins with this row, which remembers nothing; absent: none does. */
  readonly begins?: Uint8Array
  /** Where the states after the last step go [S, units]; may be `states`. */
  readonly after?: Float32Array
  /** Where the states after each row go [batch, units]. */
  readonly every?: Float32Array
}

/** Forward and backward passes. */
interface Passes {
  /** [maxBatch, input] Observations that lie here are read without being copied; those that lie elsewhere overwrite it. */
  readonly inputs: Float32Array
  /** Computes all outputs for `batch` rows of `observations` [batch, input]; 1 <= batch <= maxBatch. `memory`: where the network has one, and only there. */
  forward(parameters: Arena, observations: Float32Array, batch: number, memory?: Memory | null): void
  /** Output of the last forward: [batch, size] for a head, [size] for a vector. A view that the next forward overwrites, and the caller may before. */
  output(name: string): Float32Array
  /** Where the caller writes every element of dL/d(output) before `backward`; the same shape as `output(name)` of the last forward. A view. */
  outputGradient(name: string): Float32Array
  /** Gradient of the last forward's batch into `gradient` (overwritten). `observations` and `parameters` are those of that forward. */
  backward(parameters: Arena, observations: Float32Array, batch: number, gradient: Arena): void
}

/**
 * What judges actions (`critics` of the spec): a row of input is an observation, then an action from `actions`. Its parameters lie in the arenas of its network, whose
 * own passes know nothing of them: each backward pass overwrites its own part of a gradient.
 */
export interface Critics extends Passes {
  /** [maxBatch, a] Where the caller writes the actions before a forward pass. */
  readonly actions: Float32Array
  /** Whether layers normalise over the batch of a `forward`, so that a row's output depends on the other rows. */
  readonly normalisesBatches: boolean
  /** Views of what the last `forward` measured: for each such layer, the means [units] and then 1 / standard deviation [units]. */
  readonly batchStatistics: readonly Float32Array[]
  /** As `forward`, but those layers keep the statistics of the last one. */
  forwardHeld(parameters: Arena, observations: Float32Array, batch: number): void
  /**
   * dL/d(actions) [batch, a] for the last forward's batch with its statistics as constants, of `outputGradient`; a view that the next call overwrites.
   * Rows cost nothing in a critic whose output has no gradient there. It uses up that forward: outputs and `backward` need another.
   */
  actionGradient(parameters: Arena, batch: number): Float32Array
}

export interface EngineNetwork extends Passes {
  readonly spec: NetworkSpec
  readonly maxBatch: number
  /** Canonical slices; `parameterCount` is the sum of their lengths. */
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  readonly outputs: readonly NetworkOutput[]
  /** Canonical parameters that a model of one's own begins with; absent: they are drawn (initialise.ts). */
  readonly initial?: Float32Array
  /** Null: the spec has none. */
  readonly critics: Critics | null
  /** [slices] What `step` multiplies each slice's learning rate by, for the caller to write. Absent: the engine has one rate for all. */
  readonly rateFactors?: Float64Array
  /** A zeroed arena. Arenas of one network may be shared with the same network built in another thread on the same memory. */
  allocate(): Arena
  read(arena: Arena, canonical: Float32Array): void
  write(arena: Arena, canonical: Float32Array): void
  /** arena += canonical */
  add(arena: Arena, canonical: Float32Array): void
  /** target += share (parameters - target) */
  follow(target: Arena, parameters: Arena, share: number): void
  createOptimiser(spec: OptimiserSpec): OptimiserState
  /**
   * Clips `gradient` to `maxNorm` (global L2; null: no clipping), takes one step, returns the norm before clipping. A non-finite norm changes nothing and
   * is returned. `actorPeriod`, where there are critics: what acts takes part only where the optimiser's count before the step is a multiple of it.
   */
  step(
    optimiser: OptimiserState,
    parameters: Arena,
    gradient: Arena,
    learningRate: number,
    maxNorm: number | null,
    actorPeriod?: number,
  ): number
  dispose(): void
}

export interface EngineOptions {
  /** Kernels without relaxed or platform-dependent instructions. */
  readonly deterministic: boolean
  /** `tfjs` only. Absent: the first that works here. */
  readonly backend?: BackendName | undefined
  /** Memory to build in, shared with other threads (`wasm` only); the engine makes its own when absent. */
  readonly memory?: WebAssembly.Memory
  /** Threads that share batches of 1024 rows or more (`wasm` only). The bits are the same for any number. Default 1. */
  readonly threads?: number
}

export interface Engine {
  /** 'wasm', 'wasm deterministic', 'tfjs tensorflow', 'tfjs tensorflow gpu', 'tfjs wasm', 'tfjs cpu' */
  readonly name: string
  /** Which build of Grapevine's kernels computes the networks; absent: another library does. */
  readonly kernels?: string
  /** A warning for the user, where something that is installed could not be used. */
  readonly fallback?: string
  build(spec: NetworkSpec, maxBatch: number): EngineNetwork
}
