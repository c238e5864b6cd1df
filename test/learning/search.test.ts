/** A search repairs a bad learning rate. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { presetNetwork } from '../../src/learn/presets.ts'
import { LAYERS, learner, NORMALISED, train } from '../learn/search-population-fixtures.ts'

test('a lone peer with a learning rate 30 times too small solves CartPole, which it does not without the search', async () => {
  const steps = 200_000
  const small = { environments: 8, rolloutLength: 32, batchSize: 128, lambda: 0.9, learningRate: 0.01 / 30, finalLearningRate: 0.001 / 30 }
  const network = presetNetwork('ppo', { torso: [], head: LAYERS }, 'CartPole-v1', {}, [])
  const more = { network, wrappers: NORMALISED.slice(1), threshold: 475 }
  assert.notEqual(train(await learner('ppo', steps, small, undefined, more), steps).solved, null)
  assert.equal(train(await learner('ppo', steps, small, null, more), steps).solved, null)
})
