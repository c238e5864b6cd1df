/** Of SAC the actor alone leaves Grapevine, and squashes its actions wherever it runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as tf from '@tensorflow/tfjs'
import { layout } from '../../../src/engines/layout/layout.ts'
import { encodeLayersModel } from '../../../src/policies/exports/layers-model.ts'
import { encodeOnnx } from '../../../src/policies/exports/onnx.ts'
import { policyFacts } from '../../../src/policies/policy-facts.ts'
import { loadPolicy } from '../../../src/policy.ts'
import { sealTensors } from '../../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../../src/store/policy-file.ts'
import { assertClose } from '../../learn/helpers.ts'
import { reference } from '../../support/exported.ts'
import { someParameters } from '../../support/networks.ts'
import { runOnnx } from '../../support/onnx.ts'
import { planOverPreset } from '../../support/task-plan.ts'

const { network: planned, wrappers } = planOverPreset({
  ...{ algorithm: 'sac', environment: 'Pendulum-v1', environmentOptions: {}, hyperparameters: {} },
  layers: [16],
})
// Actions that tanh changes.
const network = { ...planned, heads: planned.heads.map((head) => ({ ...head, gain: 3 })) }
const facts = policyFacts({
  ...{ environment: { id: 'Pendulum-v1', options: {} }, wrappers, algorithm: 'sac', network, normalisers: [] },
  ...{ run: 'ab'.repeat(32), version: 1, steps: 1, returnMean: null },
})

test('exported policies hold the actor alone, and every format squashes its actions', async () => {
  assert.equal(facts.network.critics, undefined)
  const { parameterCount, slices } = layout(facts.network)
  // What acts comes first in a replica.
  const parameters = someParameters(network, 3).slice(0, parameterCount)
  const { observations, outputs } = await reference(facts.network)
  assert.deepEqual(someParameters(facts.network, 3), parameters)
  const expected = outputs.mean!.map(Math.tanh)
  assert.ok(
    outputs.mean!.some((mean, i) => Math.abs(mean - expected[i]!) > 1e-3),
    'tanh changes something here',
  )

  const { action, unit_action } = await runOnnx(encodeOnnx({ facts, parameters }), facts.network, observations)
  const torques = expected.map((unit) => 2 * unit)
  assertClose(action!.data as Float32Array, torques, 1e-5, 1e-5)
  assertClose(unit_action!.data as Float32Array, expected, 1e-5, 1e-5)

  await tf.setBackend('cpu')
  const files = await encodeLayersModel({ facts, parameters }, tf)
  const { modelTopology, weightsManifest } = JSON.parse(new TextDecoder().decode(files['model.json']))
  const loaded = await tf.loadLayersModel(
    tf.io.fromMemory({ modelTopology, weightSpecs: weightsManifest[0].weights, weightData: files['weights.bin'].slice().buffer }),
  )
  assert.deepEqual(loaded.outputNames, ['mean', 'logStd', 'action'])
  const predicted = loaded.predict(tf.tensor(observations, [expected.length, 3])) as tf.Tensor[]
  assertClose(predicted[2]!.dataSync() as Float32Array, expected, 1e-5, 1e-5)
  loaded.dispose()

  const policy = await loadPolicy(sealTensors(policyTensors({ facts, parameters }, slices)))
  for (const [row, squashed] of expected.entries()) {
    const observation = observations.subarray(3 * row, 3 * row + 3)
    // Torques go from -2 to 2.
    assertClose(policy.act(observation, { deterministic: true }) as Float32Array, [2 * squashed], 1e-5, 1e-5)
    const samples = Array.from({ length: 50 }, (_, seed) => (policy.act(observation, { seed }) as Float32Array)[0]!)
    assert.ok(new Set(samples).size > 40 && samples.every((torque) => Math.abs(torque) <= 2))
  }
})
