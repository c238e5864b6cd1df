/** A learner that is saved and restored goes on bit for bit: after as many updates everything it would save again is the same. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerModule } from '../../src/envs/loading/register.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { withNewEpisodes } from '../../src/learn/new-episodes.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { InlineLearner } from '../../src/platform/inline/learner.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { planOverPreset } from '../support/task-plan.ts'
import * as ticTacToe from '../support/tic-tac-toe.ts'
import { toySettings } from './toy.ts'

const WITH_REPLAY = { replay: true }

function settings(algorithm: string, environment: string, changes: Readonly<Record<string, HyperValue>> = {}): LearnerSettings {
  const { hyperparameters, network, wrappers = [], horizonSteps } = preset(algorithm, environment)
  return {
    ...toySettings('Toy/Choice'),
    environment: { id: environment, options: {} },
    wrappers,
    algorithm: { id: algorithm, hyperparameters: { ...hyperparameters, ...changes }, horizonSteps },
    network: presetNetwork(algorithm, network, environment, {}, wrappers),
  }
}

function advance(core: LearnerCore, updates: number): void {
  while (core.updates < updates) core.update()
}

/** Small sizes, so that updates are quick and episodes end in between. */
const CASES: readonly [string, Readonly<Record<string, HyperValue>>, number][] = [
  ['a2c', { environments: 4 }, 40],
  ['a3c', { environments: 2, workers: 3 }, 40],
  ['impala', { environments: 4, rolloutLength: 5, inlineLag: 2 }, 40],
  ['ppo', { environments: 4, rolloutLength: 16, batchSize: 24, epochs: 2 }, 24],
  ['apex', { environments: 4, learningStarts: 100, replayCapacity: 300, batchSize: 16, targetPeriod: 7 }, 90],
]

registerModule('tic-tac-toe.ts', ticTacToe, '1')

for (const environment of ['CartPole-v1', 'MinAtar/Breakout-v1', ticTacToe.id]) {
  for (const [algorithm, changes, updates] of CASES) {
    test(`${algorithm} on ${environment}: saved and restored equals never stopped`, async () => {
      const chosen = settings(algorithm, environment, changes)
      const whole = await createLearner(chosen)
      advance(whole, updates)
      const state = structuredClone(whole.saveState(WITH_REPLAY))
      const saved = whole.progress(true, null)
      advance(whole, 2 * updates)

      const second = await createLearner(chosen)
      second.restoreState(state)
      const restored = second.progress(true, null)
      assert.deepEqual(
        [restored.steps, restored.updates, restored.episodes, restored.returnMean],
        [saved.steps, saved.updates, saved.episodes, saved.returnMean],
      )
      assert.deepEqual(second.saveState(WITH_REPLAY), state)
      advance(second, 2 * updates)
      assert.deepEqual(second.saveState(WITH_REPLAY), whole.saveState(WITH_REPLAY))
      // Signs count from the start of a process.
      assert.deepEqual({ ...second.progress(true, null), signs: null }, { ...whole.progress(true, null), signs: null })
      assert.notDeepEqual(second.saveState(WITH_REPLAY).parameters, state.parameters)
      whole.dispose()
      second.dispose()
    })
  }
}

test('ppo with rollouts that a swarm made smaller: saved and restored equals never stopped', async () => {
  const chosen = settings('ppo', 'CartPole-v1', { environments: 4, rolloutLength: 32, batchSize: 32, epochs: 2 })
  const whole = await createLearner(chosen)
  const second = await createLearner(chosen)
  advance(whole, 8)
  whole.setShrink(2)
  advance(whole, 24)
  second.restoreState(structuredClone(whole.saveState(WITH_REPLAY)))
  for (const core of [whole, second]) advance(core, 40)
  assert.deepEqual(second.saveState(WITH_REPLAY), whole.saveState(WITH_REPLAY))
  for (const core of [whole, second]) core.dispose()
})

