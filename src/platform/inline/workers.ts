/** The Workers port without threads: learners run inline on the given clock, and work on arrays runs synchronously. */

import type { PacedCore } from '../../learn/calls.ts'
import { InlineEvaluator } from '../../learn/evaluate/replica-evaluation.ts'
import { createLearner } from '../../learn/learner.ts'
import type { Clock } from '../../ports/clock.ts'
import type { ReplicaEvaluator } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { Workers } from '../../ports/workers.ts'
import { sealTensors } from '../../store/formats/sealed-tensors.ts'
import { parameterDigest } from '../../util/sha256.ts'
import { chunkDigests, freezeReplica } from '../../wire/frozen.ts'
import { InlineLearner, type Pace } from './learner.ts'

/** `pace` sets how much clock time an update of this peer takes. `makeCore` creates the learner's core. */
export function inlineWorkers(
  clock: Clock,
  pace: Pace,
  makeCore: (settings: LearnerSettings) => Promise<PacedCore> = (settings) => createLearner(settings),
): Workers {
  const learners: Learner[] = []
  const evaluators: ReplicaEvaluator[] = []
  return {
    async learner(settings) {
      const learner = new InlineLearner(await makeCore(settings), clock, pace)
      learners.push(learner)
      return learner
    },
    evaluator(settings) {
      const evaluator = new InlineEvaluator(settings, clock)
      evaluators.push(evaluator)
      return evaluator
    },
    compute: {
      digest: async (values) => parameterDigest(values),
      sealTensors: async (file) => [sealTensors(file)],
      chunkDigests: async (bytes, chunkBytes) => chunkDigests(bytes, chunkBytes),
      freeze: async (replica) => freezeReplica(replica),
      pass: async (pass, input) => pass.run(input),
    },
    async stop() {
      await Promise.all([...learners, ...evaluators].map((each) => each.stop()))
    },
  }
}
