/** A policy that is fitted to an observation with other parts computes the same outputs, because its inputs are matched by name. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { OFFSETS } from '../../src/envs/contract/options/offsets.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { probeSpaces } from '../../src/envs/rehearsal/fit/spaces.ts'
import { normalisersByWrapper } from '../../src/envs/wrappers/wrap.ts'
import { inheritedWeights } from '../../src/learn/defaults/inherited.ts'
import { withPartsOf } from '../../src/learn/defaults/inherited-inputs.ts'
import { takeOver } from '../../src/learn/networks/initial-slices.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import type { Task } from '../../src/learn/task.ts'
import type { TaskPlan } from '../../src/learn/task-plan.ts'
import { initialiseFrom } from '../../src/peer/joining/create.ts'
import { ownPolicy } from '../../src/policies/forms/own-policy.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import type { InitialWeights } from '../../src/ports/tensors.ts'
import { choiceText } from '../../src/settings/choice-text.ts'
import { seededRandom } from '../../src/util/random.ts'
import { planOverPreset } from '../support/task-plan.ts'

const ID = 'Toy/Sensors'
const open = (size: number) => ({ kind: 'box', shape: [size], low: -Infinity, high: Infinity }) as const
const image = (side: number) => ({ kind: 'box', shape: [side, side, 1], low: 0, high: 255, dtype: 'uint8' }) as const
const SPACES = {
  joints: open(2),
  arm: open(2),
  barometer: open(1),
  flags: { kind: 'box', shape: [3], low: 0, high: 1 },
  gear: { kind: 'discrete', n: 3 },
  camera: image(16),
  back: image(12),
} as const
type Sensor = keyof typeof SPACES

/** What the `sensors` read in a step. `arm` is another name for `joints`. */
function readings(sensors: readonly Sensor[], step: number) {
  const read = (name: Sensor) => {
    const [random, space] = [seededRandom(name === 'arm' ? 'joints' : name, step), SPACES[name]]
    if (space.kind === 'discrete') return random.below(3)
    const length = space.shape.reduce((size: number, side) => size * side, 1)
    return space.high === 255 ? Uint8Array.from({ length }, () => random.below(256)) : Array.from({ length }, () => random.uniform())
  }
  return Object.fromEntries(sensors.map((name) => [name, read(name)]))
}

registerEnv(ID, ({ sensors: listed }) => {
  const sensors = String(listed).split(' ') as Sensor[]
  return {
    observationSpace: { kind: 'dict', spaces: Object.fromEntries(sensors.map((name) => [name, SPACES[name]])) },
    actionSpace: { kind: 'box', shape: [2], low: -1, high: 1 },
    reset: () => ({ observation: readings(sensors, 0) }),
    step: () => ({ observation: readings(sensors, 1), reward: 0, terminated: true, truncated: false }),
  }
})

function taskOf(sensors: string, more: Partial<Task> = {}): Task {
  const environmentOptions = { sensors, ...more.environmentOptions }
  return { algorithm: 'ppo', environment: ID, hyperparameters: {}, ...more, environmentOptions }
}

/** Random weights and statistics stand for training. */
function trained(task: Task): InitialWeights & { readonly plan: TaskPlan } {
  const [plan, random] = [planOverPreset(task), seededRandom('trained')]
  const parameters = initialParameters(plan.network, 1).map((value) => value + (random.uniform() - 0.5) / 10)
  const slices = layout(plan.network).slices
  const values = (length: number) => Float64Array.from({ length }, () => 0.2 + random.uniform())
  const { environmentOptions: options } = task
  return {
    plan,
    tensors: Object.fromEntries(
      slices.map(({ name, shape, offset, length }) => [name, { shape, data: parameters.slice(offset, offset + length) }]),
    ),
    normalisers: plan.normaliserSizes.map((size) => ({ count: 2, mean: values(size), m2: values(size) })),
    architecture: plan,
    environment: { id: ID, version: '1', options, ...probeSpaces(ID, options) },
  }
}

/** The greedy actions in six steps, and the parts of the network that `weights` lack. */
function acting(task: Task, plan: TaskPlan, weights: InitialWeights) {
  const { tensors, normalisers } = inheritedWeights(weights, plan, undefined)
  const { parameters, left } = takeOver(layout(plan.network).slices, initialParameters(plan.network, 2), tensors)
  const origin = { algorithm: task.algorithm, run: '', version: 0, steps: 1, returnMean: null }
  const sized = normalisers.map((one, i) =>
    one.count > 0 ? one : { ...one, mean: new Float64Array(plan.normaliserSizes[i]!), m2: new Float64Array(plan.normaliserSizes[i]!) },
  )
  const facts = policyFacts({ ...origin, ...plan, environment: { id: ID, options: task.environmentOptions }, normalisers: sized })
  const policy = ownPolicy({ facts, parameters: parameters.slice(0, layout(facts.network).parameterCount) })
  const sensors = String(task.environmentOptions.sensors).split(' ') as Sensor[]
  const actions = [0, 1, 2, 3, 4, 5].flatMap((step) => [...(policy.act(readings(sensors, step), { deterministic: true }) as Float32Array)])
  return { actions, left }
}

function tuned(before: Task, after: Task) {
  const weights = trained(before)
  const fitted = withPartsOf(weights, after)!
  const plan = planOverPreset({ ...after, source: fitted.weights.architecture! })
  return { weights, fitted, plan, expected: acting(before, weights.plan, weights).actions, ...acting(after, plan, fitted.weights) }
}

