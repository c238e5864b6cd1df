/** The history of a policy: which parts a new run stacks, and that training, demonstrations and saved policies see the same last actions. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { describedVector } from '../../src/envs/rehearsal/fit/described.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { wrapEpisodes } from '../../src/learn/demonstrations/wrapped.ts'
import { ForwardPass } from '../../src/learn/networks/forward.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import type { Task } from '../../src/learn/task.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import { Faults } from '../../src/settings/faults.ts'
import { taskChoices } from '../../src/settings/task-choices.ts'
import { observationsOf } from '../support/demonstrations.ts'
import { planOverPreset } from '../support/task-plan.ts'

const ID = 'Toy/History'
const open = (...shape: number[]) => ({ kind: 'box', shape, low: -Infinity, high: Infinity }) as const
const SPACES = {
  joints: open(2),
  achieved_goal: open(1),
  desired_goal: open(1),
  rows: open(6, 3),
  camera: { kind: 'box', shape: [12, 12, 1], low: 0, high: 255, dtype: 'uint8' },
} as const
const ACTIONS = {
  valve: { kind: 'box', shape: [1], low: 10, high: 30 },
  gear: { kind: 'discrete', n: 3 },
} as const

/** Every reading is the number of steps so far, and an episode has three steps. */
registerEnv(ID, ({ sensors = 'joints', action = 'valve' }) => {
  const names = String(sensors).split(' ') as (keyof typeof SPACES)[]
  let steps = 0
  const sizeOf = (name: keyof typeof SPACES) => SPACES[name].shape.reduce((size: number, side) => size * side, 1)
  const look = () => Object.fromEntries(names.map((name) => [name, new Float32Array(sizeOf(name)).fill(steps)]))
  return {
    observationSpace: { kind: 'dict', spaces: Object.fromEntries(names.map((name) => [name, SPACES[name]])) },
    actionSpace: ACTIONS[action as keyof typeof ACTIONS],
    reset() {
      steps = 0
      return { observation: look() }
    },
    step() {
      steps++
      return { observation: look(), reward: 0, terminated: false, truncated: steps === 3 }
    },
  }
})

function planned(environmentOptions: Task['environmentOptions'], more: Partial<Task> = {}) {
  return planOverPreset({ algorithm: 'ppo', environment: ID, environmentOptions, hyperparameters: {}, ...more })
}

/** The frames of each part, in the order of `sensors`. */
function framesOf(sensors: string, more: Partial<Task> = {}): number[] {
  const { parts } = wrapVector(describedVector(ID, { sensors }), planned({ sensors }, more).wrappers).observationSpace
  return sensors.split(' ').map((name) => parts!.find((part) => part.name === name)!.frames ?? 1)
}

test('a stack covers the joints beside a camera, unless the user names its parts', () => {
  assert.deepEqual(framesOf('camera joints'), [4, 4])
  assert.deepEqual(framesOf('camera joints', { algorithm: 'sac', frameStack: 2 }), [2, 2])
  assert.deepEqual(framesOf('camera joints', { frameStack: { joints: 3 } }), [1, 3])
  assert.throws(() => framesOf('camera joints', { frameStack: { joint: 3 } }), {
    code: 'usage',
    message: /"joint".*parts are camera, joints/,
  })
})

test('beside a camera, a table and the goals of hindsight replay are not stacked', () => {
  assert.deepEqual(framesOf('camera joints rows', { observationLayout: 'table' }), [4, 4, 1])
  const goals = 'achieved_goal camera desired_goal joints'
  assert.deepEqual(framesOf(goals, { algorithm: 'sac', hyperparameters: { hindsight: true } }), [1, 4, 1, 4])
  assert.deepEqual(framesOf(goals, { algorithm: 'sac', hyperparameters: { hindsight: false } }), [4, 4, 4, 4])
})

test('a stored stack of images alone keeps its meaning, also if its command is repeated', () => {
  const sensors = 'camera joints'
  const source = planned({ sensors }, { wrappers: [{ id: 'frameStack', options: { frames: 4 } }] })
  assert.deepEqual(source.network.input, [4 * 144 + 2])
  for (const more of [{}, { frameStack: 4 }]) {
    const { wrappers, network } = planned({ sensors }, { source, ...more })
    assert.deepEqual([wrappers.filter(({ id }) => id === 'frameStack'), network.input], [source.wrappers, source.network.input])
  }
  assert.deepEqual(framesOf(sensors, { network: source.network }), [4, 1])
})

