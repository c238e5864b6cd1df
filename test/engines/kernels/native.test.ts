/** The native kernels at the sizes from which they are called, against the deterministic build, and what runs without them. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { compileAddon } from '../../../scripts/build-native.ts'
import { rankKernels } from '../../../src/engines/wasm/builds.ts'
import type { KernelBuild } from '../../../src/engines/wasm/kernels/load.ts'
import { ADDON_FILE } from '../../../src/engines/wasm/kernels/native.ts'
import { sourcesDigest } from '../../../src/engines/wasm/kernels/sources.ts'
import { createWasmEngine } from '../../../src/engines/wasm/wasm.ts'
import type { Activation, LayerSpec, NetworkSpec } from '../../../src/ports/model.ts'
import { NATIVE_BUILDS, withoutNative } from '../../support/kernel-builds.ts'
import { someParameters, someValues } from '../../support/networks.ts'
import { scratchFolder } from '../../support/scratch.ts'

const SOURCE = join(import.meta.dirname, '../../../src')
const NORM = { kind: 'layerNorm' } as const
const dense = (units: number, activation: Activation) => ({ kind: 'dense', units, activation }) as const

/** Two layers read the torso, so that one adds to the other's gradient. */
function networkOf(input: number[], torso: LayerSpec[]): NetworkSpec {
  const heads = [
    { name: 'a', layers: [dense(32, 'tanh')], size: 3, gain: 1 },
    { name: 'b', layers: [], size: 19, gain: 1 },
  ]
  return { input, torso, heads, vectors: [] }
}

const countNonZero = (values: Float32Array) => values.reduce((count, value) => (value === 0 ? count : count + 1), 0)

/** The output `a`, and the gradient of each tensor. */
function pass(kernels: KernelBuild, spec: NetworkSpec, rows: number, { threads = 1, weights = someParameters(spec, 3) } = {}) {
  const network = createWasmEngine({ deterministic: false, kernels, threads }).build(spec, rows)
  const [parameters, gradient] = [network.allocate(), network.allocate()]
  const observations = someValues(network.inputs.length, -1, 1, 5)
  network.write(parameters, weights)
  const flat = new Float32Array(network.parameterCount).fill(Number.NaN)
  // What an earlier pass left must not show.
  network.write(gradient, flat)
  network.forward(parameters, observations, rows)
  for (const { name, size } of spec.heads) network.outputGradient(name).set(someValues(rows * size, -1, 1, 6))
  network.backward(parameters, observations, rows, gradient)
  network.read(gradient, flat)
  assert.equal(countNonZero(gradient.data), countNonZero(flat), 'padding stays zero')
  return [network.output('a').slice(), ...network.slices.map(({ offset, length }) => flat.subarray(offset, offset + length))]
}

function assertAgrees(spec: NetworkSpec, rows: number): void {
  const norm = (values: Float32Array) => Math.sqrt(values.reduce((sum, value) => sum + value * value, 0))
  const weights = someParameters(spec, 3)
  const expected = pass('deterministic', spec, rows, { weights })
  for (const build of NATIVE_BUILDS) {
    pass(build, spec, rows, { weights }).forEach((values, tensor) => {
      const error = norm(values.map((value, i) => value - expected[tensor]![i]!))
      assert.ok(error <= 1e-4 * norm(expected[tensor]!), `${build}, tensor ${tensor}: ${error}`)
    })
  }
}

const activation = fc.constantFrom<Activation>('relu', 'tanh', 'silu', 'linear')
const between = (min: number, max: number) => fc.noBias(fc.integer({ min, max }))

