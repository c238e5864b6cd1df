/** What a PPO learner does for the common step of a round. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { toySettings, update } from './toy.ts'

function ppo() {
  const hyperparameters = { environments: 4, rolloutLength: 32, batchSize: 32, epochs: 2 }
  return createLearner(toySettings('Toy/Target', {}, { algorithm: { id: 'ppo', hyperparameters, horizonSteps: 1_280 } }))
}

test('rollouts shrink without their minibatches, and are restored so', async () => {
  const [learner, other] = [await ppo(), await ppo()]
  learner.setShrink(4, 1)
  update(learner, 1)
  other.restoreState(learner.saveState({ replay: false }))
  update(other, 1)
  // 32 steps a rollout, in one minibatch, twice.
  assert.deepEqual([other.steps, other.updates], [2 * 32, 2 * 2])
})
