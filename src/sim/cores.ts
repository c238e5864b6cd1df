/**
 * Creates the learners of simulated peers. Peers share an engine, in which each has its own neural network. An engine can address only
 * 4 GiB, so a large swarm gets several.
 */
import { createEngine } from '../engines/create.ts'
import type { WasmEngine } from '../engines/wasm/wasm.ts'
import type { PacedCore } from '../learn/calls.ts'
import { createLearner } from '../learn/learner.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import { FULL_ENGINE_BYTES } from './limits.ts'
import type { SimulateSettings } from './options.ts'
import { StillCore } from './still-core.ts'

export function coreMaker({ learning, fastKernels = false }: SimulateSettings): (settings: LearnerSettings) => Promise<PacedCore> {
  if (!learning) return async (settings) => new StillCore(settings)
  let engine: WasmEngine | null = null
  return async (settings) => {
    if (engine === null || engine.memory.buffer.byteLength > FULL_ENGINE_BYTES)
      engine = (await createEngine('wasm', { deterministic: !fastKernels })) as WasmEngine
    return createLearner(settings, engine)
  }
}