describe('the native kernels', { skip: withoutNative }, () => {
  test('dense layers and layer norms of any size agree with the deterministic build', () => {
    const units = fc.oneof(between(5, 150), fc.constantFrom(16, 48, 64, 144))
    const layer = fc.tuple(units, activation, fc.boolean()).map(([width, kind, norm]) => [dense(width, kind), ...(norm ? [NORM] : [])])
    const agrees = fc.property(fc.constantFrom(1, 3, 17, 129, 601), layer, layer, between(1, 150), (inputs, first, second, rows) =>
      assertAgrees(networkOf([inputs], [...first, ...second]), rows),
    )
    fc.assert(agrees, { seed: 1, numRuns: 30 })
  })

  test('so does SiLU with a layer norm, over several chunks of rows', () => {
    const agrees = fc.property(fc.constantFrom(16, 40, 64, 256), between(1, 700), (width, rows) =>
      assertAgrees(networkOf([3], [dense(width, 'silu'), NORM, dense(64, 'silu'), NORM]), rows),
    )
    fc.assert(agrees, { seed: 1, numRuns: 12 })
  })

  test('so does a last layer of few outputs, with any number of rows', () => {
    for (const size of [1, 2, 4, 5])
      for (const rows of [61, 128, 203])
        assertAgrees({ input: [3], torso: [], heads: [{ name: 'a', layers: [dense(128, 'silu')], size, gain: 1 }], vectors: [] }, rows)
  })

  test('so do convolutions', () => {
    const kind = fc.constant('conv' as const)
    const conv = fc.record({ kind, filters: between(1, 72), kernel: between(1, 3), stride: between(1, 2), activation })
    const agrees = fc.property(between(1, 9), conv, conv, between(1, 21), (channels, first, second, rows) =>
      assertAgrees(networkOf([8, 7, channels], [first, second]), rows),
    )
    fc.assert(agrees, { seed: 1, numRuns: 20 })
  })

  for (const build of NATIVE_BUILDS) {
    const spec = networkOf([4], [dense(64, 'relu'), dense(64, 'silu'), NORM])

    test(`${build}: NaN reaches the outputs of its own row only`, () => {
      const network = createWasmEngine({ deterministic: false, kernels: build }).build(spec, 128)
      const parameters = network.allocate()
      network.write(parameters, someParameters(spec, 3))
      network.forward(parameters, someValues(4 * 128, -1, 1, 5).with(4 * 40, Number.NaN), 128)
      const places = [...network.output('a')].flatMap((value, i) => (Number.isNaN(value) ? [i] : []))
      assert.deepEqual(places, [120, 121, 122])
    })

    test(`${build}: two threads give the bits of one`, () => {
      assert.deepEqual(pass(build, spec, 4100, { threads: 2 }), pass(build, spec, 4100))
    })
  }

  test('pass the check at the start, and never serve a deterministic run', () => {
    assert.ok(rankKernels().includes(NATIVE_BUILDS.at(-1)!))
    assert.match(createWasmEngine({ deterministic: true }).kernels, /^(wide|deterministic)$/)
  })

  test('leave the work to WebAssembly where the addon is forbidden, damaged or missing', () => {
    const folder = scratchFolder()
    for (const part of ['engines', 'util', 'ports']) cpSync(join(SOURCE, part), join(folder, part), { recursive: true })
    const addon = join(folder, relative(SOURCE, ADDON_FILE))
    const script = `import('./engines/wasm/builds.ts').then(({ rankKernels }) => console.log(rankKernels().toSorted().join()))`
    const builds = (...flags: string[]) => execFileSync(process.execPath, [...flags, '-e', script], { cwd: folder, encoding: 'utf8' })
    assert.equal(builds('--no-addons'), 'deterministic,relaxed,wide\n')
    writeFileSync(addon, `no library ${sourcesDigest()}`)
    assert.equal(builds(), 'deterministic,relaxed,wide\n')
    rmSync(addon)
    assert.equal(builds(), 'deterministic,relaxed,wide\n')
  })
})

test('a build without a C compiler says what it leaves out', (context) => {
  const log = context.mock.method(console, 'log', () => undefined)
  assert.equal(compileAddon('no-such-cc'), null)
  assert.match(log.mock.calls[0]!.arguments[0], /native kernels are left out \(there is no no-such-cc\)\. For faster training, install gcc/)
})
