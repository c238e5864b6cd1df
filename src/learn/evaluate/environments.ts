/** The environments in which a learner's policy is evaluated. */

import { makeInstances } from '../../envs/rehearsal/instances.ts'
import { usedFor } from '../../envs/role.ts'
import { sourceOf } from '../../envs/source.ts'
import type { FaultTeller } from '../../envs/types.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError } from '../../util/errors.ts'
import { instancesWithin, trainedInstances, withAllAgents } from '../collect/instances.ts'
import { EVALUATION_ROWS } from '../limits.ts'
import { type PlayedVector, playedVector } from './match.ts'
import { evaluationWorkers } from './workers.ts'

/**
 * Makes the evaluation fail if a Python environment raises, just as it does if a JavaScript environment throws. Otherwise the Python bridge
 * would recreate the instance, and its broken episode would be scored.
 */
const FAILING: FaultTeller = {
  first: 0,
  tell(message) {
    throw new GrapevineError('environment_failed', 'local', message.replace(/; it was recreated.*/s, ''))
  },
}

function evaluationOptions({ environment: { id, options }, inEvalEnv, files }: LearnerSettings): Readonly<Record<string, unknown>> {
  return usedFor(id, options, { ...files, role: 'eval', ...(inEvalEnv && { keeps: 'new files' }) })
}

/** `faults` and `workers` are passed to `makeVectorEnv`. */
export function evaluationEnvironments(settings: LearnerSettings, faults?: FaultTeller, workers?: number): PlayedVector {
  const { environment, algorithm } = settings
  const rows = withAllAgents(instancesWithin(EVALUATION_ROWS, trainedInstances(environment.id, algorithm)), environment)
  return playedVector(settings, makeInstances(environment, rows, evaluationOptions(settings), faults, workers))
}

/** The environments for evaluations during training, spread evenly over the workers that `evaluationWorkers` allows. */
export function environmentsInWorkers(settings: LearnerSettings): PlayedVector {
  const workers = evaluationWorkers(settings)
  const faults = settings.inEvalEnv && sourceOf(settings.environment.id).inPython ? FAILING : undefined
  if (workers === 1) return evaluationEnvironments(settings, faults)
  const { id } = settings.environment
  const options = evaluationOptions(settings)
  const rows = workers * Math.max(1, Math.floor(Math.min(EVALUATION_ROWS, settings.machine!.environments) / workers))
  const placed = sourceOf(id).inPython ? { ...options, processes: workers } : options
  return playedVector(settings, makeInstances(settings.environment, rows, placed, faults, workers))
}
