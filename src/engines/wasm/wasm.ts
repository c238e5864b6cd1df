/**
 * The wasm engine computes networks with compiled SIMD routines (kernels) in a WebAssembly memory that threads can share.
 *
 * Threads share arenas (arrays of parameters, gradients or optimiser moments) by address. `network.address(arena)` is a plain number, and
 * `network.attach(address)` turns it back into an arena in a thread that has built the same network on the same memory (`engine.memory`).
 * All other state of a network belongs to its thread.
 *
 * If this machine has neither relaxed SIMD nor native kernels, the engine uses the deterministic kernels, and its `name` says so.
 */

import type { NetworkSpec } from '../../ports/model.ts'
import { flag } from '../../util/advice.ts'
import type { Engine, EngineOptions } from '../engine.ts'
import { requireLayers } from '../layout/layout.ts'
import { chooseKernels } from './builds.ts'
import { Helpers } from './kernels/helper.ts'
import type { KernelBuild } from './kernels/load.ts'
import { createMemory, Heap } from './kernels/memory.ts'
import { PARTS_MAX } from './kernels/parts.ts'
import { KernelNetwork } from './network.ts'
import type { CreatePasses } from './passes.ts'

export interface WasmEngine extends Engine {
  readonly memory: WebAssembly.Memory
  /** The build of the kernels in use: the fastest on this machine that the `deterministic` option allows. */
  readonly kernels: KernelBuild
  build(spec: NetworkSpec, maxBatch: number, createPasses?: CreatePasses): KernelNetwork
}

export interface WasmEngineOptions extends EngineOptions {
  /** Forces a build instead of the fastest one, for tests and benchmarks. */
  readonly kernels?: KernelBuild
}

/** Throws GrapevineError `kernels_missing` when the kernels were never built, `no_simd` when this machine runs none of them. */
export function createWasmEngine(options: WasmEngineOptions): WasmEngine {
  const memory = options.memory ?? createMemory()
  const { kernels, relaxed } = chooseKernels(memory, options)
  const heap = new Heap(memory)
  const threads = Math.min(options.threads ?? 1, PARTS_MAX)
  let started: Helpers | null = null
  // The helper threads start with the first network whose batches are large enough to split.
  const helpers = threads > 1 ? () => (started ??= new Helpers(kernels, heap, threads - 1)) : null
  return {
    name: relaxed ? 'wasm' : 'wasm deterministic',
    memory,
    kernels: kernels.build,
    build: (spec, maxBatch, createPasses) => {
      requireLayers(spec, 'the engine wasm', `use ${flag('engine', 'tfjs')}`)
      return new KernelNetwork(spec, maxBatch, kernels, heap, helpers, createPasses)
    },
  }
}
