/** Which observations are tables, where the actions line up with their rows, their statistics, and that every algorithm learns from them. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { Environment } from '../../src/envs/contract/types.ts'
import { makeEnv, makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import type { Task } from '../../src/learn/task.ts'
import { meanOf } from '../../src/util/numbers.ts'
import { seededRandom } from '../../src/util/random.ts'
import { findingsOf } from '../support/rehearsal.ts'
import { defaultSettings, GREEDY_SEEDS, greedyReturn, trained } from '../support/tank.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { assertClose } from './helpers.ts'

const random = seededRandom(1)
const box = (shape: number[], low = -Infinity, high = Infinity) => ({ kind: 'box', shape, low, high })
const discrete = (n: number) => ({ kind: 'discrete', n })
const sequence = { kind: 'sequence', space: box([2]) }
const cells = (count: number, cell: (i: number) => number = () => random.uniform()) => Array.from({ length: count }, (_, i) => cell(i))
let registered = 0

function custom(observationSpace: object, actionSpace: object, look: (step: number) => unknown): string {
  const id = `Table${registered++}-v0`
  registerEnv(id, () => {
    let step = 0
    return {
      observationSpace,
      actionSpace,
      reset: () => ({ observation: look(step) }),
      step: () => ({ observation: look(++step), reward: 0, terminated: false, truncated: step % 100 === 0 }),
    } as unknown as Environment
  })
  return id
}

function plan(environment: string, more: Partial<Task> = {}) {
  const environmentOptions = more.environmentOptions ?? {}
  const survey = findingsOf(environment, environmentOptions)
  return planOverPreset({ algorithm: 'ppo', environment, environmentOptions, hyperparameters: {}, survey, ...more })
}

const layoutOf = ({ wrappers }: ReturnType<typeof plan>) => wrappers.find(({ id }) => id === 'table' || id === 'grid')?.id ?? 'flat'
const flags = (count: number) => () => cells(count, () => random.below(2))
const series = cells(5_000)
const PADDED = { environmentOptions: { sequenceMaxRows: 4 } }

test('a Box of rows is a table, unless it is a board, a map or a time window', () => {
  const prices = (step: number) => cells(16, (day) => (100 + series[step + day]!) / (100 + series[step + 15]!))
  for (const [expected, space, actions, look] of [
    ['table', box([24, 3]), 3, () => cells(72)],
    ['table', box([20, 3], 0, 1), 3, flags(60)],
    ['table', box([12, 6], 0, 1), 12, flags(72)],
    ['table', box([8, 8], -1, 1), 8, () => cells(64)],
    ['grid', box([12, 6], 0, 1), 3, flags(72)],
    ['grid', box([8, 8], -1, 1), 3, () => cells(64)],
    ['grid', box([6, 7], 0, 1), 7, flags(42)],
    ['flat', box([3, 3], 0, 1), 9, flags(9)],
    ['flat', box([1, 9]), 3, () => cells(9)],
    ['flat', box([16, 3]), 3, (step: number) => series.slice(3 * step, 3 * step + 48)],
    ['flat', box([16, 3]), 3, (step: number) => series.slice(3 * step, 3 * step + 48).reverse()],
    ['flat', box([2, 16]), 9, (step: number) => [0, 999].flatMap((from) => series.slice(from + step, from + step + 16))],
    ['flat', box([16, 1]), 3, prices],
  ] as const)
    assert.equal(layoutOf(plan(custom(space, discrete(actions), look))), expected, `${space.shape} with ${actions} actions`)
})

test('a Box is read by rows, by columns and flat, unless the actions show which is right', () => {
  for (const [shape, actions, expected] of [
    [[12, 3], 3, '12,3 36'],
    [[12, 8], 8, '12,8 96 8,12'],
    [[24, 3], 24, '24,3'],
    [[3, 24], 24, '24,3'],
    [[3, 201], 200, '201,3'],
    [[9, 1], 2, undefined],
  ] as const) {
    const { parts } = plan(custom(box([...shape]), discrete(actions), () => cells(shape[0] * shape[1]))).network
    assert.equal(parts?.map((part) => part.shape).join(' '), expected)
  }
})

test('a run from a policy with fewer rows reads its table in the same ways', () => {
  const withRows = (rows: number, more = {}) =>
    plan(
      custom(box([rows, 3]), discrete(rows), () => cells(3 * rows)),
      more,
    )
  assert.deepEqual(withRows(20, { source: withRows(5) }).wrappers, withRows(5).wrappers)
  assert.equal(withRows(9, { source: withRows(5, { observationLayout: 'table' }) }).network.parts!.length, 1)
})

test('the setting decides, and is refused where it cannot hold', () => {
  const rows = custom(box([9, 4]), discrete(2), () => cells(36))
  const vector = custom(box([4]), discrete(2), () => cells(4))
  const board = custom(box([8, 8], 0, 1), discrete(2), flags(64))
  for (const observationLayout of ['table', 'grid', 'flat'] as const)
    for (const algorithm of ['ppo', 'a2c'])
      for (const id of [rows, board]) assert.equal(layoutOf(plan(id, { observationLayout, algorithm })), observationLayout)
  for (const given of [{ preset: 'classic' }, { convolves: false }, { frameStack: 2 }, { lacksTables: true }] as const)
    assert.equal(plan(rows, given).network.parts, undefined)
  assert.throws(() => plan(vector, { observationLayout: 'table' }), { code: 'usage', message: /is for a Box of rows and columns/ })
  assert.throws(() => plan(rows, { observationLayout: 'table', lacksTables: true }), { code: 'usage', message: /needs --engine wasm/ })
})

test('actions line up with rows', () => {
  const several = (...n: number[]) => ({ kind: 'multiDiscrete', n })
  const linedUp = (id: string, more = {}) =>
    plan(id, more).network.heads.flatMap(({ name, rows = [] }) => rows.map((range) => `${name} ${Object.values(range).join(' ')}`))
  const both = { kind: 'dict', spaces: { jobs: box([6, 2]), clock: box([1]), machines: box([11, 2]) } }
  const look = () => ({ jobs: cells(12), clock: cells(1), machines: cells(22) })
  // The numbers are start, count, stride and size.
  for (const [actions, expected] of [
    [discrete(3), []],
    [discrete(6), ['logits jobs 0 6 1 1']],
    [discrete(8), ['logits jobs 0 6 1 3']],
    [several(6, 11), ['logits jobs 0 6 1 1', 'logits machines 6 11 1 1']],
    [several(4, 3, 3, 3, 3, 3, 3), ['logits jobs 4 6 3 3']],
    [{ kind: 'multiBinary', n: 11 }, ['logits machines 0 11 2 2']],
    [box([6, 3], -1, 1), ['mean jobs 0 6 3 3']],
    [{ kind: 'tuple', spaces: [discrete(11), box([7], -1, 1)] }, ['logits machines 0 11 1 1', 'mean jobs 0 6 1 2']],
  ] as const)
    assert.deepEqual(linedUp(custom(both, actions, look)), expected)
  for (const [actions, expected] of [
    [discrete(9), 'logits observation 0 9 1 1'],
    [several(3, 3, 3, 3), 'logits observation 0 4 3 3'],
    [box([5, 2], -1, 1), 'mean observation 0 5 2 2'],
  ] as const)
    assert.deepEqual(
      linedUp(
        custom(sequence, actions, () => [cells(2)]),
        PADDED,
      ),
      [expected],
    )
})

test('statistics are kept for each column, unless the rows have clearly different scales', () => {
  const optionsFor = (cell: (i: number) => number) => plan(custom(box([5, 2]), discrete(2), () => cells(10, cell))).wrappers[0]!.options
  assert.deepEqual(
    optionsFor((i) => (i % 2 ? 1e6 : 1) * random.uniform()),
    { part: 0 },
  )
  assert.deepEqual(
    optionsFor((i) => (i < 2 ? 1e4 : 1) * random.uniform()),
    { part: 0, byElement: 1 },
  )
})

test("padding enters no statistics, and one absurd value does not spoil a column's", () => {
  const steps = [[[1, 10]], [], [3, 5].map((x) => [x, 10]), [[1e12, 10]]]
  const id = custom(sequence, discrete(2), (step) => steps[step])
  const uses = ['screenOutliers', 'normaliseObservations'].map((name) => ({ id: name, options: {} }))
  const warnings: string[] = []
  const vector = wrapVector(makeVectorEnv(id, 1, PADDED.environmentOptions), uses, [], { warn: (text) => warnings.push(text) })
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  const next = () => {
    vector.step(Int32Array.of(0), out)
    return out.observations
  }
  assertClose(next(), new Float32Array(12))
  // Of 1, 3 and 5 the mean is 3 and the variance 8 / 3. The absurd value becomes 5, which makes them 3.5 and 2.75.
  assertClose(next(), [0, 0, 1, 2 / Math.sqrt(8 / 3), 0, 1, 0, 0, 0, 0, 0, 0])
  assertClose(next(), [1.5 / Math.sqrt(2.75), 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0])
  assert.equal(warnings.length, 1)
})

/**
 * Episodes of one step with six rows in a new order. Choosing a row earns its first value; continuous actions earn their mean product with
 * those values. Random actions return 0, the best choice 0.71, and the best continuous actions 0.5.
 */
