/**
 * Connects hindsight replay to a separate instance of the environment that is not used for training, because goal functions may modify
 * their instance.
 */

import { goalLayout } from '../../envs/contract/goals.ts'
import { instanceSeed } from '../../envs/contract/seeds.ts'
import type { ComputeRewards, Environment } from '../../envs/contract/types.ts'
import { makeEnv } from '../../envs/registry.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import { seededRandom } from '../../util/random.ts'
import { trainingOptions } from '../collect/environments.ts'
import type { TrainingVector } from '../collect/lanes.ts'
import type { HindsightOptions } from './hindsight.ts'

export interface GoalSource extends HindsightOptions {
  close(): void
}

/**
 * Returns undefined for a run without hindsight replay. The instance receives `set_attr` changes. It is created on first use, after the
 * training instances, so an environment that allows no extra instance can still train. Throws `hindsight` for an environment without goals.
 */
export function goalSource(
  settings: LearnerSettings,
  vector: TrainingVector,
  returns: Pick<HindsightOptions, 'rows' | 'nStep' | 'gamma'>,
): GoalSource | undefined {
  const { algorithm, environment, actorSeed } = settings
  const { id } = environment
  if (algorithm.hyperparameters.hindsight !== true) return undefined
  const layout = goalLayout(vector.observationSpace)
  if (layout === null) throw withoutGoals(id)
  let spare: Environment | undefined
  const connect = (): ComputeRewards | string => {
    try {
      spare = makeEnv(id, trainingOptions(settings))
      spare.reset({ seed: instanceSeed(actorSeed) })
    } catch (error) {
      return `compute_reward needs an instance that does not train, and creating one failed (${messageOf(error).replace(/\.$/, '')})`
    }
    if (spare.computeRewards === undefined) throw withoutGoals(id)
    return spare.computeRewards
  }
  return { ...returns, layout, connect, scaling: vector.scaling, random: seededRandom(actorSeed, 'goals'), close: () => spare?.close() }
}

function withoutGoals(id: string): GrapevineError {
  const message = `This run uses hindsight replay, but ${id} lacks achieved_goal, desired_goal or compute_reward here; use the environment that the run was created with.`
  return new GrapevineError('hindsight', 'local', message)
}
