/** An ONNX model with named inputs, fed only as its metadata says, acts as the loaded policy does. Each row of its batch has its own episodes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as ort from 'onnxruntime-web'
import { layout } from '../../../src/engines/layout/layout.ts'
import type { DeclaredSpace } from '../../../src/envs/contract/declared.ts'
import type { Environment } from '../../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import type { Task } from '../../../src/learn/task.ts'
import { encodeOnnx } from '../../../src/policies/exports/onnx.ts'
import type { Description, Key, Tensor } from '../../../src/policies/exports/onnx-description.ts'
import { ownPolicy } from '../../../src/policies/forms/own-policy.ts'
import { policyFacts } from '../../../src/policies/policy-facts.ts'
import type { PolicyFile } from '../../../src/ports/policy.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { product } from '../../../src/util/shapes.ts'
import { assertClose } from '../../learn/helpers.ts'
import { someValues } from '../../support/networks.ts'
import { planOverPreset } from '../../support/task-plan.ts'

ort.env.wasm.numThreads = 1
ort.env.logLevel = 'error'

const STEPS = 12
/** The length of the episodes in each row of the batch. */
const LENGTHS = [3, 5]

const random = seededRandom(1, 'named inputs')
const box = (shape: readonly number[], low = -9, high = 9): DeclaredSpace => ({ kind: 'box', shape, low, high })
const dict = (spaces: Record<string, DeclaredSpace>): DeclaredSpace => ({ kind: 'dict', spaces })
const TORQUES = box([2], 100, 300)

function sample(space: DeclaredSpace): unknown {
  const below = (n: number): number => Math.floor(n * random.uniform())
  if (space.kind === 'dict') return Object.fromEntries(Object.entries(space.spaces).map(([key, part]) => [key, sample(part)]))
  if (space.kind === 'tuple') return space.spaces.map(sample)
  if (space.kind === 'discrete') return (space.start ?? 0) + below(space.n)
  if (space.kind === 'multiBinary') return Array.from({ length: space.n }, () => below(2))
  assert.equal(space.kind, 'box')
  const [low, high] = [space.low, space.high] as [number, number]
  return Array.from({ length: product(space.shape) }, () => low + below(high - low + 1))
}

let count = 0

/** A policy with random weights. */
function policyFor(observationSpace: DeclaredSpace, actionSpace: DeclaredSpace, choices: Partial<Task> = {}): PolicyFile {
  const id = `Named${count++}-v0`
  const step = () => ({ observation: sample(observationSpace), reward: 0, terminated: true, truncated: false, info: {} })
  registerEnv(id, () => ({ observationSpace, actionSpace, reset: step, step }) as unknown as Environment)
  const task = { algorithm: 'ppo', environment: id, environmentOptions: {}, hyperparameters: {}, ...choices }
  const { wrappers: all, network } = planOverPreset(task)
  const wrappers = all.filter(({ id }) => id !== 'normaliseValues')
  const vector = wrapVector(makeVectorEnv(id, 1, task.environmentOptions), wrappers)
  const normalisers = vector.moments
    .map((each) => each.own().mean.length)
    .map((size) => ({
      count: 10,
      mean: Float64Array.from(someValues(size, -2, 2, 1)),
      m2: Float64Array.from(someValues(size, 90, 900, 2)),
    }))
  const replica = { ...task, environment: { id, options: task.environmentOptions }, wrappers, network, normalisers }
  const facts = policyFacts({ ...replica, run: '', version: 1, steps: 1, returnMean: null })
  return { facts, parameters: someValues(layout(facts.network).parameterCount, -0.15, 0.15, 3) }
}

function descriptionIn(model: Uint8Array): Description {
  return JSON.parse(/\{"inputs":[ -~]*\}/.exec(Buffer.from(model).toString('latin1'))![0])
}

const at = (value: unknown, key: Key): unknown => key.reduce((inner, name) => Reflect.get(inner as object, name), value)

function tensorOf({ dtype, shape }: Tensor, rows: readonly unknown[]): ort.Tensor {
  const values = rows.flat().map(Number)
  const data = dtype === 'int64' ? values.map(BigInt) : dtype === 'bool' ? values.map(Boolean) : values
  return new ort.Tensor(dtype, data as never, [rows.length, ...(shape as number[])])
}

function rowOf(tensor: ort.Tensor, row: number): number[] {
  const size = tensor.size / LENGTHS.length
  return Array.from(tensor.data as ArrayLike<number>, Number).slice(row * size, (row + 1) * size)
}

