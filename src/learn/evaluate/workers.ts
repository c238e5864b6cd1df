/** Decides in how many processes or threads a peer's evaluations play. */
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { MAX_EVALUATION_ROWS } from '../limits.ts'

/** With faster steps, a short run's evaluations would be over before further workers have started. */
const LEAST_STEP_MS = 0.2

/** As many workers as train, if steps are slow and the machine has room for them. A deterministic run does not depend on the cores. */
export function evaluationWorkers({ machine, deterministic }: LearnerSettings): number {
  if (machine === undefined || deterministic || machine.wholeVectors || (machine.step?.stepMs ?? 0) < LEAST_STEP_MS) return 1
  return machine.reason === 'memory' || machine.reason === 'open_files' ? 1 : Math.min(machine.workers, MAX_EVALUATION_ROWS)
}
