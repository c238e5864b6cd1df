/** Native TensorFlow keeps weights, gradients and moments in tensors; the default engine says what they must be. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as tf from '@tensorflow/tfjs'
import { createEngine } from '../../src/engines/create.ts'
import { type Arena, copyArena, type OptimiserSpec } from '../../src/engines/engine.ts'
import { PolicyRate } from '../../src/learn/algorithms/ppo/policy-rate.ts'
import type { BackendName } from '../../src/ports/learner-settings.ts'
import { assertClose } from '../learn/helpers.ts'
import { networks, someParameters, someValues } from '../support/networks.ts'
import { WITH_TENSORFLOW } from '../support/tensorflow.ts'

const SPEC = networks['MLP 4-64-64']!
const BATCH = 5
/** Epsilons are large, so that one in the wrong place shows. */
const ADAM: OptimiserSpec = { kind: 'adam', beta1: 0.9, beta2: 0.99, epsilon: 1e-2 }
const RMSPROP: OptimiserSpec = { kind: 'rmsprop', decay: 0.9, epsilon: 1e-3, epsilonInside: true }

/** Without a backend: on the default engine. */
async function trainer(spec: OptimiserSpec, backend?: BackendName) {
  const network = (await createEngine(backend ? 'tfjs' : 'wasm', { deterministic: !backend, backend })).build(SPEC, BATCH)
  const [parameters, gradient, target] = [network.allocate(), network.allocate(), network.allocate()]
  network.write(parameters, someParameters(SPEC, 1))
  const optimiser = network.createOptimiser(spec)
  new PolicyRate(network, 2).scale(0.25, 1)
  const observations = someValues(4 * BATCH, -1, 1, 2)
  const step = () => Number.isFinite(network.step(optimiser, parameters, gradient, 0.01, 0.5))
  const update = (slope = 1) => {
    network.forward(parameters, observations, BATCH)
    for (const { name } of network.outputs) network.outputGradient(name).fill(slope)
    network.backward(parameters, observations, BATCH, gradient)
    return step()
  }
  const read = (arena: Arena) => {
    const values = new Float32Array(network.parameterCount)
    network.read(arena, values)
    return values
  }
  return {
    network,
    parameters,
    gradient,
    target,
    optimiser,
    step,
    update,
    state: () => [parameters, target, ...optimiser.moments].map(read),
  }
}

for (const spec of [ADAM, RMSPROP])
  test(`${spec.kind}: no read, write or copy between updates meets stale values, and no tensor is left`, WITH_TENSORFLOW, async () => {
    const both = [await trainer(spec, 'tensorflow'), await trainer(spec)] as const
    const atRest = tf.memory().numTensors
    const changes: ((side: (typeof both)[0]) => unknown)[] = [
      ({ target, parameters }) => copyArena(target, parameters),
      ({ network, parameters }) => network.add(parameters, someValues(network.parameterCount, -0.1, 0.1, 3)),
      ({ optimiser }) => optimiser.moments[0]!.data.fill(0),
      ({ network, target, parameters }) => network.follow(target, parameters, 0.5),
      ({ network, parameters }) => network.write(parameters, someParameters(SPEC, 4)),
      ({ update }) => assert.equal(update(Number.NaN), false),
    ]
    for (const change of changes) {
      for (const side of both) {
        side.update()
        change(side)
        side.update(-0.001)
      }
      const expected = both[1].state()
      for (const [i, values] of both[0].state().entries()) assertClose(values, expected[i]!, 1e-5, 1e-5)
    }
    both[0].network.dispose()
    assert.equal(tf.memory().numTensors, atRest)
  })

test('an update copies nothing larger than its observations into or out of tensors', WITH_TENSORFLOW, async (context) => {
  const { update, target, parameters } = await trainer(ADAM, 'tensorflow')
  update()
  const [written, read] = [context.mock.method(tf.backend(), 'write'), context.mock.method(tf.backend(), 'readSync')]
  update()
  copyArena(target, parameters)
  const copied = [...written.mock.calls.map((call) => call.arguments[0]), ...read.mock.calls.map((call) => call.result!)]
  assert.equal(Math.max(...copied.map(({ length }) => length)), 4 * BATCH)
})

test('an averaged gradient gives the same bits on two backends', WITH_TENSORFLOW, async () => {
  const [native, wasm] = [await trainer(ADAM, 'tensorflow'), await trainer(ADAM, 'wasm')]
  for (const { network, gradient, step } of [native, wasm]) {
    network.write(gradient, someValues(network.parameterCount, -1, 1, 5))
    assert.ok(step())
  }
  assert.deepEqual(native.state(), wasm.state())
})
