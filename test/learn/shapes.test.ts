/** Networks follow from the observation, from what the user chose, and from the policy that a run starts from. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Environment } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { inheritedWeights } from '../../src/learn/defaults/inherited.ts'
import type { Task } from '../../src/learn/task.ts'
import { planTask, type TaskPlan } from '../../src/learn/task-plan.ts'
import { inputNormalisations } from '../../src/policies/exports/normalisation.ts'
import { stagesOf } from '../../src/policies/observing.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { findingsOf } from '../support/rehearsal.ts'
import { planOverPreset } from '../support/task-plan.ts'

type Cell = (index: number, step: number) => number

const random = seededRandom(1)
const codes = (n: number) => () => Math.floor(n * random.uniform())
const floats = () => random.uniform()
let registered = 0

function custom(shape: number[], low: number, high: number, cell: Cell, { inDict = false, ...more }: Record<string, boolean> = {}): string {
  const id = `Shape${registered++}-v0`
  const box = { kind: 'box', shape, low, high, ...more }
  registerEnv(id, () => {
    let step = 0
    const look = () => {
      const board = Float32Array.from({ length: shape.reduce((a, b) => a * b) }, (_, i) => cell(i, step))
      return { observation: inDict ? { aim: 1, board } : board, info: {} }
    }
    return {
      observationSpace: inDict ? { kind: 'dict', spaces: { aim: { kind: 'discrete', n: 2 }, board: box } } : box,
      actionSpace: { kind: 'discrete', n: 2 },
      reset: look,
      step: () => ({ ...look(), reward: 0, terminated: ++step % 30 === 0, truncated: false }),
    } as unknown as Environment
  })
  return id
}

function plan(environment: string, more: Partial<Task> = {}): TaskPlan {
  const survey = findingsOf(environment)
  return planOverPreset({ algorithm: 'ppo', environment, environmentOptions: {}, hyperparameters: {}, survey, ...more })
}

const idsOf = ({ wrappers }: TaskPlan) => wrappers.map(({ id }) => id)

test("grids and boards get MinAtar's network, unless the preset is classic", () => {
  const { torso } = plan('MinAtar/Asterix-v0').network
  for (const [id, input] of [
    [custom([10, 10, 4], 0, 1, codes(2)), '10,10,4'],
    [custom([2, 6, 7], 0, 1, codes(2)), '6,7,2'],
    [custom([8, 8], -1, 2, codes(3)), '8,8,1'],
    [custom([9, 9, 3], 0, 255, codes(11)), '9,9,3'],
    [custom([3, 9, 9], -Infinity, Infinity, floats), '9,9,3'],
  ] as const) {
    const planned = plan(id)
    assert.deepEqual([String(planned.network.input), planned.network.torso], [input, torso])
    assert.ok(idsOf(planned).includes('grid'))
    assert.ok(!idsOf(plan(id, { preset: 'classic' })).includes('grid'))
  }
  const { wrappers, network } = plan(custom([7, 7, 3], 0, 255, codes(11), { inDict: true }))
  assert.deepEqual(wrappers[2], { id: 'grid', options: { part: 1, height: 7, width: 7, scale: 4 } })
  assert.deepEqual(network.parts![1], { name: 'board', shape: [7, 7, 3], layers: torso.slice(0, 1) })
  assert.deepEqual([network.torso, network.heads[0]!.layers], [torso.slice(1), []])
})

test('windows, tables and what is declared to be no image get dense layers', () => {
  const tables = ['16,2', '30,5', '64,8', '5,5', '12,8', '30,6,4'].map((shape) => custom(shape.split(',').map(Number), 0, 1, floats))
  for (const id of [...tables, custom([10, 5], 0, 3, codes(4)), custom([8, 8, 2], 0, 1, codes(2), { picture: false })]) {
    const { torso, heads } = plan(id).network
    assert.deepEqual([torso, heads[0]!.layers[0]?.kind], [[], 'dense'], id)
  }
})

test('frames are stacked where a dot moves, and not where it jumps at random', () => {
  const isStacked = (place: (step: number) => number) =>
    idsOf(plan(custom([12, 12], 0, 255, (i, step) => (i === place(step) ? 255 : 0)))).includes('frameStack')
  const places = Array.from({ length: 100 }, codes(144))
  assert.equal(
    isStacked((step) => 13 * (step % 12)),
    true,
  )
  assert.equal(
    isStacked((step) => places[step]!),
    false,
  )
})

test('training, a policy and its exports move channels alike', () => {
  const id = custom([2, 1, 3], -9, 9, (i) => i + 1, { inDict: true })
  const grid = { id: 'grid', options: { part: 1, height: 1, width: 3, channelsFirst: 1 } }
  const seen = new Float32Array(8)
  wrapVector(makeVectorEnv(id, 1), [grid]).reset(0, seen)
  assert.deepEqual([...seen], [0, 1, 1, 4, 2, 5, 3, 6])
  const facts = policyFacts({
    environment: { id, options: {} },
    algorithm: 'ppo',
    network: plan(id).network,
    run: '',
    version: 1,
    steps: 1,
    returnMean: null,
    wrappers: [{ id: 'normaliseObservations', options: {} }, grid],
    normalisers: [{ count: 1, mean: Float64Array.of(1, 2, 3, 4, 5, 6), m2: new Float64Array(6) }],
  })
  assert.deepEqual(stagesOf(facts.observe, 8)[1]!.apply(Float32Array.of(0, 1, 1, 2, 3, 4, 5, 6)), seen)
  assert.deepEqual(inputNormalisations(facts)[0]!.mean, [0, 0, 1, 4, 2, 5, 3, 6])
  assert.throws(
    () => wrapVector(makeVectorEnv(id, 1), [{ id: 'grid', options: {} }]),
    /needs a height and a width that divide the 2 values/,
  )
})

test('the activation and the initial standard deviation are used or refused', () => {
  const networkOf = (env: string, algo: string, ...set: string[]) => {
    const { run } = resolveSettings({ command: 'start', addresses: [], flags: { env, algo, set }, file: null, randomSeed: 7 })
    assert.ok('newRun' in run)
    return planTask(run.newRun).network
  }
  const network = networkOf('Pendulum-v1', 'ppo', 'layers=8', 'activation_fn=nn.SiLU', 'log_std_init=-2')
  assert.deepEqual(network.heads[1]!.layers[0], { kind: 'dense', units: 8, activation: 'silu' })
  assert.deepEqual(network.vectors, [{ name: 'logStd', size: 1, initial: -2 }])
  assert.doesNotMatch(JSON.stringify(networkOf('Pendulum-v1', 'sac', 'activation=silu')), /relu|tanh/)
  assert.throws(() => networkOf('CartPole-v1', 'ppo', 'logStdInit=-1'), /is for continuous actions/)
  assert.throws(() => networkOf('Pendulum-v1', 'sac', 'logStdInit=-1'), /sac computes it from the observation/)
  assert.throws(() => networkOf('CartPole-v1', 'ppo', 'activation=gelu'), /tanh, relu or silu, not "gelu"/)
  assert.throws(() => networkOf('CartPole-v1', 'ppo', 'activation=relu', 'layers=none'), /this network has none/)
})

test('a run takes the network and the wrappers of the policy that it starts from, unless others are given', () => {
  for (const id of [custom([4], -9, 9, floats), custom([8, 8], 0, 2, codes(3)), custom([8, 8], 0, 255, codes(256), { inDict: true })]) {
    const source = plan(id, { preset: 'classic' })
    for (const chosen of [{}, { layers: [64, 64] }]) {
      // The new run normalises value targets where the source normalised rewards.
      const { network, wrappers } = plan(id, { source, ...chosen })
      assert.deepEqual([network, wrappers.slice(0, -2)], [source.network, source.wrappers.slice(0, -1)])
    }
    const chosen = { layers: [8], wrappers: [] }
    // A trained policy keeps the full horizon.
    const fresh = plan(id, chosen)
    const hyperparameters = { ...fresh.hyperparameters, gammaWarmupSteps: 0 }
    assert.deepEqual(plan(id, { source, ...chosen }), { ...fresh, hyperparameters })
  }
  assert.deepEqual(plan('CartPole-v1', { source: plan(custom([8, 8], 0, 1, codes(2))) }), plan('CartPole-v1'))
})

test('statistics of observations survive a new normaliser of rewards, and a given log_std_init wins', () => {
  const wrappers = ['normaliseObservations', 'normaliseRewards'].map((id) => ({ id, options: {} }))
  const weights = {
    tensors: { logStd: { shape: [1], data: Float32Array.of(-3) } },
    normalisers: [{ count: 9, mean: Float64Array.of(1, 2, 3), m2: Float64Array.of(4, 5, 6) }],
    architecture: { network: plan('Pendulum-v1').network, wrappers: wrappers.slice(0, 1) },
  }
  const { tensors, normalisers } = inheritedWeights(weights, { network: weights.architecture!.network, wrappers }, -1)
  assert.deepEqual([[...tensors.logStd!.data], normalisers.map(({ count }) => count)], [[-1], [9, 0]])
})
