/** IMPALA's preset learns. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { toySettings } from '../learn/toy.ts'

test('the preset solves CartPole-v1 within 150,000 steps', async () => {
  const { hyperparameters, network, horizonSteps } = preset('impala', 'CartPole-v1')
  const learner = await createLearner(
    toySettings(
      'CartPole-v1',
      {},
      {
        algorithm: { id: 'impala', hyperparameters, horizonSteps },
        network: presetNetwork('impala', network, 'CartPole-v1', {}),
        threshold: 475,
      },
    ),
  )
  while (learner.solved === null && learner.steps < 150_000) learner.update()
  assert.ok(learner.solved !== null)
  learner.dispose()
})
