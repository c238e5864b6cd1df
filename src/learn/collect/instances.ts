/** How many instances an evaluation creates: of a custom environment no more than training does, because a simulator may have one port or one world. */

import { sourceOf } from '../../envs/source.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'

/** As a field of a policy's facts; none for a built-in environment, of which there can be any number. */
export function trainedInstances(id: string, { hyperparameters }: LearnerSettings['algorithm']): { readonly instances?: number } {
  const { environments } = hyperparameters
  return typeof environments === 'number' && sourceOf(id).kind !== 'builtin' ? { instances: environments } : {}
}

export function instancesWithin(wanted: number, { instances = wanted }: { readonly instances?: number }): number {
  return Math.min(wanted, instances)
}
