/** PPO's preset learns. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { parametersOf, toySettings } from '../learn/toy.ts'

/** As a preset has them. */
function presetSettings(id: string, seed: number, name?: string): LearnerSettings {
  const { hyperparameters, horizonSteps, wrappers = [], network: plan } = preset('ppo', id, name)
  const network = presetNetwork('ppo', plan, id, {}, wrappers)
  const algorithm = { id: 'ppo', hyperparameters, horizonSteps }
  return toySettings(id, {}, { algorithm, network, wrappers, weightsSeed: seed, actorSeed: seed })
}

test('PPO balances the pole of CartPole-v1 within 30,000 steps', async () => {
  const settings = presetSettings('CartPole-v1', 5)
  const learner = await createLearner(settings)
  const engine = await createEngine('wasm', { deterministic: true })
  const evaluator = new Evaluator(wrapVector(makeVectorEnv('CartPole-v1', 20), []), settings.network, engine)
  let best = 0
  while (best < 500 && learner.steps < 30_000) {
    for (let i = 0; i < 64; i++) learner.update()
    const replica = { parameters: parametersOf(learner), normalisers: [] }
    best = evaluator.evaluate(replica, { episodes: 20, deterministic: true, seed: 1_000 }).mean
  }
  assert.equal(best, 500)
  learner.dispose()
  evaluator.dispose()
})
