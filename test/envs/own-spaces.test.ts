import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { actionForm } from '../../src/envs/javascript/adapting/acting.ts'
import { observationForm } from '../../src/envs/javascript/adapting/observing.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'

/** [3, 8, 9]: channels first; its pixel (row, column) of channel c is 100 c + 10 row + column. */
const planes = Uint8Array.from({ length: 3 * 8 * 9 }, (_, i) => 100 * Math.floor(i / 72) + 10 * Math.floor((i % 72) / 9) + (i % 9))

const SEEN: readonly [string, unknown, unknown, { shape: number[]; row: number[]; parts?: string[] }][] = [
  ['discrete with a start', { kind: 'discrete', n: 3, start: 5 }, 6, { shape: [3], row: [0, 1, 0] }],
  ['several choices', { kind: 'multiDiscrete', n: [2, 3] }, Int32Array.of(1, 2), { shape: [5], row: [0, 1, 0, 0, 1] }],
  ['bits', { kind: 'multiBinary', n: 3 }, [true, false, 1], { shape: [3], row: [1, 0, 1] }],
  ['a number alone', { kind: 'box', shape: [], low: 0, high: 9 }, 4, { shape: [1], row: [4] }],
  ['a table of rows', { kind: 'box', shape: [2, 2], low: -9, high: 9 }, [[1, 2], Float64Array.of(3, 4)], { shape: [4], row: [1, 2, 3, 4] }],
  ['three dimensions', { kind: 'box', shape: [1, 2, 1], low: 0, high: 1 }, Float32Array.of(0, 1), { shape: [1, 2, 1], row: [0, 1] }],
  [
    'nested spaces',
    {
      kind: 'dict',
      spaces: {
        arm: {
          kind: 'tuple',
          spaces: [
            { kind: 'discrete', n: 2 },
            { kind: 'box', shape: [2], low: [0, 0], high: [1, 2] },
          ],
        },
        camera: { kind: 'box', shape: [2, 2], low: 0, high: 1, picture: true },
      },
    },
    { camera: [0, 1, 1, 0], arm: [1, [0.5, 2]] },
    { shape: [8], row: [0, 1, 0.5, 2, 0, 1, 1, 0], parts: ['arm.0 vector 2', 'arm.1 vector 2', 'camera picture 2,2,1'] },
  ],
]

for (const [name, space, value, { shape, row, parts = [] }] of SEEN) {
  test(`an observation becomes one row: ${name}`, () => {
    const form = observationForm(space)
    assert.deepEqual([...form.space.shape], shape)
    assert.deepEqual([...form.row(value)], row)
    assert.deepEqual(
      (form.space.parts ?? []).map((part) => `${part.name} ${part.kind} ${part.shape}`),
      parts,
    )
    assert.equal(form.space.low.length, row.length)
  })
}

test('a picture is found by its bytes and size, and laid out with its channels last', () => {
  const { space, row } = observationForm({ kind: 'box', shape: [3, 8, 9], low: 0, high: 255 })
  assert.deepEqual(space.shape, [8, 9, 3])
  assert.deepEqual(space.parts, [{ name: 'observation', kind: 'picture', shape: [8, 9, 3], channelsFirst: true }])
  const seen = row(planes)
  assert.deepEqual([...seen.subarray(0, 6)], [0, 100, 200, 1, 101, 201])
  assert.deepEqual([...seen.subarray(-3)], [78, 178, 278 % 256])
  for (const other of [
    { shape: [7, 9], high: 255 },
    { shape: [8, 8, 3], high: 1 },
    { shape: [8, 8], high: 255, picture: false },
  ])
    assert.equal(observationForm({ kind: 'box', low: 0, ...other }).space.parts, undefined)
  assert.deepEqual(observationForm({ kind: 'box', shape: [84, 84], low: 0, high: 255 }).space.shape, [84, 84, 1])
})

test('a row that needs no change is passed on as it is', () => {
  const value = Float32Array.of(1, 2)
  assert.equal(observationForm({ kind: 'box', shape: [2], low: 0, high: 9 }).row(value), value)
})

