/** Decides in how many processes or threads evaluations play. */
import { sourceOf } from '../../envs/identity/source.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { StepCost } from '../../ports/machine.ts'
import { MAX_EVALUATION_ROWS } from '../limits.ts'

/**
 * An evaluation uses several workers only if a step takes at least this many milliseconds. With faster steps, a short run's evaluations
 * would be over before further workers have started.
 */
export const LEAST_STEP_MS = 0.2

/** Replaces LEAST_STEP_MS for a run's Python environments. It is lower because their workers start in parallel. */
const LEAST_PYTHON_STEP_MS = 0.1

/** The share of the memory limit that the workers for evaluating a saved policy may take. A run may be training at the same time. */
const MEMORY_SHARE = 0.25

/**
 * The number of workers for a run's evaluations: as many as the machine's plan allows, if steps are slow enough for several. A
 * deterministic run uses one worker, so that its results do not depend on the cores.
 */
export function evaluationWorkers({ machine, deterministic, environment }: LearnerSettings): number {
  const leastMs = sourceOf(environment.id).inPython ? LEAST_PYTHON_STEP_MS : LEAST_STEP_MS
  if (machine === undefined || deterministic || machine.wholeVectors || (machine.step?.stepMs ?? 0) < leastMs) return 1
  if (['memory', 'open_files', 'threads'].includes(machine.reason)) return 1
  return Math.min(machine.evaluationWorkers ?? machine.workers, MAX_EVALUATION_ROWS)
}

/**
 * The number of workers that evaluate a saved policy in `copies` environments. It is enough to keep the cores busy, and so is larger if the
 * environment spends part of each step waiting.
 */
export function workersFor(step: StepCost, copies: number, machine: { readonly cores: number; readonly memoryBytes: number }): number {
  if (step.stepMs < LEAST_STEP_MS) return 1
  const useful = (machine.cores * step.stepMs) / step.cpuMs
  const fitting = (MEMORY_SHARE * machine.memoryBytes) / step.workerBytes
  return Math.max(1, Math.floor(Math.min(copies, MAX_EVALUATION_ROWS, useful, fitting)))
}
