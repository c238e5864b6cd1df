/** Decides in how many processes or threads evaluations play. */
import { sourceOf } from '../../envs/source.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { StepCost } from '../../ports/machine.ts'
import { MAX_EVALUATION_ROWS } from '../limits.ts'

/** With faster steps, a short run's evaluations would be over before further workers have started. */
export const LEAST_STEP_MS = 0.2

/** A run's Python workers pay from this step time, in milliseconds, because they start side by side. */
const LEAST_PYTHON_STEP_MS = 0.1

/** The share of the memory limit that the workers of a saved policy may take. A run may be training beside them. */
const MEMORY_SHARE = 0.25

/** The workers that the machine's plan allows, if steps are slow enough for several. A deterministic run does not depend on the cores. */
export function evaluationWorkers({ machine, deterministic, environment }: LearnerSettings): number {
  const leastMs = sourceOf(environment.id).inPython ? LEAST_PYTHON_STEP_MS : LEAST_STEP_MS
  if (machine === undefined || deterministic || machine.wholeVectors || (machine.step?.stepMs ?? 0) < leastMs) return 1
  if (['memory', 'open_files', 'threads'].includes(machine.reason)) return 1
  return Math.min(machine.evaluationWorkers ?? machine.workers, MAX_EVALUATION_ROWS)
}

/** The workers for `copies` environments of a saved policy: enough to keep the cores busy, and so more of them if steps wait. */
export function workersFor(step: StepCost, copies: number, machine: { readonly cores: number; readonly memoryBytes: number }): number {
  if (step.stepMs < LEAST_STEP_MS) return 1
  const useful = (machine.cores * step.stepMs) / step.cpuMs
  const fitting = (MEMORY_SHARE * machine.memoryBytes) / step.workerBytes
  return Math.max(1, Math.floor(Math.min(copies, MAX_EVALUATION_ROWS, useful, fitting)))
}
