/** A memory on the kernels beside PyTorch's gated recurrent unit (scripts/vectors/gru.py). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { assertClose } from '../learn/helpers.ts'
import vectors from '../vectors/gru.json' with { type: 'json' }

const engine = createWasmEngine({ deterministic: true })

describe("a gated recurrent unit agrees with PyTorch's", () => {
  const { steps, sequences, inputs, units, observations, before, begins } = vectors
  const rows = steps * sequences
  // A head that shows the states as they are.
  const spec: NetworkSpec = {
    input: [inputs],
    torso: [],
    memory: units,
    heads: [{ name: 'states', layers: [], size: units, gain: 1 }],
    vectors: [],
  }
  const network = engine.build(spec, rows)
  const parameters = network.allocate()
  const weights: Readonly<Record<string, readonly number[]>> = {
    ...vectors.parameters,
    'states/kernel': Array.from({ length: units * units }, (_, i) => (i % (units + 1) === 0 ? 1 : 0)),
    'states/bias': new Array(units).fill(0),
  }
  network.write(parameters, Float32Array.from(network.slices.flatMap(({ name }) => weights[name]!)))
  const seen = Float32Array.from(observations)
  const after = new Float32Array(sequences * units)
  network.forward(parameters, seen, rows, { states: Float32Array.from(before), begins: Uint8Array.from(begins), after })

  test('in its outputs', () => {
    assertClose(network.output('states'), vectors.outputs, 1e-5, 1e-5)
    assertClose(after, vectors.outputs.slice(-sequences * units), 1e-5, 1e-5)
  })

  test('and refuses rows that are no whole steps', () => {
    const states = new Float32Array((rows + 1) * units)
    assert.throws(() => network.forward(parameters, seen, rows, { states }), { message: /rows are no whole steps of/ })
  })

  test('in its gradients', () => {
    network.outputGradient('states').set(vectors.byOutput)
    const gradient = network.allocate()
    network.backward(parameters, seen, rows, gradient)
    const found = new Float32Array(network.parameterCount)
    network.read(gradient, found)
    for (const { name, offset, length } of network.slices) {
      const expected = (vectors.gradients as Readonly<Record<string, readonly number[]>>)[name]
      if (expected !== undefined) assertClose(found.subarray(offset, offset + length), expected, 1e-5, 1e-5)
    }
  })
})