const ACTED: readonly [string, unknown, object, number | number[], unknown][] = [
  ['discrete with a start', { kind: 'discrete', n: 3, start: -1 }, { kind: 'discrete', n: 3 }, 0, -1],
  ['several choices', { kind: 'multiDiscrete', n: [3, 2], start: [0, 5] }, { kind: 'composite', choices: [3, 2] }, [2, 1], [2, 6]],
  ['bits', { kind: 'multiBinary', n: 2 }, { kind: 'composite', choices: [2, 2] }, [0, 1], [0, 1]],
  ['one choice in a list', { kind: 'multiDiscrete', n: [4] }, { kind: 'discrete', n: 4 }, 3, [3]],
  [
    'numbers in an object',
    { kind: 'dict', spaces: { gas: { kind: 'box', shape: [1], low: 0, high: 1 }, wheel: { kind: 'box', shape: [2], low: -1, high: 1 } } },
    { kind: 'box', shape: [3] },
    [0.5, -1, 1],
    { gas: Float32Array.of(0.5), wheel: Float32Array.of(-1, 1) },
  ],
  [
    'choices come first in a row, wherever they stand',
    {
      kind: 'dict',
      spaces: {
        aim: { kind: 'box', shape: [2], low: -1, high: 1 },
        moves: {
          kind: 'tuple',
          spaces: [
            { kind: 'discrete', n: 4 },
            { kind: 'multiBinary', n: 2 },
          ],
        },
      },
    },
    { kind: 'composite', choices: [4, 2, 2] },
    [3, 0, 1, 0.25, -0.5],
    { aim: Float32Array.of(0.25, -0.5), moves: [3, [0, 1]] },
  ],
]

for (const [name, space, core, action, native] of ACTED) {
  test(`an action becomes what step expects: ${name}`, () => {
    const form = actionForm(space)
    assert.partialDeepStrictEqual(form.space, core)
    assert.deepEqual(form.native(typeof action === 'number' ? action : Float32Array.from(action)), native)
  })
}

test('what lies between the bounds as float32 lies between the declared ones', () => {
  const { space } = actionForm({ kind: 'box', shape: [3], low: [-0.1, 0.1, 0], high: [-0.05, 0.7, 0.1] })
  assert.ok(space.kind === 'box')
  const [low, high] = [[...space.low], [...space.high]]
  assert.ok(low[0]! >= -0.1 && low[1]! >= 0.1 && high[0]! <= -0.05 && high[1]! <= 0.7 && high[2]! <= 0.1, `${low} ${high}`)
  assert.ok(low.every((value, i) => Math.abs(value - [-0.1, 0.1, 0][i]!) < 1e-7))
})

test('masks are taken as one list, or in the form of the space', () => {
  const single = actionForm({ kind: 'discrete', n: 3 })
  assert.deepEqual([...single.mask([true, false, true], false)], [1, 0, 1])
  assert.deepEqual([...single.mask(undefined, false)], [1, 1, 1])
  const several = actionForm({
    kind: 'dict',
    spaces: { a: { kind: 'multiDiscrete', n: [2, 2] }, b: { kind: 'discrete', n: 2 } },
  })
  assert.deepEqual([...several.mask([0, 1, 1, 0, 1, 1], false)], [0, 1, 1, 0, 1, 1])
  assert.deepEqual(
    [
      ...several.mask(
        {
          a: [
            [0, 1],
            [7, 0],
          ],
        },
        false,
      ),
    ],
    [0, 1, 1, 0, 1, 1],
  )
  assert.deepEqual([...several.mask([1, 1, 0, 0, 1, 1], false)], [1, 1, 1, 0, 1, 1])
  assert.deepEqual([...several.mask([1, 1, 0, 0, 1, 1], true)], [1, 1, 1, 1, 1, 1])
  assert.throws(() => single.mask([1, 1], false), { code: 'action_mask' })
})

