/** Critics of actions on the kernels: the passes of a network on its own, in the arenas of another, and the way back to the actions. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { CriticSpec, LayerSpec, NetworkSpec } from '../../src/ports/model.ts'
import { someValues } from '../support/networks.ts'
import { referencePass } from '../support/reference-network.ts'

const relu = (units: number): LayerSpec => ({ kind: 'dense', units, activation: 'relu' })

const actor = {
  input: [5],
  torso: [relu(20)],
  heads: [
    { name: 'mean', layers: [], size: 3, gain: 0.01 },
    { name: 'logStd', layers: [], size: 3, gain: 0.01 },
  ],
  vectors: [],
} as const satisfies NetworkSpec

const heads = (layers: readonly LayerSpec[]) => ['q1', 'q2'].map((name) => ({ name, layers, size: 1, gain: 1 }))
const action = { name: 'action', shape: [3], layers: [] }
const ofVectors = [{ name: 'observation', shape: [5], layers: [] }, action]
const vectors = [{ name: 'logTemperature', size: 1, initial: 0 }]
const critics: Readonly<Record<string, CriticSpec>> = {
  'of vectors': {
    input: [8],
    parts: ofVectors,
    torso: [],
    heads: heads([relu(24), relu(17)]),
    vectors,
  },
  'with layer norms': {
    ...{ input: [8], parts: ofVectors, torso: [], vectors },
    heads: heads([{ kind: 'dense', units: 24, activation: 'tanh' }, { kind: 'layerNorm' }]),
  },
  'with SiLU before their layer norms': {
    ...{ input: [8], parts: ofVectors, torso: [], vectors },
    heads: heads([{ kind: 'dense', units: 22, activation: 'silu' }, { kind: 'layerNorm' }]),
  },
  'that share a layer': { ...{ input: [8], parts: ofVectors, torso: [relu(12)], vectors }, heads: heads([relu(9)]) },
  'without hidden layers': { input: [8], parts: ofVectors, torso: [], heads: heads([]), vectors },
  'of long vectors, with SiLU': {
    ...{ input: [22 + 3], parts: [{ name: 'observation', shape: [22], layers: [] }, action], torso: [], vectors },
    heads: heads([{ kind: 'dense', units: 32, activation: 'silu' }, relu(40)]),
  },
  'of pictures': {
    ...{ input: [75 + 3], torso: [], heads: heads([relu(9)]), vectors },
    parts: [
      { name: 'observation', shape: [5, 5, 3], layers: [{ kind: 'conv', filters: 4, kernel: 3, stride: 1, activation: 'silu' }] },
      action,
    ],
  },
}

describe('critics', () => {
  for (const [title, spec] of Object.entries(critics)) {
    for (const rows of [1, 300]) {
      test(`${title}, ${rows} rows: outputs, gradients and the gradient at the actions`, () => {
        const network = createWasmEngine({ deterministic: true }).build({ ...actor, critics: spec }, 300)
        const { critics: passes } = network
        const { parameterCount: ownCount } = layout(actor)
        const parameters = someValues(network.parameterCount, -0.5, 0.5, 1)
        const own = parameters.slice(ownCount)
        const arena = network.allocate()
        network.write(arena, parameters)
        const width = spec.input[0]!
        const inputs = someValues(rows * width, -1, 1, 2)
        const observations = inputs.filter((_, i) => i % width < width - 3)
        passes!.actions.set(inputs.filter((_, i) => i % width >= width - 3))
        const d = new Map([
          // Rows have a gradient in one critic, in both or in none; in the last chunk the second has none at all.
          ['q1', someValues(rows, -0.5, 1, 3).map((value, row) => (row % 3 === 1 ? 0 : value))],
          ['q2', someValues(rows, -0.5, 1, 4).map((value, row) => (row % 5 > 2 || row >= 256 ? 0 : value))],
          ['logTemperature', Float32Array.of(0.7)],
        ])
        const reference = referencePass(spec, own, inputs, rows)

        passes!.forward(arena, observations, rows)
        for (const [name, gradient] of d) {
          close(passes!.output(name), reference.outputs.get(name)!, 1e-5)
          passes!.outputGradient(name).set(gradient)
        }
        const gradient = network.allocate()
        network.write(gradient, new Float32Array(network.parameterCount).fill(9))
        passes!.backward(arena, observations, rows, gradient)
        const read = new Float32Array(network.parameterCount)
        network.read(gradient, read)
        assert.ok(
          read.subarray(0, ownCount).every((value) => value === 9),
          "the actor's gradient stays as it is",
        )
        close(read.subarray(ownCount), reference.backward(d), 1e-5)

        const byActions = passes!.actionGradient(arena, rows).slice()
        assert.equal(byActions.length, rows * 3)
        const losses = (k: number, distance: number) => {
          const moved = Float64Array.from(inputs, (value, i) => (i % width === width - 3 + k ? value + distance : value))
          const { outputs } = referencePass(spec, own, moved, rows)
          return Array.from(outputs.get('q1')!, (q, row) => q * d.get('q1')![row]! + outputs.get('q2')![row]! * d.get('q2')![row]!)
        }
        const h = 1e-7
        const ends = [0, 1, 2].map((k) => [losses(k, h), losses(k, -h)] as const)
        const differences = Array.from({ length: rows }, (_, row) => ends.map(([up, down]) => (up[row]! - down[row]!) / (2 * h)))
        close(byActions, differences.flat(), 1e-4)
        assert.throws(() => passes!.backward(arena, observations, rows, gradient), { code: 'shape' })
        network.read(gradient, read)
        assert.ok(read.subarray(0, ownCount).every((value) => value === 9))
        network.dispose()
      })
    }
  }

  test('the target follows in the place of the whole arena', () => {
    const network = createWasmEngine({ deterministic: true }).build({ ...actor, critics: critics['of vectors']! }, 1)
    const [target, parameters] = [network.allocate(), network.allocate()]
    network.write(target, new Float32Array(network.parameterCount).fill(1))
    network.write(parameters, new Float32Array(network.parameterCount).fill(3))
    network.follow(target, parameters, 0.25)
    const read = new Float32Array(network.parameterCount)
    network.read(target, read)
    assert.ok(read.every((value) => value === 1.5))
  })
})

function close(actual: ArrayLike<number>, expected: ArrayLike<number>, tolerance: number): void {
  assert.equal(actual.length, expected.length)
  const scale = Math.max(...Array.from(expected, Math.abs))
  for (let i = 0; i < expected.length; i++) {
    assert.ok(Math.abs(actual[i]! - expected[i]!) <= tolerance * scale, `element ${i} is ${actual[i]}, not ${expected[i]}`)
  }
}
