/** Critics with batch normalisation beside PyTorch's (vectors of scripts/vectors/batch_norm.py), and an actor that waits for them. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { Arena } from '../../src/engines/engine.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { optimiserStep } from '../../src/engines/optimisers.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { assertClose } from '../learn/helpers.ts'
import { someValues } from '../support/networks.ts'

const vectors: Record<string, number[]> = JSON.parse(readFileSync(new URL('../vectors/batch_norm.json', import.meta.url), 'utf8'))
const of = (name: string) => Float32Array.from(vectors[name]!)
const near = (actual: Float32Array, name: string) => assertClose(actual, vectors[name]!, 1e-5, 1e-5)

const actor = { input: [3], torso: [], heads: [{ name: 'mean', layers: [], size: 2, gain: 1 }], vectors: [] } satisfies NetworkSpec
const ACTING = layout(actor).parameterCount
const ADAM = { kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 0.01 } as const
const layers = [
  { kind: 'dense', units: 9, activation: 'relu', batchNorm: true },
  { kind: 'dense', units: 11, activation: 'tanh', batchNorm: true },
] as const
const parts = [
  { name: 'observation', shape: [3], layers: [] },
  { name: 'action', shape: [2], layers: [] },
]

function built(maxBatch: number, deterministic = true) {
  const critics = { input: [5], parts, torso: [], heads: [{ name: 'q', layers, size: 1, gain: 1 }], vectors: [] }
  const network = createWasmEngine({ deterministic }).build({ ...actor, critics }, maxBatch)
  const [parameters, gradient] = [network.allocate(), network.allocate()]
  network.write(parameters, Float32Array.of(...new Float32Array(ACTING), ...of('parameters')))
  const read = (arena: Arena) => {
    const all = new Float32Array(network.parameterCount)
    network.read(arena, all)
    return all
  }
  /** The observations of rows of input, whose actions it gives to the critics. */
  const split = (inputs: Float32Array) => {
    network.critics!.actions.set(inputs.filter((_, i) => i % 5 >= 3))
    return inputs.filter((_, i) => i % 5 < 3)
  }
  return { network, critics: network.critics!, parameters, gradient, read, split }
}

for (const deterministic of [true, false]) {
  test(`outputs, gradients, held statistics and a step onto the sphere, with ${deterministic ? 'deterministic' : 'the fastest'} kernels`, () => {
    const { network, critics, parameters, gradient, read, split } = built(16, deterministic)
    critics.forward(parameters, split(of('inputs')), 14)
    near(critics.output('q'), 'q')
    critics.outputGradient('q').set(of('byQ'))
    critics.backward(parameters, split(of('inputs')), 14, gradient)
    near(read(gradient).subarray(ACTING), 'gradient')

    critics.forwardHeld(parameters, split(of('heldInputs')), 7)
    near(critics.output('q'), 'heldQ')
    critics.outputGradient('q').set(of('byHeldQ'))
    near(critics.actionGradient(parameters, 7), 'byActions')

    network.step(network.createOptimiser(ADAM), parameters, gradient, 0.01, null)
    near(read(parameters).subarray(ACTING), 'stepped')
  })
}

test('statistics are of the whole batch, also of one that would else be cut into chunks and parts', () => {
  const copies = 80
  const repeated = (values: Float32Array) => Float32Array.from({ length: copies * values.length }, (_, i) => values[i % values.length]!)
  const { critics, parameters, gradient, read, split } = built(14 * copies)
  critics.forward(parameters, split(repeated(of('inputs'))), 14 * copies)
  assertClose(critics.output('q').subarray(-14), vectors.q!, 1e-4, 1e-4)
  critics.outputGradient('q').set(repeated(of('byQ')).map((value) => value / copies))
  critics.backward(parameters, split(repeated(of('inputs'))), 14 * copies, gradient)
  assertClose(read(gradient).subarray(ACTING), vectors.gradient!, 1e-4, 1e-4)
})

test('a delayed actor takes the steps of an Adam of its own, and ignores the gradients between them', () => {
  const { network, parameters, gradient, read } = built(4)
  const optimiser = network.createOptimiser(ADAM)
  const expected = new Float32Array(ACTING)
  const moments = [new Float32Array(ACTING), new Float32Array(ACTING)]
  for (let step = 0; step < 7; step++) {
    const values = someValues(network.parameterCount, -1, 1, step)
    if (step % 3 === 0) optimiserStep(ADAM, moments, step / 3 + 1, expected, values.slice(0, ACTING), 0.01)
    else values.fill(Number.NaN, 0, ACTING)
    const before = read(parameters).at(-1)
    network.write(gradient, values)
    network.step(optimiser, parameters, gradient, 0.01, null, 3)
    assertClose(read(parameters).subarray(0, ACTING), expected)
    assert.notEqual(read(parameters).at(-1), before, 'the critic takes every step')
  }
})
