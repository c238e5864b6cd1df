/**
 * What each engine can do beyond the contract of engine.ts. Settings are checked against this before any engine is loaded, and code outside this
 * folder asks here instead of comparing names.
 */
import type { BackendName, EngineName } from '../ports/learner-settings.ts'
import { MEMORY_MAXIMUM_PAGES } from './wasm/kernels/limits.ts'
import { partsOf } from './wasm/kernels/parts.ts'

interface Features {
  /** Recurrent layers (GRU). */
  readonly recurrent: boolean
  /** Networks that take an observation and an action (`EngineNetwork.critics`). */
  readonly critics: boolean
  /** Models of a user's module (`--network`). */
  readonly customModels: boolean
  /** Splits large batches over `EngineOptions.threads`. */
  readonly threads: boolean
  /** Runs on one of `BACKEND_NAMES`. */
  readonly backends: boolean
}

export interface EngineCapabilities extends Features {
  /** The most that it can allocate. */
  readonly addressableBytes: number
}

/** In order of preference. */
export const ENGINES: Readonly<Record<EngineName, EngineCapabilities>> = {
  wasm: {
    recurrent: true,
    critics: true,
    customModels: false,
    threads: true,
    backends: false,
    addressableBytes: MEMORY_MAXIMUM_PAGES * 65_536,
  },
  tfjs: {
    recurrent: false,
    critics: false,
    customModels: true,
    threads: false,
    backends: true,
    addressableBytes: Number.POSITIVE_INFINITY,
  },
}

export const ENGINE_NAMES = Object.keys(ENGINES) as readonly EngineName[]

/** In order of preference. */
export const BACKEND_NAMES: readonly BackendName[] = ['tensorflow', 'wasm', 'cpu']

export const DEFAULT_ENGINE: EngineName = 'wasm'

/** The most threads that an engine with `threads` can keep at work on batches of `rows`. */
export function usefulThreads(rows: number): number {
  return partsOf(rows)
}

/** The preferred engine among those with `feature`. */
export function engineWith(feature: keyof Features): EngineName {
  return ENGINE_NAMES.find((name) => ENGINES[name][feature])!
}
