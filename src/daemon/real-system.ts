/** Recognises environments of which no further instance may be stepped unless the user allows it. */
import { hasIndex } from '../envs/indexed.ts'
import { trainedInstances } from '../learn/collect/instances.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'

export const REAL_SYSTEM = 'an environment with a single instance or with {index} may be a real system'

export function mayBeRealSystem(
  { id, options }: Pick<LearnerSettings['environment'], 'id' | 'options'>,
  algorithm: LearnerSettings['algorithm'],
): boolean {
  return trainedInstances(id, algorithm).instances === 1 || hasIndex(options)
}