test('after the note on new sensors, no warning lists their layers or their spaces', async () => {
  const after = taskOf('back barometer camera')
  const { fitted, plan } = tuned(taskOf('camera'), after)
  const { slices, parameterCount } = layout(plan.network)
  const environment = { ...fitted.weights.environment, ...probeSpaces(ID, after.environmentOptions) }
  const learner = { describe: () => ({ slices }), adopt: async () => {} }
  const run = { learner, initial: new Float32Array(parameterCount), normaliserSizes: plan.normaliserSizes, manifest: { environment } }
  const warnings: string[] = []
  await initialiseFrom(run as never, inheritedWeights(fitted.weights, plan, undefined), 'old', (_, message) => warnings.push(message))
  assert.match(fitted.note, /back is new.*barometer is new/)
  assert.deepEqual(warnings, [])
})

test('the start gives the layers of each camera apart', () => {
  const task = taskOf('back camera joints')
  const { settings } = choiceText({ ...task, asked: { given: {}, sets: [] } } as never, planOverPreset(task) as never)
  assert.match(settings, /; back \(CNN 16, MLP 128\), camera \(CNN 16-32, MLP 128\), then MLP 64-64$/)
})

const SAME: readonly (readonly [before: string, after: string, settings: Partial<Task>, added?: Partial<Task>])[] = [
  ['joints', 'barometer gear joints', { frameStack: 4 }],
  ['flags', 'barometer flags', { memory: 8 }],
  ['flags joints', 'arm flags', {}],
  ['joints', 'barometer joints', { algorithm: 'sac', frameStack: 2 }],
  ['joints', 'barometer joints', { environmentOptions: { [OFFSETS]: [[1, 0.5]] } }],
  ['camera', 'back barometer camera', {}],
  ['camera', 'barometer camera', { algorithm: 'sac' }],
  ['camera joints', 'back barometer camera joints', { algorithm: 'sac' }],
  ['joints', 'camera joints', { algorithm: 'sac' }],
  ['camera joints', 'barometer camera joints', {}],
  ['joints', 'camera joints', {}],
  ['joints', 'camera joints', { frameStack: 3 }],
  ['joints', 'camera joints', { algorithm: 'sac', frameStack: 3, actionHistory: 2 }],
  ['camera joints', 'barometer camera arm', { frameStack: { joints: 2 } }],
  ['joints', 'joints', {}, { actionHistory: 3 }],
  ['joints', 'joints', { algorithm: 'sac', actionHistory: 1 }, { actionHistory: 3, frameStack: 2 }],
  ['camera', 'camera', {}, { actionHistory: 2 }],
  ['camera', 'camera', { frameStack: 2 }, { frameStack: 3 }],
  ['camera', 'camera', { algorithm: 'sac', frameStack: 1 }, { frameStack: 2 }],
  ['camera joints', 'camera joints', { frameStack: { camera: 2 } }, { frameStack: 4 }],
]

for (const [before, after, settings, chosen] of SAME)
  test(`a policy for ${before} with ${JSON.stringify(settings)} acts as before with ${after} and ${JSON.stringify(chosen ?? {})}`, () => {
    const { algorithm = 'ppo', memory } = settings
    const { expected, actions, left } = tuned(taskOf(before, settings), taskOf(after, { algorithm, ...(memory && { memory }), ...chosen }))
    assert.ok(new Set(expected).size > 6, 'constant actions would prove nothing')
    for (const [i, action] of actions.entries()) assert.ok(Math.abs(action - expected[i]!) < 1e-5, `${action} for ${expected[i]}`)
    const added = after.split(' ').filter((name) => !before.includes(name))
    assert.deepEqual(
      left.filter((slice) => !added.some((name) => slice.includes(`part/${name}/`))),
      [],
    )
  })

test("SAC's critics keep their weights for the old sensor and the action", () => {
  const { weights, fitted } = tuned(taskOf('joints', { algorithm: 'sac' }), taskOf('barometer joints', { algorithm: 'sac' }))
  const [before, after] = [weights, fitted.weights].map(({ tensors }) => tensors['critics/q1/dense1/kernel']!)
  assert.deepEqual([...after!.data], [...Array(before!.shape[1]).fill(0), ...before!.data])
})

test('a new sensor is normalised by the range that the rehearsal saw, and the user hears what was matched', () => {
  const survey = { ranges: [[0, 970, 1_030]] } as never
  const { fitted, plan } = tuned(taskOf('flags gear joints', { frameStack: 4 }), taskOf('barometer arm', { survey }))
  const at = plan.wrappers.findIndex(({ id }) => id === 'normaliseObservations')
  const { count, mean, m2 } = normalisersByWrapper(plan.wrappers, fitted.weights.normalisers)[at]![0]!
  assert.deepEqual([plan.network.input, mean[0], m2[0]! / count], [[12], 1_000, 300])
  assert.match(fitted.note, /barometer is new.*arm takes the weights of joints; flags is gone.*gear is gone/)
  assert.match(tuned(taskOf('joints', { frameStack: 4 }), taskOf('joints', { frameStack: 2 })).fitted.note, /joints loses frames/)
})

test('the same parts need no matching, and a policy whose parts are all gone still passes on its stack', () => {
  const weights = trained(taskOf('joints', { frameStack: 4 }))
  for (const sensors of ['joints', 'flags']) assert.equal(withPartsOf(weights, taskOf(sensors)), null)
  assert.deepEqual(planOverPreset(taskOf('flags', { source: weights.plan })).network.input, [12])
})
