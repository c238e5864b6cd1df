/** What a task gets that nobody tuned anything for. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import type { DeclaredSpace } from '../../src/envs/contract/declared.ts'
import { NORMALISER_VALUES_MAX } from '../../src/envs/contract/limits.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { Environment, Space } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { bestAlgorithm } from '../../src/learn/defaults/algorithm.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { pictureLayers } from '../../src/learn/networks/pictures.ts'
import { preset } from '../../src/learn/presets.ts'
import type { Task } from '../../src/learn/task.ts'
import type { LayerSpec } from '../../src/ports/model.ts'
import { MAX_NORMALISER_VALUES } from '../../src/wire/limits.ts'
import { planOverPreset } from '../support/task-plan.ts'

let made = 0

type Box = Extract<DeclaredSpace, { kind: 'box' }>

const look = ({ shape, low, high }: Box) =>
  new Float32Array(shape.reduce((a, b) => a * b, 1)).fill(Math.max(Number(low), -1) + Math.min(Number(high), 1))

/** A task with these spaces, in which nothing changes and each episode is one step. */
function task(observationSpace: Box | Readonly<Record<string, Box>>, actionSpace: Space, choices: Partial<Task> = {}): Task {
  const id = `Untuned-v${++made}`
  const several = !('kind' in observationSpace)
  const space = several ? { kind: 'dict', spaces: observationSpace } : observationSpace
  const observation = several
    ? Object.fromEntries(Object.entries(observationSpace).map(([name, box]) => [name, look(box)]))
    : look(observationSpace as Box)
  const own = {
    observationSpace: space,
    actionSpace,
    reset: () => ({ observation, info: {} }),
    step: () => ({ observation, reward: 1, terminated: false, truncated: true, info: {} }),
  }
  registerEnv(id, () => own as unknown as Environment)
  return { algorithm: 'ppo', environment: id, environmentOptions: {}, hyperparameters: {}, ...choices }
}

const camera = (...shape: number[]): Box => ({ kind: 'box', shape, low: 0, high: 255 })
const arm: Box = { kind: 'box', shape: [3], low: -1, high: 1 }
const vector: Box = { kind: 'box', shape: [2], low: -5, high: 5 }
const two: Space = { kind: 'discrete', n: 2 }
const force = boxSpace([1], 100, 200)
const wrappers = (of: Task) => planOverPreset(of).wrappers.map(({ id }) => id)
const words = (layers: readonly LayerSpec[]) =>
  layers.map((layer) =>
    layer.kind === 'conv' ? `${layer.filters}x${layer.kernel}/${layer.stride}` : layer.kind === 'dense' ? layer.units : 'norm',
  )

test('wrappers follow from the spaces: vectors normalised, pictures scaled and stacked, numbers within their bounds, rewards normalised', () => {
  assert.deepEqual(wrappers(task(vector, two)), ['screenOutliers', 'normaliseValues', 'normaliseObservations'])
  assert.deepEqual(wrappers(task({ ...vector, low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY }, force)), [
    ...['screenOutliers', 'normaliseValues', 'normaliseObservations', 'rescaleAction'],
  ])
  assert.ok(wrappers(task({ ...vector, low: 0.5, high: 0.501 }, two)).includes('normaliseObservations'))
  // Choices and flags are what networks like.
  assert.deepEqual(wrappers(task({ ...vector, low: 0, high: 1 }, two)), ['screenOutliers', 'normaliseValues'])
  assert.deepEqual(wrappers(task(camera(12, 12, 3), two)), ['screenOutliers', 'normaliseValues', 'scalePictures', 'frameStack'])
  assert.deepEqual(wrappers(task({ arm, camera: camera(12, 12, 1) }, two)), [
    ...['screenOutliers', 'normaliseValues', 'scalePictures', 'normaliseObservations', 'frameStack'],
  ])
  // Four channels are frames that somebody stacked.
  assert.deepEqual(wrappers(task(camera(84, 84, 4), two)), ['screenOutliers', 'normaliseValues', 'scalePictures'])
  assert.deepEqual(wrappers(task(vector, two, { algorithm: 'apex' })), ['screenOutliers', 'normaliseValues', 'normaliseObservations'])
  assert.deepEqual(wrappers(task(vector, two, { algorithm: 'apex', preset: 'classic' })), [])
  assert.deepEqual(wrappers(task(camera(12, 12, 3), two, { algorithm: 'impala' })), ['scalePictures', 'frameStack'])
})

