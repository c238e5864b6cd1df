import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import type { BoxSpace, Environment, Space } from '../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { softActorCriticNetwork } from '../../src/learn/networks/networks.ts'
import type { TransitionFormat } from '../../src/ports/experience.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import { decodeExperienceResponse, encodeExperienceResponse, mostTransitions } from '../../src/wire/experience.ts'
import { RUN_PREFIX_BYTES } from '../../src/wire/frame.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { parametersOf, toySettings } from './toy.ts'

const box = (low: readonly number[], high: readonly number[]): BoxSpace => ({
  kind: 'box',
  shape: [low.length],
  low: Float32Array.from(low),
  high: Float32Array.from(high),
})
const OBSERVED = box([-1, -1], [1, 1])

/** One step that pays the more the nearer the action is to (30, -0.02), each in its own bounds. */
registerEnv('Toy/Aim', () => ({
  observationSpace: OBSERVED,
  actionSpace: box([0, -0.05], [40, 0.05]),
  reset: () => ({ observation: Float32Array.of(1, -1), info: {} }),
  step: (action) => {
    const [a, b] = action as Float32Array
    const reward = -(((a! - 30) / 20) ** 2) - ((b! + 0.02) / 0.05) ** 2
    return { observation: Float32Array.of(1, -1), reward, terminated: true, truncated: false, info: {} }
  },
  close() {},
}))

/** Steps that pay 1 and end in both ways that the options say. */
registerEnv('Toy/Pays', ({ terminated, truncated }) => ({
  observationSpace: OBSERVED,
  actionSpace: box([-1], [1]),
  reset: () => ({ observation: Float32Array.of(1, 0), info: {} }),
  step: () => ({
    observation: Float32Array.of(1, 0),
    reward: 1,
    info: {},
    terminated: terminated === true,
    truncated: truncated === true,
  }),
  close() {},
}))

/** One step in units that no network likes: the best action is 0.5 where the first value is above 50,000, and -0.5 below. */
registerEnv('Toy/Units', () => {
  let count = 0
  const observe = () => Float32Array.of(count % 2 === 0 ? 51_000 : 49_000, 0.0001)
  return {
    observationSpace: box([-1e9, -1e9], [1e9, 1e9]),
    actionSpace: box([-1], [1]),
    reset: () => ({ observation: observe(), info: {} }),
    step(action) {
      const best = count++ % 2 === 0 ? 0.5 : -0.5
      return { observation: observe(), reward: -(((action as Float32Array)[0]! - best) ** 2), terminated: true, truncated: false, info: {} }
    },
    close() {},
  }
})

function settings(id: string, hyperparameters: Readonly<Record<string, HyperValue>> = {}, changes: Partial<LearnerSettings> = {}) {
  const space = id === 'Toy/Aim' ? box([0, -0.05], [40, 0.05]) : box([-1], [1])
  const own = { learningStarts: 100, replayCapacity: 1_000, batchSize: 32, learningRate: 0.003, finalLearningRate: 0.003 }
  return toySettings(
    id,
    {},
    {
      algorithm: { id: 'sac', hyperparameters: { ...own, ...hyperparameters }, horizonSteps: 10_000 },
      network: softActorCriticNetwork({ torso: [{ kind: 'dense', units: 24, activation: 'relu' }], head: [] }, OBSERVED, space),
      ...changes,
    },
  )
}

function update(learner: LearnerCore, updates: number): void {
  const goal = learner.updates + updates
  while (learner.updates < goal) learner.update()
}

test('SAC finds the best action within its bounds, and evaluation takes it', async () => {
  const learner = await createLearner(settings('Toy/Aim'))
  update(learner, 2_500)
  assert.equal(learner.steps, 100 + 2_499)
  const evaluator = new Evaluator(
    wrapVector(makeVectorEnv('Toy/Aim', 2), []),
    settings('Toy/Aim').network,
    await createEngine('wasm', { deterministic: true }),
  )
  assert.equal(evaluator.samples, false)
  const { mean } = evaluator.evaluate(
    { parameters: parametersOf(learner), normalisers: [] },
    { episodes: 2, deterministic: false, seed: 1 },
  )
  // 2 units and 0.005 beside the best.
  assert.ok(mean > -0.02, `return ${mean}`)
  const { 'train/ent_coef': temperature, 'train/entropy_loss': minusEntropy } = learner.progress(false, null).statistics
  assert.ok(temperature! < 0.5, `temperature ${temperature}`)
  assert.ok(Math.abs(minusEntropy! - 2) < 1, `the entropy is held near minus the two numbers of an action, not ${minusEntropy}`)
  evaluator.dispose()
  learner.dispose()
})

