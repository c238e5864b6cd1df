/**
 * The optional features of each engine, beyond the contract in engine.ts. Settings are checked against this table before any engine is
 * loaded. Code outside this folder asks here instead of comparing engine names.
 */
import type { BackendName, EngineName } from '../ports/learner-settings.ts'
import { MEMORY_MAXIMUM_PAGES } from './wasm/kernels/limits.ts'
import { partsOf } from './wasm/kernels/parts.ts'

interface Features {
  /** Recurrent layers (GRU). */
  readonly recurrent: boolean
  /** Networks that take an observation and an action (`EngineNetwork.critics`). */
  readonly critics: boolean
  /** Shared layers for the rows of a table, which is an observation part of shape [rows, columns] (layout/tables.ts). */
  readonly tables: boolean
  /** Custom networks from a user's module (`--network`). */
  readonly customModels: boolean
  /** Splits large batches over `EngineOptions.threads`. */
  readonly threads: boolean
  /** Runs on a TensorFlow.js backend, which is one of `BACKEND_NAMES`. */
  readonly backends: boolean
}

export interface EngineCapabilities extends Features {
  /** The most memory that the engine can allocate, in bytes. */
  readonly addressableBytes: number
}

const OWN_KERNELS: EngineCapabilities = {
  recurrent: true,
  critics: true,
  tables: true,
  customModels: false,
  threads: true,
  backends: false,
  addressableBytes: MEMORY_MAXIMUM_PAGES * 65_536,
}

/** The engines, in order of preference. */
export const ENGINES: Readonly<Record<EngineName, EngineCapabilities>> = {
  wasm: OWN_KERNELS,
  // A network with a GRU or a table stays on the CPU within this engine, so that a GPU changes no default.
  webgpu: OWN_KERNELS,
  tfjs: {
    recurrent: false,
    critics: false,
    tables: false,
    customModels: true,
    threads: false,
    backends: true,
    addressableBytes: Number.POSITIVE_INFINITY,
  },
}

export const ENGINE_NAMES = Object.keys(ENGINES) as readonly EngineName[]

/** The backends of TensorFlow.js, in order of preference. */
export const BACKEND_NAMES: readonly BackendName[] = ['tensorflow', 'wasm', 'cpu']

export const DEFAULT_ENGINE: EngineName = 'wasm'

/** The engine that a learner trains on if it has a GPU. */
export const GPU_ENGINE: EngineName = 'webgpu'

/** The engine for whatever a learner on the engine `name` leaves to the CPU, such as evaluations. */
export function cpuEngine(name: EngineName): EngineName {
  return name === GPU_ENGINE ? DEFAULT_ENGINE : name
}

/** The largest number of threads that an engine with the `threads` feature can use on a batch of `rows` rows. */
export function usefulThreads(rows: number): number {
  return partsOf(rows)
}

/** The preferred engine among those with `feature`. */
export function engineWith(feature: keyof Features): EngineName {
  return ENGINE_NAMES.find((name) => ENGINES[name][feature])!
}
