/** The layers of tables on the kernels, against a reference in float64 and its numerical derivatives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { EngineNetwork } from '../../src/engines/engine.ts'
import { layout } from '../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { withRowsOf } from '../../src/learn/networks/tables.ts'
import type { CriticSpec, HeadSpec, NetworkSpec, PartSpec } from '../../src/ports/model.ts'
import { someValues } from '../support/networks.ts'
import { tableReference } from '../support/reference-tables.ts'

const box: PartSpec = { name: 'servers', shape: [5, 3], layers: [], table: { units: 16 } }
const sequence: PartSpec = { name: 'jobs', shape: [7, 3], layers: [], table: { units: 8, isSequence: true } }
const vector: PartSpec = { name: 'clock', shape: [3], layers: [] }
const hidden = [{ kind: 'dense', units: 12, activation: 'tanh' }] as const
const value: HeadSpec = { name: 'value', layers: hidden, size: 1, gain: 1 }
const choice = { table: 'jobs', start: 0, count: 6, stride: 1, size: 1 }

function network(parts: readonly PartSpec[], ...heads: HeadSpec[]): NetworkSpec & CriticSpec {
  const input = [parts.reduce((sum, { shape }) => sum + shape[0]! * (shape[1] ?? 1), 0)]
  return { input, parts, torso: [], heads, vectors: [] }
}

const SPECS: Readonly<Record<string, NetworkSpec>> = {
  'a Box that is only pooled': network([box], { name: 'logits', layers: [], size: 3, gain: 1 }, value),
  'a choice of a row with two extra actions': network(
    [box],
    { name: 'logits', layers: hidden, size: 7, gain: 1, rows: [{ table: 'servers', start: 0, count: 5, stride: 1, size: 3 }] },
    value,
  ),
  'a Sequence with more rows than actions': network([sequence], { name: 'logits', layers: [], size: 6, gain: 1, rows: [choice] }, value),
  'two tables beside a vector, with mixed actions': {
    ...network(
      [sequence, vector, box],
      { name: 'logits', layers: hidden, size: 16, gain: 1, rows: [choice, { table: 'servers', start: 6, count: 5, stride: 2, size: 2 }] },
      { name: 'mean', layers: [], size: 45, gain: 1, rows: [{ table: 'servers', start: 0, count: 5, stride: 9, size: 9 }] },
      value,
    ),
    torso: [{ kind: 'dense', units: 10, activation: 'relu' }],
  },
}

/** Sample i has `lengthOf(i)` rows in each Sequence. Its padding is not zero, so that reading it would show. */
function observationsOf({ parts }: NetworkSpec, samples: number, lengthOf = (i: number) => (3 * i) % 8): number[][] {
  return Array.from({ length: samples }, (_, i) =>
    parts!.flatMap(({ shape: [rows = 0, width = 1], table }, part) =>
      Array.from(someValues(rows * width, -1, 1, 10 * i + part), (value, at) =>
        table?.isSequence && at % width === width - 1 ? Number(at < lengthOf(i) * width) : value,
      ),
    ),
  )
}

/** The loss whose gradient at output i of the whole batch is `weightsOf(...)[i]`. */
const weightsOf = (name: string, length: number) => someValues(length, -1, 1, name.length)

function lossOf(spec: NetworkSpec) {
  const reference = tableReference(spec)
  return (parameters: Float64Array, observations: readonly number[][]): number => {
    const all = observations.map((observation) => reference(parameters, observation))
    return spec.heads.reduce((sum, { name, size }) => {
      const weights = weightsOf(name, all.length * size)
      return all.flatMap((outputs) => outputs.get(name)!).reduce((total, output, i) => total + output * weights[i]!, sum)
    }, 0)
  }
}

const STEP = 1e-7

/** The derivative of `loss` at `at`, along `direction` from `offset` on. */
function slope(loss: (at: Float64Array) => number, at: ArrayLike<number>, offset: number, direction: Float32Array): number {
  const moved = (by: number) => Float64Array.from(at, (value, i) => value + by * (direction[i - offset] ?? 0))
  return (loss(moved(STEP)) - loss(moved(-STEP))) / (2 * STEP)
}

function assertNear(found: number, expected: number, what: string, tolerance = 2e-4): void {
  assert.ok(Math.abs(found - expected) < tolerance * Math.max(1, Math.abs(expected)), `${what}: ${found} for ${expected}`)
}

const dot = (a: Float32Array, b: Float32Array) => a.reduce((sum, value, i) => sum + value * b[i]!, 0)