test('networks follow from the spaces: two layers of 64, convolutions before them, and beside vectors', () => {
  const plain = planOverPreset(task(vector, two, { preset: 'classic' })).network
  assert.deepEqual(
    [plain.input, plain.torso, plain.heads.map(({ layers }) => words(layers))],
    [
      [2],
      [],
      [
        [64, 64],
        [64, 64],
      ],
    ],
  )
  assert.ok(!('parts' in plain))
  const seen = planOverPreset(task(camera(12, 12, 3), two)).network
  assert.deepEqual(
    [seen.input, words(seen.torso)],
    [
      [12, 12, 12],
      ['16x3/1', 128, 'norm'],
    ],
  )
  assert.ok(!('parts' in seen))
  const both = planOverPreset(task({ arm, goal: vector, camera: camera(12, 12, 1) }, two)).network
  assert.deepEqual(
    both.parts!.map(({ name, shape, layers }) => [name, shape, words(layers)]),
    [
      ['arm', [20], []],
      ['camera', [12, 12, 4], ['16x3/1', 128, 'norm']],
    ],
  )
})

test('pictures of any size from 8 x 8 on fit their convolutions', () => {
  for (const [height, width] of [
    [8, 8],
    [8, 200],
    [15, 15],
    [16, 16],
    [35, 36],
    [36, 36],
    [84, 84],
    [96, 96],
    [210, 160],
    [480, 640],
  ] as const) {
    const torso = pictureLayers([height, width, 3])
    const { parameterCount } = layout({
      input: [height, width, 3],
      torso,
      heads: [{ name: 'value', layers: [], size: 1, gain: 1 }],
      vectors: [],
    })
    assert.ok(parameterCount < 1_000_000, `${height} x ${width}: ${words(torso)} has ${parameterCount} parameters`)
  }
  assert.deepEqual(words(pictureLayers([84, 84, 4])), ['16x8/4', '32x4/2', 128, 'norm'])
})

test('a learner of such a task runs, with parts and with numbers between 100 and 200', async () => {
  for (const chosen of [task({ arm, camera: camera(12, 12, 1) }, two), task(vector, force)]) {
    const {
      wrappers: uses,
      network,
      hyperparameters,
    } = planOverPreset({ ...chosen, hyperparameters: { rolloutLength: 16, batchSize: 32 } })
    const learner = await createLearner({
      modules: [],
      environment: { id: chosen.environment, options: {} },
      wrappers: uses,
      network,
      algorithm: { id: 'ppo', hyperparameters, horizonSteps: 1_000 },
      weightsSeed: 1,
      actorSeed: 1,
      engine: 'wasm',
      deterministic: true,
      threads: 1,
      actors: 0,
      threshold: null,
      untilSteps: null,
    })
    learner.update()
    assert.equal(learner.steps, 128)
    assert.equal(learner.progress(false, null).returnMean, 1)
    learner.dispose()
  }
})

test('what the founder chose goes over it', () => {
  const choose = (choices: Partial<Task>, space: Box = vector) => planOverPreset(task(space, two, choices))
  assert.deepEqual(words(choose({ layers: [32], preset: 'classic' }).network.heads[0]!.layers), [32])
  assert.deepEqual(words(choose({ layers: [32], algorithm: 'apex' }).network.heads[0]!.layers), [32, 'norm'])
  const pictures = camera(20, 20, 1)
  const convolutions: readonly LayerSpec[] = [{ kind: 'conv', filters: 4, kernel: 5, stride: 3, activation: 'relu' }]
  assert.deepEqual(words(choose({ convolutions }, pictures).network.torso), ['4x5/3'])
  assert.deepEqual(choose({ frameStack: 2 }, pictures).network.input, [20, 20, 2])
  assert.deepEqual(choose({ frameStack: 1 }, pictures).network.input, [20, 20, 1])
  assert.deepEqual(choose({ frameStack: 3 }).network.input, [6])
  assert.deepEqual(choose({ wrappers: [] }).wrappers, [])
})