test('the parts of a stack are named in a text, a list or a map', () => {
  const read = (frameStack: string) => taskChoices({ frameStack }, new Faults([])).frameStack
  for (const text of ['camera, arm.joints:8', '["camera","arm.joints:8"]', '{"camera":4,"arm.joints":8}'])
    assert.deepEqual(read(text), { camera: 4, 'arm.joints': 8 })
  for (const text of ['camera:0', 'camera:many', '{}', ':4', '{"camera":2.5}']) assert.equal(read(text), undefined)
})

/** The last `size` values of each observation and final observation that `actions` lead to. */
function historyOf(action: string, algorithm: string, size: number, actions: readonly (Float32Array | Int32Array)[]) {
  const env = wrapVector(makeVectorEnv(ID, 1, { action }), planned({ action }, { algorithm, actionHistory: 2 }).wrappers)
  const out = allocateBuffers(env)
  env.reset(1, out.observations)
  const seen = [[...out.observations.slice(-size)]]
  for (const each of actions) {
    env.step(each, out)
    if (out.truncated[0]) seen.push([...out.finalObservations.slice(-size)])
    seen.push([...out.observations.slice(-size)])
  }
  return seen.map(String).join(' | ')
}

test("the last actions begin as zeros, and are clipped in the policy's scale or one-hot", () => {
  const valves = [0.5, -7, 0.25, 1].map((value) => Float32Array.of(value))
  for (const algorithm of ['ppo', 'sac'])
    assert.equal(historyOf('valve', algorithm, 2, valves), '0,0 | 0,0.5 | 0.5,-1 | -1,0.25 | 0,0 | 0,1')
  assert.equal(historyOf('gear', 'apex', 6, [Int32Array.of(2), Int32Array.of(0)]), '0,0,0,0,0,0 | 0,0,0,0,0,1 | 0,0,1,1,0,0')
})

test('the last actions leave the normaliser and the convolutions of a preset as they are', () => {
  for (const algorithm of ['ppo', 'sac'])
    assert.deepEqual(planned({}, { algorithm, actionHistory: 3 }).normaliserSizes, planned({}, { algorithm }).normaliserSizes)
  const { network } = planned({}, { environment: 'MinAtar/Breakout-v0', actionHistory: 2 })
  assert.deepEqual([network.parts![0]!.shape, network.parts![0]!.layers[0]!.kind], [[10, 10, 4], 'conv'])
  assert.ok(layout(network).parameterCount > 0)
})

test('demonstrations show the recorded actions', () => {
  const episode = {
    observe: (step: number, into: Float32Array, row: number): void => into.set([step, step], 2 * row),
    actions: Float32Array.of(25, 10),
    rewards: new Float32Array(2),
  } as Parameters<typeof wrapEpisodes>[0][number]
  for (const algorithm of ['ppo', 'sac']) {
    const [played] = wrapEpisodes(
      [episode],
      { ...describedVector(ID, {}), masked: false },
      planned({}, { algorithm, actionHistory: 2 }),
    ).episodes
    assert.deepEqual([...observationsOf(played!, 4).filter((_, i) => i % 4 >= 2)], [0, 0, 0, 0.5, 0.5, -1])
  }
})

for (const [algorithm, action] of [
  ['ppo', 'valve'],
  ['ppo', 'gear'],
  ['sac', 'valve'],
] as const)
  test(`a saved ${algorithm} policy that samples a ${action} gives its network what the wrappers give`, () => {
    const options = { sensors: 'camera joints', action }
    const plan = planned(options, { algorithm, actionHistory: 2, frameStack: { camera: 2, joints: 3 } })
    const wrappers = plan.wrappers.filter(({ id }) => !id.startsWith('normalise'))
    const origin = { algorithm, run: '', version: 0, steps: 1, returnMean: null, normalisers: [] }
    const facts = policyFacts({ ...origin, network: plan.network, wrappers, environment: { id: ID, options } })
    const parameters = initialParameters(facts.network, 1)
    const forward = new ForwardPass(facts, parameters)
    let input: number[] = []
    const run = (x: Float32Array): void => {
      input = [...x]
      forward.run(x)
    }
    const policy = policyOf({ facts, parameters }, { pass: { run, output: (name) => forward.output(name) } })
    const env = wrapVector(makeVectorEnv(ID, 1, options), wrappers)
    const out = allocateBuffers(env)
    env.reset(1, out.observations)
    for (let step = 0; step < 7; step++) {
      const observation = new Float32Array(146).fill(step % 3)
      policy.act(observation, { episodeStart: step % 3 === 0 })
      for (const [i, value] of out.observations.entries()) assert.ok(Math.abs(value - input[i]!) < 1e-6, `element ${i} in step ${step}`)
      env.step(action === 'gear' ? Int32Array.from(policy.sampled) : policy.sampled, out)
    }
  })
