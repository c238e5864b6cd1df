/**
 * Entry point of the evaluator thread. It increments a shared counter at each step, so that a hang can be detected. Its environments are
 * closed when it exits.
 */

import { workerData } from 'node:worker_threads'
import { beforeCall, watchCalls } from '../../../envs/host/life/instances.ts'
import { sourceOf } from '../../../envs/identity/source.ts'
import { loadRule } from '../../../envs/loading/own-rule.ts'
import { dedicateThread } from '../../../envs/loading/records/guard.ts'
import { loadBridgeAhead } from '../../../envs/python/life/bridge-thread.ts'
import { finished } from '../../../learn/evaluate/evaluate.ts'
import { evaluatorFor, playBoth } from '../../../learn/evaluate/replica-evaluation.ts'
import type { EvaluationPlan, EvaluationReturns, EvaluatorFacts } from '../../../ports/evaluator.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { Replica } from '../../../ports/replica.ts'
import { LEARNER_NICENESS } from '../limits.ts'
import { registerOwn } from '../own-network.ts'
import { lowerPriority } from '../priority.ts'
import { inheritKernelRanking } from '../threads/kernel-ranking.ts'
import { serveCalls } from '../threads/serve-calls.ts'

export interface EvaluatorData {
  readonly settings: LearnerSettings
  /** The progress counter: one Int32 in shared memory. */
  readonly beats: Int32Array
}

export type EvaluatorCalls = Awaited<ReturnType<typeof prepare>>

async function prepare({ settings, beats }: EvaluatorData) {
  lowerPriority(LEARNER_NICENESS)
  watchCalls(() => Atomics.add(beats, 0, 1))
  if (sourceOf(settings.environment.id).inPython) loadBridgeAhead()
  inheritKernelRanking()
  dedicateThread({ ...settings.files, role: 'eval' }, settings.environment.options)
  await registerOwn(settings)
  if (settings.rule !== undefined) await loadRule(settings.rule)
  const evaluator = await evaluatorFor(settings)
  return {
    describe: (): EvaluatorFacts => evaluator.describe(),
    evaluate(replica: Pick<Replica, 'parameters' | 'normalisers'>, seed: number, plan?: EvaluationPlan): EvaluationReturns {
      // With `beforeCall`, built-in environments also increment the counter, and the thread exits if it was asked to.
      return finished(playBoth(evaluator, performance, replica, seed, plan), beforeCall)
    },
  }
}

serveCalls(prepare(workerData))
