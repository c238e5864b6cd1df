/** Connects hindsight replay to a learner's environment. */

import { goalLayout } from '../../envs/goals/layout.ts'
import { makeEnv } from '../../envs/registry.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { trainingOptions } from '../collect/environments.ts'
import type { TrainingVector } from '../collect/lanes.ts'
import type { HindsightOptions } from './hindsight.ts'

export interface GoalSource extends HindsightOptions {
  close(): void
}

/**
 * Undefined for a run without hindsight replay. A training instance computes the rewards, so that they follow changes of its attributes. Where those
 * are in other threads or in a module's own vector, one more instance does. Throws `hindsight` for an environment without goals.
 */
export function goalSource(
  settings: LearnerSettings,
  vector: TrainingVector,
  returns: Pick<HindsightOptions, 'rows' | 'nStep' | 'gamma'>,
): GoalSource | undefined {
  const { algorithm, environment, actorSeed, actors } = settings
  const { id } = environment
  if (algorithm.hyperparameters.hindsight !== true) return undefined
  const spare = actors > 0 || vector.computeRewards === undefined ? makeEnv(id, trainingOptions(settings)) : null
  const { computeRewards } = spare ?? vector
  const layout = goalLayout(vector.observationSpace)
  const close = () => spare?.close()
  if (layout === null || computeRewards === undefined) {
    close()
    const message = `This run uses hindsight replay, but ${id} lacks achieved_goal, desired_goal or compute_reward here; use the environment that the run was created with.`
    throw new GrapevineError('hindsight', 'local', message)
  }
  spare?.reset({ seed: actorSeed })
  return { ...returns, layout, computeRewards, scaling: vector.scaling, random: seededRandom(actorSeed, 'goals'), close }
}
