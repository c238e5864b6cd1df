/**
 * Recognises environments that may be a real system, such as a robot. No extra instance of them is stepped unless the user allows it. The
 * placeholder `{index}` in an option stands for the instance's number, and often selects a device or a port.
 */

import { hasIndex } from '../envs/indexed.ts'
import { sourceOf } from '../envs/source.ts'
import { COMMON } from '../learn/algorithms/rules.ts'
import { trainedInstances } from '../learn/collect/instances.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'

export const REAL_SYSTEM = 'an environment with a single instance or with {index} may be a real system'

export function mayBeRealSystem(
  { id, options }: Pick<LearnerSettings['environment'], 'id' | 'options'>,
  algorithm: LearnerSettings['algorithm'],
): boolean {
  return mayBeRealInstances(algorithm.freeInstances ? undefined : trainedInstances(id, algorithm).instances, options)
}

/** Like `mayBeRealSystem`, before there is a run. `instances` is undefined if Grapevine chooses their number. */
export function mayBeRealInstances(instances: number | undefined, options: LearnerSettings['environment']['options']): boolean {
  return instances === 1 || hasIndex(options)
}

/** Whether the user has asked for fewer instances of a custom environment than usual, as licences or memory may demand. */
export function areInstancesScarce({ environment, algorithm, chosen }: LearnerSettings): boolean {
  const isGiven = (algorithm.sizing?.given ?? chosen)?.includes('environments') === true
  return (
    isGiven && sourceOf(environment.id).kind !== 'builtin' && Number(algorithm.hyperparameters.environments) < COMMON.environments.initial
  )
}