registerEnv('Toy/Rows', ({ continuous = 0, asSequence = 0 }) => {
  let own = seededRandom(0)
  let rows = [[0]]
  const reset = ({ seed }: { seed?: number } = {}) => {
    if (seed !== undefined) own = seededRandom(seed)
    rows = Array.from({ length: 6 }, () => cells(2, () => 2 * own.uniform() - 1))
    return { observation: rows }
  }
  const rewardOf = (action: number | Float32Array) =>
    typeof action === 'number' ? rows[action]![0] : rows.reduce((sum, [worth], i) => sum + (worth! * action[i]!) / 6, 0)
  return {
    observationSpace: asSequence ? sequence : box([6, 2]),
    actionSpace: continuous ? box([6], -1, 1) : discrete(6),
    reset,
    step: (action: number) => ({ observation: rows, reward: rewardOf(action), terminated: true, truncated: false }),
  } as unknown as Environment
})

/** What the best choices earn in the episodes that `greedyReturn` plays, which are too few to be typical. */
function bestReturn(): number {
  const environment = makeEnv('Toy/Rows')
  return meanOf(GREEDY_SEEDS.map((seed) => Math.max(...environment.reset({ seed }).observation.filter((_, i) => i % 2 === 0))))
}

for (const [algorithm, steps, options, given, choices] of [
  ['ppo', 2_000, {}, {}, {}],
  ['ppo', 2_000, { asSequence: 1, continuous: 1 }, {}, {}],
  ['ppo', 2_000, { asSequence: 1 }, {}, { memory: 8 }],
  ['a2c', 8_000, {}, {}, { preset: 'default' }],
  ['impala', 12_000, { asSequence: 1 }, { learningRate: 0.005 }, { preset: 'default' }],
  ['apex', 1_500, { asSequence: 1 }, { learningStarts: 200, batchSize: 32 }, { layers: [16] }],
  ['sac', 1_000, { continuous: 1 }, { learningStarts: 200, batchSize: 32, learningRate: 0.003 }, { layers: [16] }],
] as const)
  test(`${algorithm} learns from rows with ${JSON.stringify({ ...options, ...choices })}`, async () => {
    const environment = { id: 'Toy/Rows', options: { ...options, ...('asSequence' in options && { sequenceMaxRows: 8 }) } }
    const settings = defaultSettings(algorithm, environment, steps, given, choices)
    assert.ok(settings.network.heads.some(({ rows }) => rows !== undefined))
    const learner = await trained(settings)
    const mean = await greedyReturn(learner, settings)
    assert.ok(mean > ('continuous' in options ? 0.3 : 0.8 * bestReturn()), `${mean} of ${bestReturn()}`)
    learner.dispose()
  })