test('a truncated episode bootstraps from its final observation, a terminated one does not, and termination wins', async () => {
  const value = async (options: Readonly<Record<string, boolean>>) => {
    const environment = { id: 'Toy/Pays', options }
    // An entropy this low leaves temperature, and with it the bonus for entropy, at next to nothing.
    const hyperparameters = { gamma: 0.5, targetShare: 0.05, targetEntropy: -20, learningRate: 0.01, finalLearningRate: 0.001 }
    const learner = await createLearner(settings('Toy/Pays', hyperparameters, { environment }))
    update(learner, 1_500)
    const { 'train/actor_loss': loss } = learner.progress(false, null).statistics
    learner.dispose()
    return -loss!
  }
  const near = (actual: number, expected: number) => assert.ok(Math.abs(actual - expected) < 0.1, `${actual} instead of ${expected}`)
  near(await value({ terminated: true }), 1)
  near(await value({ truncated: true }), 2)
  near(await value({ terminated: true, truncated: true }), 1)
})

test('observations are kept as they are and scaled when they are learned from, whatever their units', async () => {
  const plan = planOverPreset({ algorithm: 'sac', environment: 'Toy/Units', environmentOptions: {}, hyperparameters: {}, layers: [24] })
  assert.deepEqual(
    plan.wrappers.map(({ id }) => id),
    ['screenOutliers', 'normaliseValues', 'rescaleAction', 'normaliseObservations'],
  )
  const environment = { id: 'Toy/Units', options: {} }
  const learner = await createLearner(settings('Toy/Units', {}, { environment, network: plan.network, wrappers: plan.wrappers }))
  update(learner, 1_500)
  const { 'algorithm/replay/frames/floats': kept } = learner.saveState({ replay: true })
  assert.deepEqual(new Set(kept!.subarray(0, 100)), new Set([51_000, 49_000, Math.fround(0.0001)]))
  const evaluator = new Evaluator(
    wrapVector(makeVectorEnv('Toy/Units', 2), plan.wrappers),
    plan.network,
    await createEngine('wasm', { deterministic: true }),
  )
  const replica = { parameters: parametersOf(learner), normalisers: learner.normalisers().all }
  const { mean } = evaluator.evaluate(replica, { episodes: 20, deterministic: true, seed: 1 })
  assert.ok(mean > -0.02, `return ${mean}`)
  evaluator.dispose()
  learner.dispose()

  const wrappers = [plan.wrappers.at(-1)!, { id: 'frameStack', options: { frames: 2 } }]
  const network = { ...plan.network, input: [4] }
  await assert.rejects(createLearner(settings('Toy/Units', {}, { environment, network, wrappers })), {
    code: 'wrapper',
    message:
      'sac keeps observations and scales them when it learns, so no wrapper may change them after normaliseObservations; put that one last.',
  })
})

test('pictures pass convolutions that the actor and both critics share, beside vectors as well', async () => {
  const camera = { kind: 'box', shape: [12, 12, 1], low: 0, high: 255 } as const
  const arm = { kind: 'box', shape: [2], low: -9, high: 9 } as const
  for (const [name, observationSpace, wrappers] of [
    ['Toy/Sees', camera, ['screenOutliers', 'normaliseValues', 'scalePictures', 'frameStack', 'rescaleAction']],
    [
      'Toy/SeesAndFeels',
      { kind: 'dict', spaces: { arm, camera } },
      ['screenOutliers', 'normaliseValues', 'scalePictures', 'frameStack', 'rescaleAction', 'normaliseObservations'],
    ],
  ] as const) {
    const seen = new Float32Array(144).fill(7)
    const observation = name === 'Toy/Sees' ? seen : { arm: [8, -8], camera: seen }
    const own = {
      observationSpace,
      actionSpace: box([0], [5]),
      reset: () => ({ observation, info: {} }),
      step: () => ({ observation, reward: 1, terminated: false, truncated: false, info: {} }),
    }
    registerEnv(name, () => own as unknown as Environment)
    const hyperparameters = { batchSize: 8, learningStarts: 20 }
    const plan = planOverPreset({ algorithm: 'sac', environment: name, environmentOptions: {}, hyperparameters, layers: [9] })
    assert.deepEqual(
      plan.wrappers.map(({ id }) => id),
      wrappers,
    )
    const environment = { id: name, options: {} }
    const learner = await createLearner(settings(name, hyperparameters, { ...plan, environment }))
    const encoders = learner.description.slices.filter((slice) => slice.name.endsWith('conv1/kernel'))
    assert.deepEqual(
      encoders.map((slice) => slice.name),
      [name === 'Toy/Sees' ? 'conv1/kernel' : 'part/camera/conv1/kernel'],
    )
    update(learner, 20)
    assert.equal(learner.progress(false, null).statistics['train/skipped_updates'], 0)
    learner.dispose()
  }
})

