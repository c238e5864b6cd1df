/** The environments in which a learner's policy is evaluated. */

import { usedFor } from '../../envs/identity/role.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { instancesWithin, trainedInstances, withAllAgents } from '../collect/instances.ts'
import { EVALUATION_ROWS } from '../limits.ts'
import type { Opening } from './evaluate.ts'
import { evaluatedInstances, type Placing } from './instances.ts'
import { type PlayedVector, playedVector } from './match.ts'
import { evaluationWorkers } from './workers.ts'

function evaluationOptions({ environment: { id, options }, inEvalEnv, files }: LearnerSettings): Readonly<Record<string, unknown>> {
  return usedFor(id, options, { ...files, role: 'eval', ...(inEvalEnv && { keeps: 'new files' }) })
}

/** The copies are spread evenly over the workers that `evaluationWorkers` allows, unless the learner's thread places them itself. */
export function evaluationEnvironments(
  settings: LearnerSettings,
  { rule, rows }: Opening,
  inLearner?: Omit<Placing, 'copies'>,
): PlayedVector {
  const { environment, algorithm, machine, wrappers } = settings
  const workers = inLearner || rows ? 1 : evaluationWorkers(settings)
  const copies =
    workers > 1
      ? workers * Math.max(1, Math.floor(Math.min(EVALUATION_ROWS, machine!.environments) / workers))
      : (rows ?? withAllAgents(instancesWithin(EVALUATION_ROWS, trainedInstances(environment.id, algorithm)), environment))
  const options = { ...evaluationOptions(settings), ...(workers > 1 && sourceOf(environment.id).inPython && { processes: workers }) }
  const instances = evaluatedInstances(environment, options, { copies, workers, rule, wrappers, ...inLearner })
  // Most rounds of a comparison have fewer episodes than there are copies.
  const seedPlaces = workers > 1 && !instances.sharesSeed ? instances.interleaveSeeds?.() : undefined
  return { ...playedVector(settings, instances), seedPlaces }
}
