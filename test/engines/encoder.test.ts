/** An encoder that actor and critics share computes what the reference computes for each of them with a copy of its own. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { actingPart, layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { ObservationPart } from '../../src/envs/contract/types.ts'
import { softActorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { criticsOf } from '../../src/policies/saved-critics.ts'
import type { LayerSpec } from '../../src/ports/model.ts'
import { product } from '../../src/util/shapes.ts'
import { assertClose } from '../learn/helpers.ts'
import { someValues } from '../support/networks.ts'
import { referencePass } from '../support/reference-network.ts'

const dense = (units: number): LayerSpec => ({ kind: 'dense', units, activation: 'tanh' })
const CONV: LayerSpec = { kind: 'conv', filters: 3, kernel: 3, stride: 2, activation: 'tanh' }
const camera = (name: string): ObservationPart => ({ name, kind: 'picture', shape: [5, 5, 2] })
const JOINTS: ObservationPart = { name: 'joints', kind: 'vector', shape: [3] }

function networkOf(parts: readonly ObservationPart[], pictures: readonly LayerSpec[]) {
  const size = parts.reduce((sum, { shape }) => sum + product(shape), 0)
  const space = { ...boxSpace(parts.length === 1 ? parts[0]!.shape : [size], -1, 1), parts }
  return softActorCriticNetwork({ torso: [dense(9)], head: [], pictures }, space, boxSpace([1], -1, 1))
}

const NETWORKS = {
  'a single camera': networkOf([camera('front')], [CONV, dense(11), { kind: 'layerNorm' }]),
  'two cameras around readings': networkOf([camera('front'), JOINTS, camera('back')], [CONV, dense(11), { kind: 'layerNorm' }]),
  'a camera with only convolutions': networkOf([JOINTS, camera('front')], [CONV]),
}

/** More than one chunk of rows. */
const ROWS = 130

for (const [title, spec] of Object.entries(NETWORKS))
  test(`${title}: the actor's passes, and the critics' gradient at the encoder`, () => {
    const network = createWasmEngine({ deterministic: true }).build(spec, ROWS)
    const [critics, encoder, acting] = [network.critics!, network.encoder!, layout(actingPart(spec))]
    assert.ok(!network.slices.some(({ name }) => /^critics.*conv/.test(name)))
    const values = someValues(network.parameterCount, -0.5, 0.5, 1)
    const [parameters, gradient, read] = [network.allocate(), network.allocate(), new Float32Array(values.length)]
    network.write(parameters, values)
    const observations = someValues(ROWS * acting.inputSize, -1, 1, 2)
    const d = (names: readonly string[]) => new Map(names.map((name, i) => [name, someValues(ROWS, -0.1, 0.1, 3 + i)]))

    const ofActor = referencePass(actingPart(spec), values.slice(0, acting.parameterCount), observations, ROWS)
    network.forward(parameters, observations, ROWS)
    assertClose(network.output('mean'), ofActor.outputs.get('mean')!, 1e-4, 1e-4)
    for (const [name, slope] of d(['mean', 'logStd'])) network.outputGradient(name).set(slope)
    network.backward(parameters, observations, ROWS, gradient)
    network.read(gradient, read)
    assertClose(read.subarray(0, acting.parameterCount), ofActor.backward(d(['mean', 'logStd'])), 1e-4, 1e-4)

    const saved = criticsOf(spec, values, null).critics!
    const actions = someValues(ROWS, -1, 1, 9)
    const rowOf = (row: number) => [...observations.subarray(row * acting.inputSize, (row + 1) * acting.inputSize), actions[row]!]
    const ofCritics = referencePass(saved.network, saved.parameters, Float32Array.from([...actions.keys()].flatMap(rowOf)), ROWS)
    critics.features.set(encoder.forward(parameters, observations, ROWS))
    critics.actions.set(actions)
    critics.forward(parameters, observations, ROWS)
    assertClose(critics.output('q2'), ofCritics.outputs.get('q2')!, 1e-4, 1e-4)
    for (const [name, slope] of d(['q1', 'q2'])) critics.outputGradient(name).set(slope)
    critics.backward(parameters, observations, ROWS, gradient)
    encoder.backward(parameters, observations, ROWS, critics.featureGradient, gradient)
    network.read(gradient, read)
    assertClose(criticsOf(spec, read, null).critics!.parameters, ofCritics.backward(d(['q1', 'q2'])), 1e-4, 1e-4)
    network.dispose()
  })

test('the encoder is updated with the critics, also in a step that leaves out the actor', () => {
  const network = createWasmEngine({ deterministic: true }).build(NETWORKS['a single camera'], 1)
  const [parameters, gradient, read] = [network.allocate(), network.allocate(), new Float32Array(network.parameterCount)]
  network.write(gradient, read.fill(1))
  network.step({ ...network.createOptimiser({ kind: 'sgd', momentum: 0 }), count: 1 }, parameters, gradient, 1, null, 2)
  network.read(parameters, read)
  const unchanged = network.slices.filter(({ offset }) => read[offset] === 0).map(({ name }) => name.split('/')[0])
  assert.deepEqual([...new Set(unchanged)], ['dense2', 'mean', 'logStd'])
  network.dispose()
})
