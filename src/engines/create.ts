/** Creates an engine by name. An engine's code is loaded only when that engine is requested. */

import type { EngineName } from '../ports/learner-settings.ts'
import type { Engine, EngineOptions } from './engine.ts'

/** Throws `engine_unavailable` if this machine cannot run the engine. */
export async function createEngine(name: EngineName, options: EngineOptions): Promise<Engine> {
  if (name === 'tfjs') return (await import('./tfjs/tfjs.ts')).createTfjsEngine(options)
  if (name === 'webgpu') return (await import('./webgpu/webgpu.ts')).createGpuEngine(options)
  return (await import('./wasm/wasm.ts')).createWasmEngine(options)
}
