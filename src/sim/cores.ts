/**
 * Creates the learners of simulated peers. Peers share an engine, in which each has its own neural network. An engine can address only
 * 4 GiB, so a large swarm gets several.
 */
import { createEngine } from '../engines/create.ts'
import type { WasmEngine } from '../engines/wasm/wasm.ts'
import type { PacedCore } from '../learn/calls.ts'
import { createLearner } from '../learn/learner.ts'
import { preset, presetNetwork } from '../learn/presets.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import type { NetworkSpec } from '../ports/model.ts'
import type { NewRun } from '../settings/new-run.ts'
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

/** The run that the peers create. If `dimension` is given, its network is replaced by a plain vector with that many parameters. */
export function simulatedRun({ peer, dimension }: SimulateSettings): NewRun {
  const { newRun } = peer.run
  return dimension === null ? newRun : { ...newRun, network: plainNetwork(dimension, newRun) }
}

/** A network with this many parameters that fits the run's environment: a minimal output layer, and one free vector for the rest. */
function plainNetwork(parameters: number, { algorithm, environment, environmentOptions }: NewRun): NetworkSpec {
  const { input } = presetNetwork(algorithm, preset(algorithm, environment).network, environment, environmentOptions)
  const output = input.reduce((product, size) => product * size, 1) + 1
  return {
    input,
    torso: [],
    heads: [{ name: 'output', layers: [], size: 1, gain: 1 }],
    vectors: [{ name: 'vector', size: parameters - output, initial: 0 }],
  }
}
