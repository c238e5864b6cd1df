/** Products leave out the zeros of ReLUs and of grids where there are many: results as if they did not. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { assertClose } from '../learn/helpers.ts'
import { BUILDS } from '../support/kernel-builds.ts'
import { someParameters, someValues } from '../support/networks.ts'
import { referencePass } from '../support/reference-network.ts'
import vectors from '../vectors/dense.json' with { type: 'json' }

const relu = (units: number) => ({ kind: 'dense', units, activation: 'relu' }) as const

/** Widths with a rest beside whole masks and strips; two layers read the torso, so that one adds to the other's gradient. */
const SPEC: NetworkSpec = {
  input: [3],
  torso: [relu(67), relu(70)],
  heads: [
    { name: 'q', layers: [relu(132)], size: 1, gain: 1 },
    { name: 'p', layers: [relu(12)], size: 3, gain: 1 },
  ],
  vectors: [],
}

/** Parameters whose ReLUs have these biases. */
function biased(biasOf: (unit: number) => number): Float32Array {
  const parameters = someParameters(SPEC, 3)
  for (const { name, offset, length } of layout(SPEC).slices) {
    if (/dense\d\/bias/.test(name)) for (let unit = 0; unit < length; unit++) parameters[offset + unit] = biasOf(unit)
  }
  return parameters
}

function batchOf(rows: number) {
  const byOutput = new Map(SPEC.heads.map(({ name, size }) => [name, someValues(rows * size, -1, 1, 6)]))
  return { rows, observations: someValues(rows * 3, -1, 1, 5), byOutput }
}

function pass(
  kernels: (typeof BUILDS)[number],
  parameters: Float32Array,
  batch: ReturnType<typeof batchOf>,
  { spec = SPEC, threads = 1 } = {},
) {
  const { rows, observations, byOutput } = batch
  const network = createWasmEngine({ deterministic: false, kernels, threads }).build(spec, rows)
  const [arena, gradient] = [network.allocate(), network.allocate()]
  network.write(arena, parameters)
  // What an earlier pass left must not show.
  network.forward(arena, observations.toReversed(), rows)
  gradient.data.fill(Number.NaN)
  network.forward(arena, observations, rows)
  for (const [name, values] of byOutput) network.outputGradient(name).set(values)
  network.backward(arena, observations, rows, gradient)
  const result = new Float32Array(network.parameterCount)
  network.read(gradient, result)
  return { q: network.output('q').slice(), gradient: result }
}

const some = () => 0
const cases: Readonly<Record<string, (unit: number) => number>> = {
  'half of the ReLUs are off in each row': some,
  'two thirds of the ReLUs are off in all rows': (unit) => (unit % 3 === 1 ? 1 : -100),
  'only the last ReLUs are on': (unit) => (unit < 63 ? -100 : 1),
  'no ReLU is on': () => -100,
  'most ReLUs are on': () => 5,
}

for (const [title, biasOf] of Object.entries(cases)) {
  test(`gradients of the reference where ${title}`, () => {
    const parameters = biased(biasOf)
    // One row, half a mask and a rest, and a chunk and a rest.
    for (const batch of [1, 35, 139].map(batchOf)) {
      const expected = referencePass(SPEC, parameters, batch.observations, batch.rows).backward(batch.byOutput)
      const results = BUILDS.map((kernels) => pass(kernels, parameters, batch))
      results.forEach(({ gradient }, build) => {
        const error = Math.hypot(...expected.map((value, i) => value - gradient[i]!))
        assert.ok(error <= 1e-6 * Math.hypot(...expected), `${BUILDS[build]}, ${batch.rows} rows: ${error}`)
      })
      assert.deepEqual(results[2], results[1], 'the wide build has the bits of the deterministic one')
    }
  })
}

test('gradients of the reference where the observation is a grid with few flags set', () => {
  const spec = { ...SPEC, input: [6, 6, 4] }
  const parameters = someParameters(spec, 3)
  for (const rows of [35, 139]) {
    const batch = { ...batchOf(rows), observations: someValues(rows * 144, 0, 1, 5).map((value) => (value < 0.1 ? 1 : 0)) }
    const expected = referencePass(spec, parameters, batch.observations, rows).backward(batch.byOutput)
    const results = BUILDS.map((kernels) => pass(kernels, parameters, batch, { spec }))
    for (const { gradient } of results)
      assert.ok(Math.hypot(...expected.map((value, i) => value - gradient[i]!)) <= 1e-6 * Math.hypot(...expected))
    assert.deepEqual(results[2], results[1], 'the wide build has the bits of the deterministic one')
  }
})

for (const kernels of BUILDS) {
  test(`${kernels}: outputs and gradients of PyTorch (scripts/vectors/dense.py)`, () => {
    const { rows, every } = vectors
    const [inputs, first, second, size] = vectors.widths as [number, number, number, number]
    const spec = { input: [inputs], torso: [relu(first), relu(second)], heads: [{ name: 'q', layers: [], size, gain: 1 }], vectors: [] }
    const numbers = (length: number, salt: number) =>
      Float32Array.from({ length }, (_, i) => (((i * i * 31 + i * salt) % 1009) - 504) / 2048)
    const batch = { rows, observations: numbers(rows * inputs, 2).map((x) => 4 * x), byOutput: new Map([['q', numbers(rows * size, 3)]]) }
    const { q, gradient } = pass(kernels, numbers(layout(spec).parameterCount, 1), batch, { spec })
    assertClose(q, vectors.outputs, 1e-5)
    assertClose(
      gradient.filter((_, i) => i % every === 0),
      vectors.gradient,
      1e-5,
    )
  })
}

test('a row has the same outputs in a batch that is too small to count zeros', () => {
  const parameters = biased(some)
  assert.deepEqual(pass('deterministic', parameters, batchOf(128)).q.slice(0, 4), pass('deterministic', parameters, batchOf(4)).q)
})

test('NaN is not left out as a zero', () => {
  const batch = batchOf(64)
  batch.observations[3 * 40] = Number.NaN
  const { q, gradient } = pass('deterministic', biased(some), batch)
  assert.deepEqual(
    [...q.keys()].filter((row) => Number.isNaN(q[row])),
    [40],
  )
  assert.ok(gradient.some(Number.isNaN))
})

test('each thread keeps track of zeros for itself', () => {
  const [parameters, batch] = [biased(some), batchOf(4100)]
  assert.deepEqual(pass('deterministic', parameters, batch, { threads: 2 }), pass('deterministic', parameters, batch))
})
