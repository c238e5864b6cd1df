/** A value head with parts of its own: the actor's outputs ignore them, and the gradient is that of finite differences and of the other engine. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Engine } from '../../src/engines/engine.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { createTfjsEngine } from '../../src/engines/tfjs/tfjs.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { actorNetwork } from '../../src/learn/networks/actor-alone.ts'
import type { LayerSpec, NetworkSpec, PartSpec } from '../../src/ports/model.ts'
import { product } from '../../src/util/shapes.ts'
import { assertClose } from '../learn/helpers.ts'
import { someValues } from '../support/networks.ts'

const dense = (units: number): LayerSpec => ({ kind: 'dense', units, activation: 'tanh' })
const IMAGE = { shape: [4, 4, 1], layers: [{ kind: 'conv', filters: 3, kernel: 3, stride: 1, activation: 'tanh' }, dense(5)] } as const
const JOINTS: PartSpec = { name: 'joints', shape: [3], layers: [] }
const STATE: PartSpec = { name: 'state', shape: [2], layers: [], isCriticOnly: true }
const CAMERA: PartSpec = { name: 'camera', ...IMAGE }
const MAP: PartSpec = { name: 'map', ...IMAGE, isCriticOnly: true }
const CARS: PartSpec = { name: 'cars', shape: [3, 2], layers: [], table: { units: 8 }, isCriticOnly: true }

function networkOf(parts: readonly PartSpec[], torso: readonly LayerSpec[], head: readonly LayerSpec[], memory?: number): NetworkSpec {
  const heads = [
    { name: 'mean', layers: head, size: 2, gain: 1 },
    { name: 'value', layers: [dense(6)], size: 1, gain: 1 },
  ]
  const input = [parts.reduce((sum, { shape }) => sum + product(shape), 0)]
  return { input, parts, torso, heads, vectors: [{ name: 'logStd', size: 2, initial: 0 }], ...(memory && { memory }) }
}

const NETWORKS = {
  'readings and a state': networkOf([STATE, JOINTS], [], [dense(7)]),
  'a shared torso, and a linear policy': networkOf([JOINTS, STATE, CAMERA], [dense(9)], []),
  'a camera, and an image for the critic': networkOf([MAP, CAMERA, STATE], [], []),
  'a table for the critic': networkOf([JOINTS, CARS], [], [dense(7)]),
  'a GRU': networkOf([STATE, JOINTS], [], [], 5),
  'a GRU beside an image and a table for the critic': networkOf([MAP, JOINTS, CARS], [dense(4)], [dense(7)], 5),
}

/** More than one chunk of rows, as two steps of a recurrent network. */
const ROWS = 130
const SLOPES = { mean: someValues(2 * ROWS, -0.1, 0.1, 3), value: someValues(ROWS, -0.1, 0.1, 4) }

function passesOf(engine: Engine, spec: NetworkSpec) {
  const network = engine.build(spec, ROWS)
  const parameters = network.allocate()
  const forward = (values: Float32Array, observations: Float32Array) => {
    network.write(parameters, values.subarray(0, network.parameterCount))
    network.forward(parameters, observations, ROWS, spec.memory ? { states: new Float32Array((spec.memory * ROWS) / 2) } : null)
    return (name: string) => network.output(name).slice()
  }
  const gradient = (values: Float32Array, observations: Float32Array) => {
    const [arena, read] = [network.allocate(), new Float32Array(values.length)]
    forward(values, observations)
    for (const [name, slope] of Object.entries(SLOPES)) network.outputGradient(name).set(slope)
    network.backward(parameters, observations, ROWS, arena)
    network.read(arena, read)
    return read
  }
  return { forward, gradient }
}

for (const [title, spec] of Object.entries(NETWORKS)) {
  const engine = createWasmEngine({ deterministic: true })
  const { parts, slices, parameterCount, inputSize } = layout(spec)
  const [values, observations] = [someValues(parameterCount, -0.5, 0.5, 1), someValues(ROWS * inputSize, -1, 1, 2)]
  const isHidden = (at: number) => parts.findLast(({ offset }) => offset <= at % inputSize)!.isCriticOnly

  test(`${title}: only the value depends on the critic's parts, and the actor alone has the first parameters`, () => {
    const { forward } = passesOf(engine, spec)
    const before = ['mean', 'value'].map(forward(values, observations))
    const changed = observations.map((value, at) => (isHidden(at) ? -value : value))
    const after = ['mean', 'value'].map(forward(values, changed))
    assert.deepEqual(after[0], before[0])
    assert.notDeepEqual(after[1], before[1])
    const seen = observations.filter((_, at) => !isHidden(at))
    assertClose(passesOf(engine, actorNetwork(spec)).forward(values, seen)('mean'), before[0]!, 1e-6, 1e-6)
  })

  test(`${title}: the gradient`, async () => {
    const { forward, gradient } = passesOf(engine, spec)
    const found = gradient(values, observations)
    const lossAt = (at: number, step: number) => {
      const output = forward(values.with(at, values[at]! + step), observations)
      return Object.entries(SLOPES).reduce((sum, [name, slope]) => output(name).reduce((all, y, i) => all + y * slope[i]!, sum), 0)
    }
    const probed = slices.flatMap(({ offset, length }) => [offset, offset + length - 1])
    const differences = probed.map((at) => (lossAt(at, 1e-3) - lossAt(at, -1e-3)) / 2e-3)
    assertClose(
      Float32Array.from(probed, (at) => found[at]!),
      differences,
      1e-3,
      1e-2,
    )
    if (spec.memory !== undefined || parts.some(({ table }) => table)) return
    const other = await createTfjsEngine({ backend: 'cpu', deterministic: true })
    assertClose(passesOf(other, spec).gradient(values, observations), found, 1e-4, 1e-4)
  })
}
