/** The rollouts and the policy of an Ape-X actor. */
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { ActorLoop } from '../../collect/actors.ts'
import { experienceShape } from '../../collect/collector.ts'
import { epsilonGreedyPolicy } from '../../collect/epsilon-greedy-policy.ts'
import { type ActorPlan, actOn } from '../../collect/threaded-actors.ts'
import { THREAD_ROLLOUT_STEPS } from '../../limits.ts'
import { deferScaling } from '../../replay/units.ts'
import { withDefaults } from '../rules.ts'
import { HYPERPARAMETERS } from './hyperparameters.ts'

export const act: ActorLoop = (job, engine, life) => actOn(plan(job.settings, new Float64Array(job.exploration!)), job, engine, life)

/** Each actor explores with its own slice of `epsilons`. */
export function plan(settings: LearnerSettings, epsilons: Float64Array, inThreads = true): ActorPlan {
  const { environments, rolloutLength, normaliseBatches } = withDefaults(HYPERPARAMETERS, settings.algorithm.hyperparameters)
  const steps = inThreads ? Math.max(rolloutLength, THREAD_ROLLOUT_STEPS) : rolloutLength
  return {
    environments,
    shape: (environment) => ({ ...experienceShape(environment, steps), qValues: true }),
    policy(options, index) {
      const { count } = options.environment
      if (normaliseBatches) deferScaling(options.environment, settings)
      return epsilonGreedyPolicy(options, epsilons.subarray(index * count, (index + 1) * count))
    },
  }
}
