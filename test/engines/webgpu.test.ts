/** The engine webgpu computes what the engine wasm does, which the other files of this folder compare with references. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { copyArena, type Engine, type EngineNetwork, type OptimiserSpec } from '../../src/engines/engine.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { createGpuEngine, type GpuEngine } from '../../src/engines/webgpu/webgpu.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { observationsOf, StoredRows } from '../../src/learn/collect/observation-rows.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import { WITH_WEBGPU } from '../support/gpu.ts'
import { someValues } from '../support/networks.ts'
import { randomNetwork } from '../support/random-networks.ts'

/** Epsilons are large, because Adam turns the rounding of a gradient near zero into a full step. */
const OPTIMISERS: readonly OptimiserSpec[] = [
  { kind: 'adam', beta1: 0.9, beta2: 0.99, epsilon: 1e-2 },
  { kind: 'sgd', momentum: 0.9 },
  { kind: 'rmsprop', decay: 0.9, epsilon: 1e-3, epsilonInside: true },
  { kind: 'adamw', beta1: 0.8, beta2: 0.9, epsilon: 1e-2, weightDecay: 0.1 },
  { kind: 'rmsprop', decay: 0.9, epsilon: 1e-2, epsilonInside: false },
]

/** One network of each kind, because a software adapter takes about 15 s to compile one. `GPU_TEST_SEEDS=200` compares more. */
const SEEDS = Number(process.env.GPU_TEST_SEEDS ?? 4)

const SMALL: NetworkSpec = {
  ...{ input: [5], torso: [{ kind: 'dense', units: 9, activation: 'tanh' }], vectors: [] },
  heads: [{ name: 'q', layers: [], size: 3, gain: 1 }],
}

/** A network with its arenas, and one update of everything in it. `seen` collects copies of all results by name. */
function trainer(engine: Engine, spec: NetworkSpec, maxBatch: number, ofOptimiser = OPTIMISERS[0]!) {
  const network = engine.build(spec, maxBatch)
  const [parameters, gradient, target] = [network.allocate(), network.allocate(), network.allocate()]
  const optimiser = network.createOptimiser(ofOptimiser)
  const values = someValues(network.parameterCount, -1, 1, 1)
  for (const { offset, length, shape } of network.slices)
    if (shape.length > 1) for (let i = offset; i < offset + length; i++) values[i]! *= Math.sqrt((3 * shape.at(-1)!) / length)
  network.write(parameters, values)
  copyArena(target, parameters)
  const { inputSize, critics: ofCritics } = layout(spec)
  const seen = new Map<string, Float32Array>()
  const note = (name: string, result: ArrayLike<number>) => seen.set(`${seen.size}: ${name}`, Float32Array.from(result))
  const read = (arena: typeof parameters) => {
    network.read(arena, values)
    return values.slice()
  }
  const slopes = (passes: Pick<EngineNetwork, 'output' | 'outputGradient'>, outputs: readonly { name: string }[], rows: number) => {
    for (const [i, { name }] of outputs.entries()) {
      note(name, passes.output(name))
      passes.outputGradient(name).set(someValues(passes.output(name).length, -1 / rows, 2 / rows, 5 + i))
    }
  }
  const differentiate = (rows: number, observations = someValues(rows * inputSize, -1, 1, rows)) => {
    const { critics, encoder } = network
    network.forward(parameters, observations, rows)
    slopes(network, network.outputs, rows)
    network.backward(parameters, observations, rows, gradient)
    if (critics === null) return
    critics.actions.set(someValues(rows * ofCritics!.parts.at(-1)!.size, -1, 1, 3))
    if (encoder) critics.features.set(encoder.forward(parameters, observations, rows))
    critics.forward(target, observations, rows)
    note('target', critics.output('q1'))
    critics.forward(parameters, observations, rows)
    for (const statistics of critics.batchStatistics) note('statistics', statistics)
    slopes(critics, ofCritics!.outputs, rows)
    critics.backward(parameters, observations, rows, gradient)
    encoder?.backward(parameters, observations, rows, critics.featureGradient, gradient)
    critics.actions.set(someValues(rows * ofCritics!.parts.at(-1)!.size, -1, 1, 4))
    critics.forwardHeld(parameters, observations, rows)
    slopes(critics, ofCritics!.outputs, rows)
    critics.outputGradient('q2')[0] = 0
    note('gradient at the actions', critics.actionGradient(parameters, rows))
  }
  const update = (rows: number) => {
    differentiate(rows)
    note('gradient', read(gradient))
    const before = read(parameters)
    note('norm', [network.step(optimiser, parameters, gradient, 0.05, rows % 2 === 0 ? null : 0.5, network.critics ? 2 : 1)])
    network.follow(target, parameters, 0.25)
    const change = read(parameters).map((value, i) => value - before[i]!)
    note('change', change)
    for (const arena of [target, ...optimiser.moments]) note('target or moment', read(arena))
  }
  return { network, parameters, gradient, optimiser, seen, read, differentiate, update }
}