test('what cannot be learned from is refused in a sentence', () => {
  const refused: [unknown, RegExp][] = [
    [undefined, /^observationSpace must be a space, such as \{ kind: 'discrete', n: 4 \}/],
    [{ kind: 'text', maxLength: 3 }, /^observationSpace is of the kind text, which cannot be learned from; say the same with discrete, /],
    [{ kind: 'dict', spaces: {} }, /^observationSpace\.spaces must hold at least one space\.$/],
    [
      { kind: 'dict', spaces: { a: { kind: 'discrete' } } },
      /^observationSpace\.spaces\.a\.n must be an integer of at least 1, but it is undefined\.$/,
    ],
    [{ kind: 'box', shape: [2], low: [0], high: 1 }, /^observationSpace\.low must be a number, or a list of 2, but it is a list of 1\.$/],
    [{ kind: 'box', shape: [1e4, 1e4], low: 0, high: 1 }, /^observationSpace has 100000000 numbers, over the limit of 4194304/],
    [
      { kind: 'discrete', n: 1e5 },
      /^"observation" in observationSpace has 100000 categories, over the limit of 65536; say the same with coordinates/,
    ],
    [{ kind: 'multiBinary', n: 2 ** 40 }, /^observationSpace has 1099511627776 numbers, over the limit of 4194304/],
    [{ kind: 'multiDiscrete', n: 3 }, /^observationSpace\.n must be a list, such as \[3, 3\], but it is 3\.$/],
  ]
  for (const [space, message] of refused) assert.throws(() => observationForm(space), { code: 'space', message })
  const form = observationForm({ kind: 'dict', spaces: { a: { kind: 'discrete', n: 2 }, b: { kind: 'box', shape: [2], low: 0, high: 1 } } })
  const bad: [unknown, RegExp][] = [
    [{ a: 2, b: [0, 0] }, /returned 2 as "a", which is none of 0 to 1/],
    [{ a: 0, b: [0] }, /returned "b" of 1 numbers, but its space has 2/],
    [{ a: 0 }, /returned an observation without "b"/],
    [{ a: 0, b: [0, Number.NaN] }, /^Element 1 in "b" of the environment's observation is NaN, not a finite number\.$/],
    [{ a: 0, b: [1e30, 0] }, /^Element 0 in "b" .* is 1.*e\+30, too large to learn from\.$/],
  ]
  for (const [value, message] of bad) assert.throws(() => form.row(value), { code: 'observation', message })
})

test('nested lists must have the axes of their box, which may be merged or of length 1', () => {
  const nested = ([length, ...rest]: number[]): unknown => (length ? Array.from({ length }, () => nested(rest)) : 0)
  const form = observationForm({ kind: 'dict', spaces: { view: { kind: 'box', shape: [3, 8, 9], low: 0, high: 255 } } })
  const row = (...axes: number[]) => form.row({ view: nested(axes) })
  for (const good of [row(3, 8, 9), row(216), row(3, 72), row(24, 9), row(1, 3, 8, 9, 1)]) assert.equal(good.length, 216)
  assert.throws(() => row(3, 9, 8), { code: 'observation', message: /"view" of shape \[3,9,8\], but its space has \[3,8,9\]/ })
  assert.throws(() => row(8, 9, 3), { code: 'observation' })
})

test('an action space that no network can have is refused with its size', () => {
  const message = /^actionSpace has 1000000000 actions, over the limit of 4194304;/
  assert.throws(() => actionForm({ kind: 'discrete', n: 1e9 }), { code: 'space', message })
})

test('agents of one environment are rows of the vector, and each terminates by itself', () => {
  registerEnv('Test/Team-v0', () => {
    let t = 0
    const look = () => [
      [t, 0],
      [t, 1],
    ]
    return {
      agents: 2,
      observationSpace: { kind: 'box', shape: [2], low: 0, high: 9 },
      actionSpace: { kind: 'multiDiscrete', n: [2, 3] },
      reset: () => {
        t = 0
        return { observation: look(), info: { actionMask: [[1, 1, 1, 0, 1], undefined] } }
      },
      step: (actions: readonly (readonly number[])[]) => {
        t++
        return { observation: look(), reward: actions.map(([a, b]) => 10 * a! + b!), terminated: [true, t === 2], truncated: false }
      },
    }
  })
  const vector = makeVectorEnv('Test/Team-v0', 2, { maxEpisodeSteps: 9 }, { first: 0, tell: assert.fail })
  assert.equal(vector.count, 4)
  const out = allocateBuffers(vector)
  const masks = vector.actionMasks!
  vector.reset(0, out.observations)
  assert.deepEqual([...out.observations], [0, 0, 0, 1, 0, 0, 0, 1])
  assert.deepEqual([...masks.observations.subarray(0, 10)], [1, 1, 1, 0, 1, 1, 1, 1, 1, 1])
  const actions = Float32Array.of(0, 1, 1, 2, 1, 0, 0, 0)
  vector.step(actions, out)
  assert.deepEqual([...out.rewards], [1, 12, 10, 0])
  assert.deepEqual([...out.terminated, ...vector.team!.over], [1, 0, 1, 0, 0, 0, 0, 0])
  assert.deepEqual([...masks.observations], Array(20).fill(1))
  vector.step(actions, out)
  assert.deepEqual([...out.terminated], [1, 1, 1, 1])
  assert.deepEqual([...out.rewards, ...vector.team!.absent], [0, 12, 0, 0, 1, 0, 1, 0])
  assert.deepEqual([...out.finalObservations.subarray(0, 4)], [0, 0, 2, 1])
  assert.deepEqual([...out.observations.subarray(0, 4)], [0, 0, 0, 1])
})
