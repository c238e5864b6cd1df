/** The client that evaluates the policy beside training, at the learner's low priority. */

import { beforeCall } from '../../../envs/host/life/instances.ts'
import { loadRule } from '../../../envs/loading/own-rule.ts'
import { finished } from '../../../learn/evaluate/evaluate.ts'
import { evaluatorFor, playBoth } from '../../../learn/evaluate/replica-evaluation.ts'
import type { EvaluationPlan, EvaluationReturns, EvaluatorFacts } from '../../../ports/evaluator.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { Replica } from '../../../ports/replica.ts'
import { LEARNER_NICENESS } from '../limits.ts'
import { lowerPriority } from '../priority.ts'
import { loadForPlaying } from './playing.ts'

export async function calls(progress: Int32Array, settings: LearnerSettings) {
  lowerPriority(LEARNER_NICENESS)
  await loadForPlaying(progress, settings, { ...settings.files, role: 'eval' })
  if (settings.rule !== undefined) await loadRule(settings.rule)
  const evaluator = await evaluatorFor(settings)
  return {
    describe: (): EvaluatorFacts => evaluator.describe(),
    evaluate(replica: Pick<Replica, 'parameters' | 'normalisers'>, seed: number, plan?: EvaluationPlan): EvaluationReturns {
      // With `beforeCall`, built-in environments also show progress, and the thread exits if it was asked to.
      return finished(playBoth(evaluator, performance, replica, seed, plan), beforeCall)
    },
  }
}
