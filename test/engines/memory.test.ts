/** Networks with a memory on the kernels: back through layers and time. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { LayerSpec, NetworkSpec } from '../../src/ports/model.ts'
import { assertClose } from '../learn/helpers.ts'
import { someParameters, someValues } from '../support/networks.ts'

const engine = createWasmEngine({ deterministic: true })

describe('a network with a memory', () => {
  const dense = (units: number, activation: 'tanh' | 'silu'): LayerSpec => ({ kind: 'dense', units, activation })
  const spec: NetworkSpec = {
    ...{ input: [3], torso: [dense(7, 'tanh')], memory: 5 },
    heads: [
      { name: 'mean', layers: [], size: 2, gain: 1 },
      { name: 'value', layers: [dense(6, 'silu')], size: 1, gain: 1 },
    ],
    vectors: [{ name: 'logStd', size: 2, initial: 0 }],
  }
  const [steps, sequences] = [6, 3]
  const rows = steps * sequences
  const network = engine.build(spec, rows)
  const canonical = someParameters(spec, 1)
  const parameters = network.allocate()
  const observations = someValues(rows * 3, -1, 1, 2)
  const states = someValues(sequences * 5, -1, 1, 3)
  const begins = new Uint8Array(rows)
  begins[2 * sequences + 1] = 1
  const by = new Map(
    network.outputs.map(({ name, kind, size }, i) => [name, someValues(size * (kind === 'head' ? rows : 1), -1, 1, 4 + i)]),
  )
  const loss = (at: Float32Array): number => {
    network.write(parameters, at)
    network.forward(parameters, observations, rows, { states, begins })
    return [...by].reduce((sum, [name, weights]) => weights.reduce((total, weight, i) => total + weight * network.output(name)[i]!, sum), 0)
  }

  test('is differentiated through all its layers, as finite differences are', () => {
    loss(canonical)
    for (const [name, weights] of by) network.outputGradient(name).set(weights)
    const gradient = network.allocate()
    network.backward(parameters, observations, rows, gradient)
    const found = new Float32Array(network.parameterCount)
    network.read(gradient, found)
    for (let i = 0; i < found.length; i++) {
      const moved = (by: number) => loss(canonical.map((value, k) => (k === i ? value + by : value)))
      const slope = (moved(0.01) - moved(-0.01)) / 0.02
      assert.ok(Math.abs(slope - found[i]!) < 2e-3 * Math.max(1, Math.abs(slope)), `parameter ${i}: ${found[i]} and not ${slope}`)
    }
  })

  test('gives step by step what it gives for whole sequences', () => {
    loss(canonical)
    const whole = network.output('value').slice()
    const memory = { states: states.slice(), after: new Float32Array(states.length) }
    for (let t = 0; t < steps; t++) {
      for (let s = 0; s < sequences; s++) if (begins[t * sequences + s] === 1) memory.states.fill(0, s * 5, (s + 1) * 5)
      network.forward(parameters, observations.subarray(t * sequences * 3, (t + 1) * sequences * 3), sequences, memory)
      assertClose(network.output('value'), whole.subarray(t * sequences, (t + 1) * sequences), 1e-6, 1e-6)
      memory.states.set(memory.after)
    }
  })

  test('does not run without being told what it remembers', () => {
    assert.throws(() => network.forward(parameters, observations, rows), { code: 'shape' })
  })
})
