/** The environments in which a learner's policy is evaluated. */

import type { FaultTeller } from '../../envs/contract/types.ts'
import { usedFor } from '../../envs/identity/role.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { instancesWithin, trainedInstances, withAllAgents } from '../collect/instances.ts'
import { EVALUATION_ROWS } from '../limits.ts'
import { evaluatedInstances } from './instances.ts'
import { type PlayedVector, playedVector } from './match.ts'
import { evaluationWorkers } from './workers.ts'

function evaluationOptions({ environment: { id, options }, inEvalEnv, files }: LearnerSettings): Readonly<Record<string, unknown>> {
  return usedFor(id, options, { ...files, role: 'eval', ...(inEvalEnv && { keeps: 'new files' }) })
}

/** `faults` and `workers` are passed to `makeVectorEnv`. */
export function evaluationEnvironments(settings: LearnerSettings, faults?: FaultTeller, workers?: number, rule?: string): PlayedVector {
  const { environment, algorithm } = settings
  const rows = withAllAgents(instancesWithin(EVALUATION_ROWS, trainedInstances(environment.id, algorithm)), environment)
  return playedVector(
    settings,
    evaluatedInstances(environment, evaluationOptions(settings), { copies: rows, faults, workers, rule, wrappers: settings.wrappers }),
  )
}

/** The environments for evaluations during training, spread evenly over the workers that `evaluationWorkers` allows. */
export function environmentsInWorkers(settings: LearnerSettings, rule?: string): PlayedVector {
  const workers = evaluationWorkers(settings)
  if (workers === 1) return evaluationEnvironments(settings, undefined, undefined, rule)
  const { id } = settings.environment
  const options = evaluationOptions(settings)
  const rows = workers * Math.max(1, Math.floor(Math.min(EVALUATION_ROWS, settings.machine!.environments) / workers))
  const placed = sourceOf(id).inPython ? { ...options, processes: workers } : options
  return playedVector(
    settings,
    evaluatedInstances(settings.environment, placed, { copies: rows, workers, rule, wrappers: settings.wrappers }),
  )
}
