/** SAC's default for environments that are not built in: scaled rewards, batch normalisation, a delayed actor. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { preset } from '../../src/learn/presets.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { advance, settings } from './sac-modern-fixtures.ts'
import { parametersOf } from './toy.ts'

test('the replay buffer keeps raw rewards, and a restored learner equals one that never stopped', async () => {
  const [whole, second] = [await createLearner(settings('Pendulum-v1')), await createLearner(settings('Pendulum-v1'))]
  // Between two updates of the actor.
  const state = structuredClone(advance(whole, 152).saveState({ replay: true }))
  assert.ok(Math.min(...state['algorithm/replay/rewards']!) < -8, 'a pendulum that hangs costs about 10 a step')
  second.restoreState(state)
  assert.deepEqual(advance(second, 200).saveState({ replay: true }), advance(whole, 200).saveState({ replay: true }))
  for (const learner of [whole, second]) learner.dispose()
})

test("a joiner takes over the rewards' scale with the replica", async () => {
  const [source, joiner] = [advance(await createLearner(settings('Pendulum-v1')), 150), await createLearner(settings('Pendulum-v1'))]
  const normalisers = source.normalisers().all
  assert.deepEqual(
    normalisers.map(({ count }) => count),
    [150, 150, 0, 151],
    'of steps, returns, terminated episodes and observations',
  )
  joiner.adopt({ parameters: parametersOf(source), target: null, version: 1, steps: 150, normalisers })
  assert.deepEqual(joiner.normalisers().all.slice(0, 2), normalisers.slice(0, 2))
  for (const learner of [source, joiner]) learner.dispose()
})

test('an environment without a tuned preset gets the modern settings', () => {
  const [classic, modern] = ['classic', 'modern'].map((name) => preset('sac', 'Pendulum-v1', name))
  assert.notEqual(classic, modern)
  assert.equal(preset('sac', 'MountainCarContinuous-v0'), modern)
  assert.equal(preset('sac', 'gym:Hopper-v5'), modern)
  const { wrappers } = planOverPreset({
    algorithm: 'sac',
    environment: 'Pendulum-v1',
    environmentOptions: {},
    hyperparameters: {},
    preset: 'modern',
  })
  assert.deepEqual(
    wrappers.map(({ id }) => id),
    ['screenOutliers', 'normaliseValues', 'rescaleAction', 'normaliseObservations'],
  )
})
