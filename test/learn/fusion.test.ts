/** The networks and defaults for a camera beside other sensors. test/learning/fusion.test.ts checks what they learn. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import type { Task } from '../../src/learn/task.ts'
import { type Sensor, sensorCart } from '../support/sensor-cart.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { parametersOf, toySettings } from './toy.ts'

const ID = 'Toy/SensorCart'
registerEnv(ID, ({ sensors }) => sensorCart(String(sensors).split(' ') as Sensor[]))

function plan(sensors: string, more: Partial<Task> = {}) {
  return planOverPreset({ algorithm: 'sac', environment: ID, environmentOptions: { sensors }, hyperparameters: {}, frameStack: 1, ...more })
}

test("a camera's 128 features start with the variance of the readings beside it, and at full size without readings", () => {
  const firstGain = (sensors: string, more: Partial<Task> = {}) => {
    const { network } = plan(sensors, { algorithm: 'ppo', ...more })
    const { offset } = layout(network).slices.find(({ name }) => name.endsWith('norm1/gain'))!
    return initialParameters(network, 1)[offset]
  }
  assert.deepEqual([firstGain('camera uselessReadings'), firstGain('camera'), firstGain('camera scene')], [0.25, 1, 1])
  assert.equal(firstGain('camera readings uselessReadings', { criticOnly: ['readings'] }), 0.25)
})

test('SAC with a camera gets small batches and shifts, unless the user chose otherwise, and other tasks get neither', () => {
  const chosen = (sensors: string, more?: Partial<Task>) => {
    const { batchSize, imageShift = 0 } = plan(sensors, more).hyperparameters
    return [batchSize, imageShift]
  }
  assert.deepEqual(chosen('camera readings'), [32, 0.05])
  assert.deepEqual(chosen('camera', { hyperparameters: { batchSize: 128, imageShift: 0 } }), [128, 0])
  assert.deepEqual(chosen('camera', { isCloned: true }), [32, 0])
  assert.deepEqual(chosen('readings'), [128, 0])
  assert.throws(() => chosen('readings', { hyperparameters: { imageShift: 0.1 } }), {
    code: 'usage',
    message: /imageShift.* is for camera/,
  })
})

for (const criticWarmupSteps of [0, 1_000])
  test(`SAC's encoder ${criticWarmupSteps > 0 ? 'stays fixed while only the critics learn' : 'learns'}`, async () => {
    const { network, wrappers, hyperparameters: planned } = plan('camera readings')
    const hyperparameters = { ...planned, criticWarmupSteps, learningStarts: 20, batchSize: 4, replayCapacity: 100 }
    const environment = { id: ID, options: { sensors: 'camera readings' } }
    const algorithm = { id: 'sac', hyperparameters, horizonSteps: 1_000 }
    const learner = await createLearner(toySettings(ID, {}, { environment, network, wrappers, algorithm }))
    const before = parametersOf(learner)
    while (learner.updates < 3) learner.update()
    const after = parametersOf(learner)
    const changed = layout(network).slices.filter(({ offset }) => before[offset] !== after[offset])
    assert.ok(changed.some(({ name }) => name.startsWith('critics/q1')))
    assert.equal(
      changed.some(({ name }) => name.startsWith('part/camera/conv1')),
      criticWarmupSteps === 0,
    )
    learner.dispose()
  })