function pass(built: EngineNetwork, parameters: Float32Array, observations: readonly number[][], states?: Float32Array) {
  const [arena, into, flat] = [built.allocate(), built.allocate(), Float32Array.from(observations.flat())]
  built.write(arena, parameters)
  built.write(into, parameters)
  built.forward(arena, flat, observations.length, states && { states })
  const outputs = new Map(built.outputs.map(({ name }) => [name, built.output(name).slice()]))
  for (const [name, { length }] of outputs) built.outputGradient(name).set(weightsOf(name, length))
  built.backward(arena, flat, observations.length, into)
  const gradient = new Float32Array(built.parameterCount)
  built.read(into, gradient)
  return { outputs, gradient }
}

const engines = { deterministic: createWasmEngine({ deterministic: true }), fastest: createWasmEngine({ deterministic: false }) }

for (const [title, spec] of Object.entries(SPECS)) {
  test(`${title}: outputs, and the gradient of every tensor`, () => {
    const { slices, parameterCount } = layout(spec)
    const parameters = someValues(parameterCount, -0.5, 0.5, 1)
    const [reference, loss] = [tableReference(spec), lossOf(spec)]
    // The largest batch has several chunks, and in the smallest the Sequence is empty.
    for (const samples of [1, 135]) {
      const observations = observationsOf(spec, samples)
      const passes = Object.values(engines).map((engine) => pass(engine.build(spec, 135), parameters, observations))
      for (const [i, observation] of observations.entries())
        for (const [name, expected] of reference(Float64Array.from(parameters), observation))
          for (const { outputs } of passes)
            for (const [k, each] of expected.entries()) assertNear(outputs.get(name)![i * expected.length + k]!, each, name)
      for (const { name, offset, length } of slices) {
        const direction = someValues(length, -1, 1, offset)
        const expected = slope((at) => loss(at, observations), parameters, offset, direction)
        for (const { gradient } of passes) assertNear(dot(direction, gradient.subarray(offset)), expected, name)
      }
    }
  })
}

test('equal rows share the gradient of their maximum', () => {
  const spec = SPECS['a Sequence with more rows than actions']!
  const parameters = someValues(layout(spec).parameterCount, -0.5, 0.5, 1)
  const observations = [Array.from({ length: 7 }, () => [0.3, -0.8, 1]).flat()]
  const direction = someValues(parameters.length, -1, 1, 2)
  const expected = slope((at) => lossOf(spec)(at, observations), parameters, 0, direction)
  assertNear(dot(direction, pass(engines.deterministic.build(spec, 1), parameters, observations).gradient), expected, 'all')
})

test('threads give the same bits', () => {
  const spec = SPECS['two tables beside a vector, with mixed actions']!
  const [parameters, observations] = [someValues(layout(spec).parameterCount, -0.5, 0.5, 1), observationsOf(spec, 1_100)]
  const [one, three] = [1, 3].map((threads) => createWasmEngine({ deterministic: true, threads }).build(spec, 1_100))
  for (let i = 0; i < 3; i++) assert.deepEqual(pass(three!, parameters, observations), pass(one!, parameters, observations))
})

test("a critic's rows read their actions, and give them a gradient", () => {
  const parts = [
    { ...box, table: { units: 16, actions: { start: 0, count: 5, stride: 2, size: 2 } } },
    { ...sequence, table: { ...sequence.table!, actions: { start: 4, count: 6, stride: 1, size: 1 } } },
    { name: 'action', shape: [10], layers: [] },
  ]
  const critics = network(parts, { ...value, name: 'q1' }, { ...value, name: 'q2' })
  const actor = network([box, sequence], { name: 'mean', layers: [], size: 10, gain: 1 })
  const built = engines.deterministic.build({ ...actor, critics }, 90)
  const parameters = someValues(built.parameterCount, -0.5, 0.5, 1)
  const own = Float64Array.from(parameters.subarray(layout(actor).parameterCount))
  const [inputs, arena, passes, loss] = [observationsOf(critics, 90), built.allocate(), built.critics!, lossOf(critics)]
  const actions = inputs.flatMap((input) => input.slice(-10))
  built.write(arena, parameters)
  passes.actions.set(actions)
  passes.forward(arena, Float32Array.from(inputs.flatMap((input) => input.slice(0, -10))), 90)
  for (const name of ['q1', 'q2']) passes.outputGradient(name).set(weightsOf(name, 90))
  const found = ['q1', 'q2'].reduce((sum, name) => sum + dot(passes.output(name), weightsOf(name, 90)), 0)
  assertNear(found, loss(own, inputs), 'outputs')
  const direction = someValues(actions.length, -1, 1, 3)
  const withActions = (all: Float64Array) => inputs.map((input, i) => [...input.slice(0, -10), ...all.subarray(10 * i, 10 * i + 10)])
  const expected = slope((at) => loss(own, withActions(at)), actions, 0, direction)
  assertNear(dot(direction, passes.actionGradient(arena, 90)), expected, 'actions')
})

