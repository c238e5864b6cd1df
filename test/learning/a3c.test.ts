/** A3C's preset learns. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { toySettings } from '../learn/toy.ts'

test('the preset solves CartPole-v1 within 150,000 steps', async () => {
  const { hyperparameters, network, horizonSteps } = preset('a3c', 'CartPole-v1')
  const algorithm = { id: 'a3c', hyperparameters, horizonSteps }
  const changes = { algorithm, network: presetNetwork('a3c', network, 'CartPole-v1', {}), threshold: 475 }
  const learner = await createLearner(toySettings('CartPole-v1', {}, changes))
  while (learner.solved === null && learner.steps < 150_000) learner.update()
  assert.ok(learner.solved !== null)
  learner.dispose()
})