test('sac on Pendulum-v1: saved and restored equals never stopped, with its memory and without', async () => {
  const chosen = settings('sac', 'Pendulum-v1', { learningStarts: 50, replayCapacity: 300, batchSize: 16 })
  const whole = await createLearner(chosen)
  advance(whole, 200)
  const state = structuredClone(whole.saveState(WITH_REPLAY))
  advance(whole, 300)
  const second = await createLearner(chosen)
  second.restoreState(state)
  advance(second, 300)
  assert.deepEqual(second.saveState(WITH_REPLAY), whole.saveState(WITH_REPLAY))

  const third = await createLearner(chosen)
  third.restoreState(Object.fromEntries(Object.entries(state).filter(([name]) => !/^algorithm\/(replay|open)\//.test(name))))
  const { steps } = third
  advance(third, 201)
  assert.equal(third.steps, steps + 50, 'the memory fills anew')
  for (const learner of [whole, second, third]) learner.dispose()
})

const WRAPPED: readonly [string, Readonly<Record<string, HyperValue>>, number][] = [
  ...CASES,
  ['sac', { learningStarts: 50, replayCapacity: 300, batchSize: 16 }, 60],
  // Stopped between two updates of one step.
  ['sac', { environments: 2, updatesPerStep: 1.5, learningStarts: 50, replayCapacity: 300, batchSize: 16 }, 61],
]

for (const [algorithm, hyperparameters, updates] of WRAPPED) {
  test(`${algorithm} in every wrapper that keeps something: saved after ${updates} updates and restored equals never stopped`, async () => {
    const environment = algorithm === 'sac' ? 'Pendulum-v1' : 'CartPole-v1'
    const wrappers = [
      { id: 'timeLimit', options: { steps: 13 } },
      { id: algorithm === 'sac' ? 'rescaleAction' : 'stickyActions', options: {} },
      { id: 'frameStack', options: { frames: 2 } },
      ...['episodeStatistics', 'normaliseRewards', 'clipRewards', 'normaliseObservations'].map((id) => ({ id, options: {} })),
    ]
    const { network } = planOverPreset({ algorithm, environment, environmentOptions: {}, hyperparameters, wrappers, layers: [16] })
    const chosen = { ...settings(algorithm, environment, hyperparameters), wrappers, network }
    const whole = await createLearner(chosen)
    const second = await createLearner(chosen)
    advance(whole, updates)
    second.restoreState(structuredClone(whole.saveState(WITH_REPLAY)))
    for (const core of [whole, second]) advance(core, 2 * updates)
    assert.deepEqual(second.saveState(WITH_REPLAY), whole.saveState(WITH_REPLAY))
    for (const core of [whole, second]) core.dispose()
  })
}

test("normalisers are restored with the replica, others' part included", async () => {
  const chosen = settings('ppo', 'Pendulum-v1', { environments: 4, rolloutLength: 16, batchSize: 32 })
  assert.ok(chosen.wrappers.some(({ id }) => id.startsWith('normalise')))
  const whole = await createLearner(chosen)
  advance(whole, 8)
  whole.mergeNormalisers([whole.normalisers().own])
  const second = await createLearner(chosen)
  second.restoreState(whole.saveState(WITH_REPLAY))
  assert.deepEqual(second.normalisers(), whole.normalisers())
  advance(whole, 24)
  advance(second, 24)
  assert.deepEqual(second.saveState(WITH_REPLAY), whole.saveState(WITH_REPLAY))
})

test('environments that cannot save their state begin new episodes, and everything else goes on', async () => {
  const chosen = toySettings('Toy/Choice')
  const whole = await createLearner(chosen)
  advance(whole, 10)
  const state = whole.saveState(WITH_REPLAY)
  const second = await createLearner(chosen)
  second.restoreState(state)
  assert.deepEqual(second.saveState(WITH_REPLAY).parameters, state.parameters)
  assert.equal(second.steps, whole.steps)
  advance(second, 20)
  assert.equal(second.steps, 2 * whole.steps)
})

test('without its memory apex fills a new one before it updates again', async () => {
  const chosen = settings('apex', 'CartPole-v1', { environments: 4, learningStarts: 100, replayCapacity: 300, batchSize: 16 })
  const whole = await createLearner(chosen)
  advance(whole, 30)
  const state = whole.saveState({ replay: false })
  assert.equal(
    Object.keys(state).some((name) => name.includes('replay')),
    false,
  )
  const second = await createLearner(chosen)
  second.restoreState(state)
  const { steps, updates } = second
  while (second.updates === updates) second.update()
  assert.ok(second.steps - steps >= 100, `${second.steps - steps} steps before the first update`)
})

test('a state of another algorithm, network or count of environments is refused by name', async () => {
  const saved = settings('a2c', 'CartPole-v1', { environments: 4 })
  const state = (await createLearner(saved)).saveState(WITH_REPLAY)
  const others: readonly [LearnerSettings, RegExp][] = [
    [settings('a2c', 'MinAtar/Breakout-v1', { environments: 4 }), /"parameters" has \d+ elements where/],
    [settings('a2c', 'CartPole-v1', { environments: 8 }), /has \d+ (elements|bytes)/],
    [
      { ...settings('ppo', 'CartPole-v1', { environments: 4 }), network: saved.network },
      /^A saved learner does not fit this one: its field ".+" is missing\.$/,
    ],
  ]
  for (const [other, message] of others) {
    const core = await createLearner(other)
    assert.throws(() => core.restoreState(state), { code: 'state', message })
  }
})

test('the port saves and restores while holding only', async () => {
  const clock = new VirtualClock()
  const chosen = settings('a2c', 'CartPole-v1', { environments: 4 })
  const learner = new InlineLearner(await createLearner(chosen), clock, { updateMs: 10, sliceUpdates: 1 })
  await learner.run()
  await clock.run(500)
  const state = await learner.saveState(WITH_REPLAY)
  await assert.rejects(learner.restoreState(state), { code: 'not_holding' })
  await clock.run(500)
  await learner.hold()
  const second = new InlineLearner(await createLearner(chosen), clock, { updateMs: 10, sliceUpdates: 1 })
  await second.restoreState(state)
  await second.run()
  await clock.run(500)
  await second.hold()
  assert.deepEqual(await second.snapshot(), await learner.snapshot())
})

for (const [algorithm, changes, updates] of CASES) {
  test(`${algorithm} begun anew: what was learned stays, episodes and draws are others in each life`, async () => {
    const chosen = settings(algorithm, 'CartPole-v1', changes)
    const whole = await createLearner(chosen)
    advance(whole, updates)
    const state = structuredClone(whole.saveState({ replay: false }))
    const lives = [state, withNewEpisodes(state, 1), withNewEpisodes(state, 2)]
    const ends: string[] = []
    for (const life of lives) {
      const core = await createLearner(chosen)
      core.restoreState(life)
      assert.deepEqual(core.saveState({ replay: false }).parameters, state.parameters)
      assert.equal(core.updates, whole.updates)
      advance(core, 2 * updates)
      ends.push(String(core.saveState({ replay: false }).parameters))
      core.dispose()
    }
    assert.equal(new Set(ends).size, 3)
    whole.dispose()
  })
}
