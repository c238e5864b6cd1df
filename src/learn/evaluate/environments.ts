/** The environments in which a learner's policy is evaluated. */
import { makeVectorEnv } from '../../envs/registry.ts'
import type { FaultTeller } from '../../envs/types.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { instancesWithin, trainedInstances } from '../collect/instances.ts'
import { EVALUATION_ROWS } from '../limits.ts'
import { type PlayedVector, playedVector } from './match.ts'

/** `faults` and `workers` are passed to `makeVectorEnv`. */
export function evaluationEnvironments(settings: LearnerSettings, faults?: FaultTeller, workers?: number): PlayedVector {
  const { environment, algorithm } = settings
  const rows = instancesWithin(EVALUATION_ROWS, trainedInstances(environment.id, algorithm))
  return playedVector(settings, makeVectorEnv(environment.id, rows, environment.options, faults, workers))
}