async function assertSameActions(file: PolicyFile, space: DeclaredSpace): Promise<Description> {
  const model = encodeOnnx(file, 'named')
  const [session, about] = [await ort.InferenceSession.create(model), descriptionIn(model)]
  const policies = LENGTHS.map(() => ownPolicy(file))
  let outputs: Readonly<Record<string, ort.Tensor>> = {}
  for (let step = 0; step < STEPS; step++) {
    const rows = LENGTHS.map((length) => ({ observation: sample(space), reward: step - 4, episode_start: step % length === 0 }))
    const isFresh = LENGTHS.map((length) => step % (length * (file.facts.trialEpisodes ?? 1)) === 0)
    const given = about.inputs.map((input) => {
      const values = rows.map((row) => at(row, input.key ? ['observation', ...input.key] : [input.name]))
      return [input.name, tensorOf(input, values)]
    })
    const state = about.state.map((each) => {
      const values = isFresh.map((zeros, row) => (zeros ? Array(each.shape[0] as number).fill(0) : rowOf(outputs[each.next]!, row)))
      return [each.name, tensorOf(each, values)]
    })
    outputs = await session.run(Object.fromEntries([...given, ...state]))
    for (const [row, { observation, reward, episode_start: episodeStart }] of rows.entries()) {
      const action = policies[row]!.act(observation as never, { deterministic: true, reward, episodeStart })
      for (const { name, key } of about.actions) {
        const expected = at(action, key!) as number | Float32Array
        assertClose(rowOf(outputs[name]!, row), typeof expected === 'number' ? [expected] : [...expected], 1e-5, 1e-5)
      }
    }
  }
  await session.release()
  return about
}

const ROBOT = dict({ front: box([3, 8, 10], 0, 255), arm: { kind: 'tuple', spaces: [box([3]), { kind: 'discrete', n: 3, start: -1 }] } })
const MIXED = dict({ gear: { kind: 'discrete', n: 4, start: 1 }, torques: TORQUES })

const CASES: Readonly<Record<string, readonly [DeclaredSpace, DeclaredSpace, Partial<Task>, state: readonly string[]]>> = {
  'a vector': [box([4]), TORQUES, {}, []],
  'a stack of a camera beside readings': [ROBOT, MIXED, { frameStack: 3 }, ['history']],
  'a stack of readings, for SAC': [dict({ a: box([2]), b: box([3]) }), TORQUES, { algorithm: 'sac', frameStack: 2 }, ['history']],
  'a board with its planes first, and a GRU': [box([2, 6, 6], 0, 1), TORQUES, { memory: 5, frameStack: 2 }, ['history', 'memory']],
  'a table': [dict({ clock: box([1]), jobs: box([6, 3]) }), { kind: 'discrete', n: 6 }, { observationLayout: 'table' }, []],
  'a mask in the observation, for DQN': [
    dict({ a: box([2]), actionMask: { kind: 'multiBinary', n: 5 } }),
    { kind: 'discrete', n: 5 },
    { algorithm: 'apex' },
    [],
  ],
  'a camera between readings and a table': [
    dict({ arm: box([3]), camera: box([8, 10], 0, 255), jobs: box([6, 3]) }),
    TORQUES,
    { observationLayout: 'table' },
    ['history'],
  ],
  'the last actions': [ROBOT, MIXED, { actionHistory: 3 }, ['history', 'last_action']],
  'the last action beside a single camera': [box([3, 8, 10], 0, 255), TORQUES, { actionHistory: 1, frameStack: 1 }, ['last_action']],
  'a transposed copy of a table, before the last action': [
    dict({ clock: box([1]), jobs: box([6, 3]) }),
    TORQUES,
    {
      wrappers: [
        { id: 'copyPart', options: { part: 1 } },
        { id: 'table', options: { part: 2, turned: 1 } },
        { id: 'lastAction', options: {} },
      ],
    },
    ['last_action'],
  ],
  'trials of two episodes': [box([3]), MIXED, { memory: 5, environmentOptions: { trialEpisodes: 2 } }, ['memory', 'last_action']],
}

for (const [name, [observations, actions, choices, state]] of Object.entries(CASES)) {
  test(name, async () => {
    const about = await assertSameActions(policyFor(observations, actions, choices), observations)
    assert.deepEqual(
      about.state.map((each) => each.name),
      state,
    )
    assert.notEqual(about.actions.length, 0)
  })
}

test('a camera beside readings adds no constants for each pixel', () => {
  const file = policyFor(dict({ arm: box([3]), camera: box([64, 64, 3], 0, 255) }), TORQUES, { frameStack: 4 })
  // One float32 for each value of the stack would take 196,608 bytes.
  assert.ok(encodeOnnx(file, 'named').length - file.parameters.byteLength < 20_000)
})

test('a policy that needs sampling names its sampled action as the one to take', () => {
  const { facts, parameters } = policyFor(box([4]), TORQUES)
  const { actions } = descriptionIn(encodeOnnx({ facts: { ...facts, needsSampling: true }, parameters }, 'named'))
  assert.deepEqual(actions, [{ name: 'sampled_action', dtype: 'float32', shape: [2], key: [] }])
})

test('a policy without one observation space keeps its flat input, and is refused named ones', () => {
  const { facts, parameters } = policyFor(box([4]), TORQUES)
  const { declaredSpaces = [], ...older } = facts
  for (const [changed, message] of [
    [older, /because its file does not describe the environment's spaces\. Use the flat input, or /],
    [{ ...facts, declaredSpaces: [...declaredSpaces, ...declaredSpaces] }, /because its agents have different spaces/],
  ] as const) {
    assert.throws(() => encodeOnnx({ facts: changed, parameters }, 'named'), { code: 'bad_policy', message })
    assert.deepEqual(descriptionIn(encodeOnnx({ facts: changed, parameters })).inputs, [
      { name: 'observation', dtype: 'float32', shape: [4] },
    ])
  }
})
