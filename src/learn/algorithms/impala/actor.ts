/** The rollouts and the policy of an IMPALA actor. */
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { ActorLoop } from '../../collect/actors.ts'
import { experienceShape } from '../../collect/collector.ts'
import { samplingPolicy } from '../../collect/sampling-policy.ts'
import { type ActorPlan, actOn } from '../../collect/threaded-actors.ts'
import { withDefaults } from '../rules.ts'
import { HYPERPARAMETERS } from './hyperparameters.ts'

export const act: ActorLoop = (job, engine, life) => actOn(plan(job.settings), job, engine, life)

export function plan({ algorithm, network }: LearnerSettings): ActorPlan {
  const { environments, rolloutLength } = withDefaults(HYPERPARAMETERS, algorithm.hyperparameters)
  return {
    environments,
    shape: (environment) => experienceShape(environment, rolloutLength, network),
    policy: (options) => samplingPolicy(options),
  }
}
