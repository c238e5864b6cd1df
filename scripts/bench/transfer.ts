/**
 * Steps until a CartPole with other physics is solved: from scratch, and from a policy of the ordinary CartPole, as with `start --init-from`.
 */
import { type LearnerRun, trainLearner } from './measures/learner.ts'
import type { Study } from './runner/study.ts'

export const study: Study<LearnerRun & { readonly pretrained?: true }> = {
  setup: { algo: 'ppo', steps: 100_000, evalEvery: 256 },
  tasks: {
    weak: { env: 'CartPole-v1', environmentOptions: { length: 1.5, force: 5 } },
    heavy: { env: 'CartPole-v1', environmentOptions: { length: 1, gravity: 15 } },
  },
  sides: { scratch: {}, pretrained: { pretrained: true } },
  seeds: { first: 0, count: 10 },
  figure: { name: 'sustainedSteps', better: 'lower' },
  async measure(run) {
    const source = run.pretrained && (await trainLearner({ ...run, environmentOptions: {} }))
    return (await trainLearner(run, source?.parameters)).result
  },
}