/** Each result may differ by 1e-4 of its largest element. */
function assertAgree(actual: Map<string, Float32Array>, expected: Map<string, Float32Array>): void {
  assert.deepEqual([...actual.keys()], [...expected.keys()])
  for (const [name, values] of expected) {
    const [others, scale] = [actual.get(name)!, values.reduce((most, value) => Math.max(most, Math.abs(value)), 0)]
    assert.ok(scale > 0 && others.length === values.length, name)
    const at = values.findIndex((value, i) => !(Math.abs(others[i]! - value) <= 1e-4 * scale))
    assert.equal(at, -1, `${name}: element ${at} is ${others[at]}, not ${values[at]}`)
  }
}

describe('the engine webgpu', WITH_WEBGPU, () => {
  const cpu = createWasmEngine({ deterministic: true })
  let gpu: GpuEngine
  before(async () => {
    gpu = await createGpuEngine({ deterministic: true })
  })
  after(() => gpu.dispose())

  /** Runs `work` on both engines, and compares what it has seen. */
  function compare(spec: NetworkSpec, maxBatch: number, work: (made: ReturnType<typeof trainer>) => void, optimiser?: OptimiserSpec) {
    const [ofGpu, ofCpu] = [gpu, cpu].map((engine) => {
      const made = trainer(engine, spec, maxBatch, optimiser)
      work(made)
      made.network.dispose()
      return made.seen
    })
    assert.equal(gpu.deviceFailure, null)
    assertAgree(ofGpu!, ofCpu!)
  }

  for (let seed = 0; seed < SEEDS; seed++)
    test(`random network ${seed}: outputs, gradients and optimiser steps`, () => {
      const rows = 19 + ((seed * 7) % 40)
      compare(randomNetwork(seed), rows + 2, ({ update }) => [rows, rows - 1].map(update), OPTIMISERS[seed % OPTIMISERS.length])
    })

  test('products that are split along their sums, or have tall tiles, and a batch that outgrows its room', () => {
    const torso = [
      { kind: 'conv', filters: 33, kernel: 1, stride: 1, activation: 'tanh' },
      { kind: 'dense', units: 5, activation: 'tanh' },
    ] as const
    compare({ ...SMALL, input: [23, 23, 1], torso }, 1, ({ network, update }) => {
      network.reserve(63)
      update(63)
    })
  })

  test('ranges of the parameters learn at their own rates', () => {
    compare(SMALL, 7, ({ network, update }) => {
      for (const factor of [0.25, 3]) {
        network.rateRanges = [
          { from: 3, to: 20, factor },
          { from: 41, to: 42, factor: 0 },
        ]
        update(7)
      }
    })
  })

  test('stored frames of every type cross once, and an update then waits once', () => {
    const image = (name: string, channels: number) => ({ name, kind: 'picture', shape: [5, 7, channels] }) as const
    const parts = [image('bytes', 3), { name: 'joints', kind: 'vector', shape: [2] } as const, image('depth', 1), image('floats', 2)]
    const [width, count] = [35 * 6 + 2, 20]
    const stored = new StoredRows({ ...boxSpace([width], -1, 1), parts }, count, 1)
    const observations = (seed: number) =>
      someValues(count * width, 0, 1, seed).map((value, i) => {
        const at = i % width
        return at < 105 ? Math.floor(3 * value) : at >= 107 && at < 142 ? Math.floor(300 * value) : value
      })
    const spec: NetworkSpec = { ...SMALL, input: [width], torso: [] }
    const rows = Uint32Array.of(19, 0, 7, 7, 12)
    compare(spec, rows.length, ({ network, differentiate }) => {
      for (const seed of [1, 2]) {
        stored.write(0, observations(seed))
        differentiate(rows.length, observationsOf(network, stored, rows))
      }
    })

    const { network, parameters, gradient, optimiser, differentiate } = trainer(gpu, spec, rows.length)
    const update = () => {
      differentiate(rows.length, observationsOf(network, stored, rows))
      network.queueStep!(optimiser, parameters, gradient, 1e-3, 0.5)
    }
    update()
    stored.coded = stored.read = () => assert.fail('the frames were read again')
    const { waits } = gpu
    for (let i = 0; i < 5; i++) update()
    assert.equal(gpu.waits - waits, 5)
    network.dispose()
  })

  test('a gradient that is not finite changes nothing, and is reported once, also by steps that do not wait', () => {
    for (const name of ['step', 'queueStep'] as const) {
      const { network, parameters, gradient, optimiser, read, differentiate } = trainer(gpu, SMALL, 3)
      const norms = [1, Number.NaN, 1, Number.POSITIVE_INFINITY, 1, 1].map((slope) => {
        differentiate(3)
        network.outputGradient('q').fill(slope)
        network.backward(parameters, network.inputs, 3, gradient)
        const before = read(parameters)
        const norm = network[name]!(optimiser, parameters, gradient, 0.1, 1)
        assert.equal(String(read(parameters)) !== String(before), slope === 1)
        return Number.isFinite(norm)
      })
      assert.deepEqual(norms, name === 'step' ? [true, false, true, false, true, true] : [true, true, false, true, false, true])
      assert.equal(optimiser.count, 4)
      network.dispose()
    }
  })

  test("a gradient that a group has averaged gives the bits of the CPU's optimiser", () => {
    const [ofGpu, ofCpu] = [gpu, cpu].map((engine) => {
      const { network, parameters, gradient, optimiser, read, differentiate } = trainer(engine, SMALL, 3)
      for (const seed of [1, 2]) {
        differentiate(3)
        network.write(gradient, someValues(network.parameterCount, -1, 1, seed))
        ;(network.queueStep ?? network.step).call(network, optimiser, parameters, gradient, 0.1, 1)
      }
      return read(parameters)
    })
    assert.deepEqual(ofGpu, ofCpu)
  })

  test('small batches move to the CPU while the weights stand still, and can still be differentiated', async () => {
    const engine = await createGpuEngine({ deterministic: true, gpu: { index: 0, cpuRows: 2 } })
    const [ofGpu, ofCpu] = [engine, cpu].map((each) => trainer(each, SMALL, 3))
    for (const { update } of [ofGpu!, ofCpu!]) update(2)
    assertAgree(ofGpu!.seen, ofCpu!.seen)
    const { network, parameters, gradient, optimiser } = ofGpu!
    network.step(optimiser, parameters, gradient, 0.1, null)
    const { waits } = engine
    for (let i = 0; i < 100; i++) network.forward(parameters, new Float32Array(10), 2)
    assert.equal(engine.waits - waits, 17)
    engine.dispose()
  })

  test('after the loss of its device, a network goes on from its last copy on the CPU', async () => {
    const engine = await createGpuEngine({ deterministic: true })
    const [ofGpu, ofCpu] = [engine, cpu].map((each) => trainer(each, SMALL, 3))
    for (const { update } of [ofGpu!, ofCpu!]) update(3)
    // This step is lost with the device.
    ofGpu!.network.step({ ...ofGpu!.optimiser }, ofGpu!.parameters, ofGpu!.gradient, 1, null)
    engine.dispose()
    for (const { update } of [ofGpu!, ofCpu!]) update(3)
    assertAgree(ofGpu!.seen, ofCpu!.seen)
    assert.match(engine.deviceFailure!, /^the device was lost/)
  })

  for (const way of ['terminate', 'exit'])
    test(`the process survives ${way}() while a device is busy`, () => {
      const { status, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, '../support/busy-device.ts'), way])
      assert.equal(status, 0, String(stderr))
    })

  test("a batch beyond the device's limits moves the network to the CPU, and loses nothing", async () => {
    const engine = await createGpuEngine({ deterministic: true })
    Object.assign(engine.adapter, { mostBytes: 1_048_576 })
    const [ofGpu, ofCpu] = [engine, cpu].map((each) => {
      const { network, parameters, gradient, optimiser, seen, differentiate, update } = trainer(each, SMALL, 3)
      differentiate(3)
      network.step(optimiser, parameters, gradient, 0.1, null)
      network.reserve(10_000)
      update(3)
      return seen
    })
    assertAgree(ofGpu!, ofCpu!)
    assert.equal(engine.deviceFailure, 'the activations of 10,000 rows take 3 MiB, and its largest buffer has 1 MiB')
  })
})
