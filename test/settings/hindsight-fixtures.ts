/** What hindsight.test.ts and test/learning/hindsight.test.ts share. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { registerOwnModule } from '../../src/envs/loading/own-module.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { actorThreads } from '../../src/platform/node/learner/actor-threads.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { toySettings } from '../learn/toy.ts'

const module = { file: join(import.meta.dirname, '../support/bits.ts'), version: 'test' }
const env = await registerOwnModule(module)
export const tollModule = { file: join(import.meta.dirname, '../support/toll-bits.ts'), version: 'test' }

export function planned(set: string[] = [], flags: object = {}, values?: unknown) {
  const file = values ? { path: 'run.yaml', values } : null
  const settings = resolveSettings({ command: 'start', addresses: [], flags: { env, set, ...flags }, file, randomSeed: 1 })
  assert.ok('newRun' in settings.run)
  const { newRun } = settings.run
  return { settings, newRun, manifest: { ...planRun(newRun, seededRandom(1), 'self'), initialDigest: '' } }
}

export function learnerOf(set: string[], actors = 0, flags: object = {}): Promise<LearnerCore> {
  const { environment, wrappers, algorithm, network } = planned(set, flags).manifest
  const settings = { ...toySettings('Toy/Choice'), modules: [module, tollModule], environment, wrappers, algorithm, network, actors }
  return createLearner(settings, undefined, actorThreads(actors))
}

export function advanced(learner: LearnerCore, updates: number): LearnerCore {
  while (learner.updates < updates) learner.update()
  return learner
}