test('with a GRU, the rows take their context from the torso', () => {
  const plain = SPECS['a Sequence with more rows than actions']!
  const spec = { ...plain, memory: 8, heads: plain.heads.slice(0, 1) }
  const { slices, parameterCount } = layout(spec)
  // Without the weights of its ordinary output, the head is that of a network without a GRU.
  const parameters = someValues(parameterCount, -0.5, 0.5, 1)
  const ordinary = slices.find(({ name }) => name === 'logits/kernel')!
  parameters.fill(0, ordinary.offset, ordinary.offset + ordinary.length)
  const without = { ...spec, memory: undefined }
  const shared = layout(without).slices.map((slice) => ({ ...slice, from: slices.find(({ name }) => name === slice.name)!.offset }))
  const same = Float32Array.from(
    shared.flatMap(({ name, from, length }) =>
      name === ordinary.name ? Array(length).fill(0) : [...parameters.subarray(from, from + length)],
    ),
  )
  const observations = observationsOf(spec, 6)
  const found = pass(engines.deterministic.build(spec, 6), parameters, observations, new Float32Array(2 * 8))
  const expected = pass(engines.deterministic.build(without, 6), same, observations)
  for (const [i, each] of expected.outputs.get('logits')!.entries()) assertNear(found.outputs.get('logits')![i]!, each, 'logits')
  for (const { name, from, offset, length } of shared.filter((slice) => slice.name !== ordinary.name))
    for (let i = 0; i < length; i++) assertNear(found.gradient[from + i]!, expected.gradient[offset + i]!, name)
})

test("neither order nor padding changes a Sequence's outputs, beyond the part of the ordinary head", () => {
  const spec = SPECS['a Sequence with more rows than actions']!
  const { slices, parameterCount } = layout(spec)
  const parameters = someValues(parameterCount, -0.5, 0.5, 1)
  const withoutRows = parameters.slice()
  for (const { name, offset, length } of slices) if (/rows1\/(kernel|bias)/.test(name)) withoutRows.fill(0, offset, offset + length)
  const outputs = (rows: readonly number[][], capacity: number) => {
    const built = engines.deterministic.build(withRowsOf(spec, [capacity]), 1)
    const observation = Array.from({ length: capacity }, (_, i) => (i < rows.length ? [...rows[i]!, 1] : [0, 0, 0])).flat()
    const [all, ordinary] = [parameters, withoutRows].map((each) => pass(built, each, [observation]).outputs)
    built.dispose()
    return { value: all!.get('value')![0]!, ofRows: all!.get('logits')!.map((logit, i) => logit - ordinary!.get('logits')![i]!) }
  }
  const row = fc.array(fc.float({ min: -3, max: 3, noNaN: true }), { minLength: 2, maxLength: 2 })
  const shuffled = fc
    .array(row, { maxLength: 6 })
    .chain((rows) => fc.tuple(fc.constant(rows), fc.shuffledSubarray([...rows.keys()], { minLength: rows.length })))
  const holds = ([rows, order]: [number[][], number[]], capacity: number): void => {
    const [one, other] = [
      outputs(rows, 6),
      outputs(
        order.map((i) => rows[i]!),
        capacity,
      ),
    ]
    assertNear(other.value, one.value, 'value', 1e-5)
    for (let i = 0; i < 6; i++) assertNear(other.ofRows[i]!, i < rows.length ? one.ofRows[order[i]!]! : 0, `row ${i}`, 1e-5)
  }
  fc.assert(fc.property(shuffled, fc.integer({ min: 6, max: 40 }), holds), { seed: 1, numRuns: 60 })
})

test('outputs beyond a head, and rows of a part that is no table, are refused', () => {
  const withRows = (rows: HeadSpec['rows']) => () => layout(network([sequence, vector], { ...value, size: 5, rows }))
  assert.throws(withRows([choice]), { code: 'bad_network', message: /end at 6, and there are only 5/ })
  assert.throws(withRows([{ ...choice, table: 'clock' }]), { code: 'bad_network', message: /clock, which is no table/ })
})