test('the reward normaliser follows gamma, unless it was given one', () => {
  const gamma = (of: Partial<Task>) =>
    planOverPreset({ ...task(vector, two), ...of }).wrappers.find(({ id }) => /^normalise(Rewards|Values)$/.test(id))?.options.gamma
  assert.equal(gamma({}), 0.997)
  assert.equal(gamma({ preset: 'classic' }), 0.99)
  assert.equal(gamma({ hyperparameters: { gamma: 0.9 } }), 0.9)
  assert.equal(gamma({ hyperparameters: { gamma: 0.9 }, wrappers: [{ id: 'normaliseRewards', options: {} }] }), 0.9)
  assert.equal(gamma({ hyperparameters: { gamma: 0.9 }, wrappers: [{ id: 'normaliseRewards', options: { gamma: 0.8 } }] }), 0.8)
  assert.equal(gamma({ environment: 'Pendulum-v1' }), 0.95)
  assert.equal(gamma({ environment: 'Pendulum-v1', hyperparameters: { gamma: 0.9 } }), 0.9)
})

test('nobody founds a run that others could not join for its statistics', () => {
  assert.equal(NORMALISER_VALUES_MAX, MAX_NORMALISER_VALUES)
  const large = { ...vector, shape: [NORMALISER_VALUES_MAX + 1] }
  assert.deepEqual(wrappers(task(large, two)), ['screenOutliers', 'normaliseValues'])
  assert.throws(() => planOverPreset(task(large, two, { wrappers: [{ id: 'normaliseObservations', options: {} }] })), {
    code: 'usage',
    message: /keeps statistics of 65,537 values here, and peers can exchange those of 65,536, so nobody could join/,
  })
})

test('only discrete actions on an image get an entropy bonus, unless somebody chose one', () => {
  const entropy = (observations: Parameters<typeof task>[0], actions: Space, hyperparameters = {}) =>
    planOverPreset(task(observations, actions, { hyperparameters })).hyperparameters.entropyCoefficient
  assert.deepEqual([entropy(camera(84, 84, 3), two), entropy(camera(84, 84, 3), force)], [0.01, 0])
  assert.deepEqual([entropy(vector, two), entropy(vector, force)], [0, 0])
  for (const actions of [two, force]) assert.equal(entropy(vector, actions, { entropyCoefficient: 0.005 }), 0.005)
})

test('rollouts of large pictures are as short as memory asks, unless somebody chose their length', () => {
  const huge = camera(400, 400, 3)
  const { environments, rolloutLength, batchSize } = planOverPreset(task(huge, two, { horizonSteps: 1e9 })).hyperparameters
  // 256 MiB hold 559 frames as bytes, and 128 MiB hold 17.5 stacks of four frames as floats.
  assert.deepEqual([rolloutLength, batchSize], [Math.floor(559 / (environments as number)), 18])
  assert.equal(planOverPreset(task(huge, two, { hyperparameters: { rolloutLength: 100 } })).hyperparameters.rolloutLength, 100)
})

test('with a camera, a rollout has 1,024 steps or a tenth of the run, in minibatches of the usual size', () => {
  const sizesOf = (horizonSteps: number) => {
    const { environments, rolloutLength, batchSize } = planOverPreset(task(camera(16, 16, 1), two, { horizonSteps })).hyperparameters
    return [Number(environments) * Number(rolloutLength), batchSize]
  }
  assert.deepEqual([1_000, 3_000, 100_000, 10_000_000].map(sizesOf), [
    [128, 64],
    [256, 64],
    [1_024, 128],
    [2_048, 1_024],
  ])
})

test('a minibatch has at least 128 samples with readings beside a camera, but not with the last actions beside it', () => {
  const batchOf = (...[space, actions, choices]: Parameters<typeof task>) =>
    planOverPreset(task(space, actions, { horizonSteps: 3_000, ...choices })).hyperparameters.batchSize
  assert.equal(batchOf({ front: camera(16, 16, 1), arm }, two), 128)
  assert.equal(batchOf(camera(16, 16, 1), two, { actionHistory: 2 }), 64)
  assert.equal(batchOf(arm, two), 64)
})

test('an environment is learned by the algorithm that was tuned for it, in Python as well, and any other task by PPO', () => {
  const ids = ['CartPole-v1', 'gym:CartPole-v1', 'LunarLander-v3', 'gym:LunarLander-v3', 'MountainCar-v0', 'gym:Taxi-v4', 'Mine-v0']
  assert.deepEqual(ids.map(bestAlgorithm), ['a2c', 'a2c', 'ppo', 'ppo', 'apex', 'ppo', 'ppo'])
  assert.equal(preset('ppo', 'gym:LunarLander-v3'), preset('ppo', 'LunarLander-v3'))
  assert.notEqual(preset('ppo', 'LunarLander-v3'), preset('ppo', 'None-v9'))
})
