/** A policy with a memory outside Grapevine: step by step it remembers what the engine that trained it would. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as tf from '@tensorflow/tfjs'
import * as ort from 'onnxruntime-web'
import { createEngine } from '../../../src/engines/create.ts'
import { ForwardPass } from '../../../src/learn/networks/forward.ts'
import { encodeLayersModel } from '../../../src/policies/exports/layers-model.ts'
import { encodeOnnx } from '../../../src/policies/exports/onnx.ts'
import type { NetworkSpec } from '../../../src/ports/model.ts'
import { assertClose } from '../../learn/helpers.ts'
import { facts, head } from '../../support/exported.ts'
import { someParameters, someValues } from '../../support/networks.ts'

const STEPS = 5
const UNITS = 6
const SPEC: NetworkSpec = {
  input: [4],
  torso: [{ kind: 'dense', units: 9, activation: 'tanh' }],
  memory: UNITS,
  heads: [head('logits', 2), head('value', 1, { kind: 'dense', units: 5, activation: 'relu' })],
  vectors: [],
}

test('plain TypeScript and ONNX Runtime agree with the engine over an episode', async () => {
  const network = (await createEngine('wasm', { deterministic: true })).build(SPEC, 1)
  const parameters = someParameters(SPEC, 3)
  const arena = network.allocate()
  network.write(arena, parameters)
  const states = new Float32Array(UNITS)
  const forward = new ForwardPass({ network: SPEC }, parameters)
  const session = await ort.InferenceSession.create(encodeOnnx({ facts: facts(SPEC), parameters }))
  let memory = new ort.Tensor('float32', new Float32Array(UNITS), [1, UNITS])
  for (let step = 0; step < STEPS; step++) {
    const observation = someValues(4, -2, 2, step)
    network.forward(arena, observation, 1, { states, after: states })
    forward.run(observation)
    const results = await session.run({ observation: new ort.Tensor('float32', observation, [1, 4]), memory })
    for (const name of ['logits', 'value']) {
      assertClose(forward.output(name)!, network.output(name), 1e-5, 1e-5)
      assertClose(results[name]!.data as Float32Array, network.output(name), 1e-5, 1e-5)
    }
    memory = results.next_memory as typeof memory
    assertClose(memory.data, states, 1e-5, 1e-5)
  }
  await session.release()
})

test('TensorFlow.js is refused in a sentence', async () => {
  await assert.rejects(encodeLayersModel({ facts: facts(SPEC), parameters: someParameters(SPEC, 3) }, tf), {
    code: 'bad_network',
    message: 'A recurrent network (GRU) cannot be exported for TensorFlow.js; use --format onnx or safetensors.',
  })
})