test("others' transitions travel with their numbers and take their share of a batch", async () => {
  const sharing = settings('Toy/Aim', { batchSize: 40 }, { experienceShare: 0.2 })
  const learners = await Promise.all([1, 2].map((actorSeed) => createLearner({ ...sharing, actorSeed })))
  const [giver, taker] = learners as [LearnerCore, LearnerCore]
  for (const learner of learners) update(learner, 50)
  const format = giver.description.experience!
  const experience = giver.offerExperience(mostTransitions(format as TransitionFormat))!
  assert.ok(experience.kind === 'transitions' && experience.actions.length === 2 * experience.rewards.length)
  assert.ok(new Set(experience.actions).size > 60, 'actions are numbers')
  const response = {
    kind: 'experience',
    runPrefix: new Uint8Array(RUN_PREFIX_BYTES),
    number: { incarnation: 1, sequence: 1 },
    experience,
  } as const
  const bytes = encodeExperienceResponse(response, format)
  assert.deepEqual(decodeExperienceResponse(bytes, format), response)
  const outside = { ...experience, actions: experience.actions.map(() => 1.5) }
  assert.throws(() => decodeExperienceResponse(encodeExperienceResponse({ ...response, experience: outside }, format), format), {
    message: /an action is 1\.5/,
  })
  assert.equal(taker.takeExperience('giver', experience), true)
  update(taker, 1)
  const { 'replay/foreign_size': size, 'replay/foreign_share': share } = taker.progress(false, null).statistics
  assert.deepEqual([size, share], [experience.rewards.length, 0.05])
  for (const learner of learners) learner.dispose()
})

test('tasks with choices, and numbers without bounds, are refused in a sentence that says what to take instead', () => {
  const task = { algorithm: 'sac', environmentOptions: {}, hyperparameters: {} }
  assert.throws(() => planOverPreset({ ...task, environment: 'CartPole-v1' }), {
    code: 'action_space',
    message:
      'sac needs bounded continuous actions, and actions of this environment are discrete; use ppo or apex (Ape-X), or declare an amount as a Box of floats and round it in the environment.',
  })
  const open: Space = box([0, Number.NEGATIVE_INFINITY], [1, 1])
  assert.throws(() => softActorCriticNetwork({ torso: [], head: [] }, OBSERVED, open), {
    code: 'action_space',
    message: /no bounds; .* use ppo\.$/,
  })
})

test('a network without the critics that it needs is refused', async () => {
  const { network } = settings('Toy/Aim')
  const { critics, ...acting } = network
  const message = /^The network needs the critics q1 and q2 .* leave network \(--set\) out for sac\.$/
  const narrow = { ...critics!, heads: critics!.heads.slice(1) }
  for (const given of [acting, { ...network, critics: narrow }])
    await assert.rejects(createLearner(settings('Toy/Aim', {}, { network: given })), { code: 'network_mismatch', message })
})

test('a memory too small for what is unfinished is refused', async () => {
  await assert.rejects(createLearner(settings('Toy/Aim', { environments: 5, replayCapacity: 19 })), {
    message: 'The hyperparameter replayCapacity of sac must be at least 20 for 5 environments, not 19.',
  })
})

test('the engine tfjs says that it has no critics', async () => {
  await assert.rejects(createLearner(settings('Toy/Aim', {}, { engine: 'tfjs' })), {
    code: 'bad_network',
    message: 'Critics of actions, as sac has them, run on the engine wasm only; use --engine wasm.',
  })
})
