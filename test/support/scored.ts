/** Learners in the environment of scored-env.ts, and what their metrics must be. */
import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { registerOwnModule } from '../../src/envs/loading/own-module.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { actorThreads } from '../../src/platform/node/learner/actor-threads.ts'
import type { Progress } from '../../src/ports/learner.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { faultySettings } from './faulty.ts'

export const scoredModule = { file: fileURLToPath(new URL('./scored-env.ts', import.meta.url)), version: 'test' }
export const scoredId = await registerOwnModule(scoredModule)

export function scoredSettings(algorithm: string, options: Readonly<Record<string, unknown>> = {}, actors = 0): LearnerSettings {
  return { ...faultySettings(algorithm, {}, actors), modules: [scoredModule], environment: { id: scoredId, options } }
}

/** After more episodes than a window holds. */
export async function trained(settings: LearnerSettings): Promise<LearnerCore> {
  const learner = await createLearner(settings, undefined, actorThreads(settings.actors))
  while (learner.progress(false, null).episodes < 450) learner.update()
  return learner
}

/** Of an environment whose info repeats return and length as `profit` and `steps`. */
export async function assertSameEpisodes(settings: LearnerSettings, what: string): Promise<Progress> {
  const learner = await trained(settings)
  const progress = learner.progress(false, null)
  learner.dispose()
  const { info, returnMean, lengthMean, successRate, successes, statistics } = progress
  assert.deepEqual(info, { profit: returnMean, steps: lengthMean }, what)
  // An episode of n steps counts 1, 2, ... n of them.
  assert.ok(statistics['info_sum/steps']! >= (lengthMean! * (lengthMean! + 1)) / 2 - 1e-9, what)
  assert.deepEqual([successes!.count / 100, successes!.unreported], [successRate, 0], what)
  assert.deepEqual([statistics['rollout/success_rate'], statistics['info/profit']], [successRate, returnMean], what)
  return progress
}
