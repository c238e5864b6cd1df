/** Briefly measures, before a learner starts, how long environment steps and updates take on this machine. */

import { createEngine } from '../../../engines/create.ts'
import { allocateActions, allocateBuffers } from '../../../envs/contract/buffers.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import { timeDescribedTasks } from '../../../envs/python/tasks/description.ts'
import { findEnvironment, makeVectorEnv } from '../../../envs/registry.ts'
import { mostFramesIn } from '../../../learn/defaults/history.ts'
import { type Holder, requireFits } from '../../../learn/footprint.ts'
import type { Task } from '../../../learn/task.ts'
import { planTask } from '../../../learn/task-plan.ts'
import type { OwnModule } from '../../../ports/learner-settings.ts'
import type { StepCost } from '../../../ports/machine.ts'
import { product } from '../../../util/shapes.ts'
import { defaultMemoryLimit } from '../memory-watchdog.ts'
import { measuredModule } from '../preflight/preflight.ts'
import { timeUpdate } from './network-times.ts'

/** The bytes of a step besides its observation: the action, its log-probability, the reward, and the end-of-episode flags. */
const STEP_BYTES = 16

/** A transition is at most this many times the size of its step, because it also holds the next observation and an action mask. */
const PART_ROOM = 3

/** A built-in environment is timed in a vector environment of `rows` instances, for `steps` steps. */
const BUILTIN_TIMING = { rows: 8, steps: 30 }

type Sizes = {
  readonly environments: number
  readonly rolloutLength: number
  readonly batchSize?: number
  readonly updatesPerStep?: number
}

/**
 * Measures what is needed to decide whether peers should share their replay. Returns null if the environment failed while it was timed.
 * Throws if the task does not fit into memory.
 */
export async function timeTask(
  task: Task,
  settings: Holder & { readonly modules: readonly OwnModule[] },
): Promise<{ readonly stepMs: number; readonly collecting: number; readonly bytesPerSecond: number; readonly partBytes: number } | null> {
  const { hyperparameters, network, wrappers, observationBytes: stored } = planTask(task)
  const floatBytes = Float32Array.BYTES_PER_ELEMENT * product(network.input)
  const observationBytes = stored ?? floatBytes
  requireFits({ algorithm: { id: task.algorithm, hyperparameters, observationBytes }, network }, settings, defaultMemoryLimit())
  const { environment: id, environmentOptions: options } = task
  const cost = sourceOf(id).inPython ? pythonStepCost(id, options) : await measuredModule(settings.modules[0]?.file ?? id, options)
  const stepMs = cost?.stepMs
  if (stepMs === undefined) return null
  const own = hyperparameters as Sizes
  const rows = own.environments * own.rolloutLength
  const { batchSize = rows, updatesPerStep = 1 / batchSize } = own
  const updatesMs = rows * updatesPerStep * timeUpdate(await createEngine('wasm', { deterministic: false }), network, batchSize)
  const rolloutMs = (settings.modules[0]?.isRemote ? own.rolloutLength : rows) * stepMs
  // A message may have to bring every frame of a stack.
  const stepBytes = Math.min(mostFramesIn(wrappers) * observationBytes, floatBytes) + STEP_BYTES
  return {
    stepMs,
    collecting: rolloutMs / (rolloutMs + updatesMs),
    // A transition includes its next observation.
    bytesPerSecond: (1_000 * rows * 2 * stepBytes) / (rolloutMs + updatesMs),
    partBytes: PART_ROOM * stepBytes,
  }
}

/** The cost of a step as measured inside Python, without the round trip to Node. */
export function pythonStepCost(id: string, options: Task['environmentOptions']): StepCost | null {
  timeDescribedTasks()
  return findEnvironment(id, options).stepCost ?? null
}

/** The cost of a built-in environment's fastest step, because the first steps run before V8 has optimised them. */
export function builtinStepCost(id: string, options: Task['environmentOptions']): StepCost {
  const { rows, steps } = BUILTIN_TIMING
  const vector = makeVectorEnv(id, rows, options)
  const actions = allocateActions(vector.actionSpace, vector.count)
  const out = allocateBuffers(vector)
  const masks = vector.actionMasks?.observations
  const choices = (masks?.length ?? 0) / vector.count
  vector.reset(0, out.observations)
  let least = Number.POSITIVE_INFINITY
  for (let step = 0; step < steps; step++) {
    if (masks) for (let row = 0; row < vector.count; row++) actions[row] = masks.indexOf(1, row * choices) - row * choices
    const beganMs = performance.now()
    vector.step(actions, out)
    least = Math.min(least, (performance.now() - beganMs) / rows)
  }
  vector.close()
  return { stepMs: least, cpuMs: least, workerBytes: 0 }
}
