/** What an actor thread of Ape-X collects. */
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { ActorLoop } from '../../collect/actors.ts'
import { experienceShape } from '../../collect/collector.ts'
import { epsilonGreedyPolicy } from '../../collect/epsilon-greedy-policy.ts'
import { type ActorPlan, actOn } from '../../collect/threaded-actors.ts'
import { THREAD_ROLLOUT_STEPS } from '../../limits.ts'
import { ladder } from '../../maths/epsilon.ts'
import { withDefaults } from '../rules.ts'
import { HYPERPARAMETERS } from './hyperparameters.ts'

export const act: ActorLoop = (job, engine, life) => actOn(plan, job, engine, life)

/** Each of the `actors` explores on its stretch of one ladder. */
function plan({ algorithm, actorSeed }: LearnerSettings, actors: number): ActorPlan {
  const own = withDefaults(HYPERPARAMETERS, algorithm.hyperparameters)
  const { environments, rolloutLength } = own
  return {
    environments,
    shape: (environment) => ({ ...experienceShape(environment, Math.max(rolloutLength, THREAD_ROLLOUT_STEPS)), qValues: true }),
    policy(options, index) {
      const { count, team } = options.environment
      const all = ladder(actors * count, actorSeed, own, team?.agents)
      return epsilonGreedyPolicy(options, all.subarray(index * count, (index + 1) * count))
    },
  }
}
