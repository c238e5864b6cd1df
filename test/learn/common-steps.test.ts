/** What a PPO learner does for the common step of a round. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { swarmSchedule } from '../../src/learn/maths/schedules.ts'
import { parametersOf, toySettings, update } from './toy.ts'

function ppo() {
  const hyperparameters = { environments: 4, rolloutLength: 32, batchSize: 32, epochs: 2, learningRate: 0.01, finalLearningRate: 1e-6 }
  return createLearner(toySettings('Toy/Target', {}, { algorithm: { id: 'ppo', hyperparameters, horizonSteps: 1_280 } }))
}

test('reports how far its own updates and the step in their place moved the policy, a round later', async () => {
  const learner = await ppo()
  const start = parametersOf(learner)
  update(learner, 1)
  assert.equal(learner.policyMoves(), null)
  const bias = learner.description.slices.find(({ name }) => name === 'mean/bias')!
  start[bias.offset]! += 0.2
  learner.takeStart({ parameters: start, normalisers: [], scheduleSteps: 128 })
  update(learner, 1)
  const shifted = learner.policyMoves()!
  // Between Gaussians of deviation 1 it is 0.2^2 / 2 = 0.02; the standard error of 128 samples is an eighth of that.
  assert.ok(Math.abs(shifted.common - 0.02) < 0.0075, `${shifted.common}`)
  update(learner, 1)
  const kept = learner.policyMoves()!
  assert.ok(kept.own > 0)
  assert.equal(kept.common, kept.own)
  update(learner, 2)
  assert.equal(learner.policyMoves(), null)
})

test('measuring changes nothing of what is learned', async () => {
  const [asked, other] = [await ppo(), await ppo()]
  for (let i = 0; i < 3; i++) {
    for (const learner of [asked, other]) update(learner, 1)
    asked.policyMoves()
  }
  assert.deepEqual(parametersOf(asked), parametersOf(other))
})

test('rollouts shrink without their minibatches, and are restored so', async () => {
  const [learner, other] = [await ppo(), await ppo()]
  learner.setShrink(4, 1)
  update(learner, 1)
  other.restoreState(learner.saveState({ replay: false }))
  update(other, 1)
  // 32 steps a rollout, in one minibatch, twice.
  assert.deepEqual([other.steps, other.updates], [2 * 32, 2 * 2])
})

test("a swarm's learning rate starts higher, ends where one peer's does, and keeps a tenth of one peer's", async () => {
  assert.deepEqual(
    [0, 50, 100].map((step) => swarmSchedule(8, 2, 100, step, step / 8, 2)),
    [16, 9, 2],
  )
  const learner = await ppo()
  const rate = () => {
    update(learner, 1)
    return learner.progress(false, null).statistics['train/learning_rate']
  }
  learner.takeStart({ parameters: parametersOf(learner), normalisers: [], scheduleSteps: 1_280 })
  learner.setRateFactor(2, true)
  assert.equal(rate(), 0.001)
  learner.setRateFactor(2)
  assert.equal(rate(), 2e-6)
})
