/** SAC's growing horizon and correlated noise: what a run's plan says, and what the learner does with it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerEnv } from '../../src/envs/registry.ts'
import { boxSpace } from '../../src/envs/spaces.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { LearnerCore } from '../../src/learn/learner-core.ts'
import { softActorCriticNetwork } from '../../src/learn/networks/networks.ts'
import type { Task } from '../../src/learn/task.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import { upgradeManifest } from '../../src/wire/upgrade-manifest.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { toySettings } from './toy.ts'

const OBSERVED = boxSpace([2], -1, 1)

/** The first element of every action that an instance has got. */
const taken: number[] = []

registerEnv('Toy/Endless', ({ actions = 1 }) => ({
  observationSpace: OBSERVED,
  actionSpace: boxSpace([Number(actions)], -1, 1),
  reset: () => ({ observation: Float32Array.of(1, 0), info: {} }),
  step(action) {
    taken.push((action as Float32Array)[0]!)
    return { observation: Float32Array.of(1, 0), reward: 1, terminated: false, truncated: false, info: {} }
  },
  close() {},
}))

const plan = (task: Partial<Task> = {}) =>
  planOverPreset({ algorithm: 'sac', environment: 'Toy/Endless', environmentOptions: {}, hyperparameters: {}, ...task })

function settings(hyperparameters: Record<string, HyperValue>, horizonSteps: number, changes: Partial<LearnerSettings> = {}) {
  const own = { learningStarts: 20, replayCapacity: 5_000, batchSize: 8, gamma: 0.9975, ...hyperparameters }
  const network = softActorCriticNetwork(
    { torso: [{ kind: 'dense', units: 8, activation: 'relu' }], head: [] },
    OBSERVED,
    boxSpace([1], -1, 1),
  )
  return toySettings('Toy/Endless', {}, { algorithm: { id: 'sac', hyperparameters: own, horizonSteps }, network, ...changes })
}

/** The horizon 1 / (1 - gamma) of the iteration that begins after `steps` steps. */
function horizonAt(learner: LearnerCore, steps: number): number {
  while (learner.steps <= steps) learner.update()
  return Math.round(1 / (1 - learner.progress(false, null).statistics['train/gamma']!))
}

test('the warm-up of gamma lasts for the budget, and for at most 50,000 steps', () => {
  const steps = (task: Partial<Task>) => plan(task).hyperparameters.gammaWarmupSteps
  assert.deepEqual([steps({ horizonSteps: 8_000 }), steps({ horizonSteps: 300_000 }), steps({})], [8_000, 50_000, 50_000])
  assert.equal(steps({ horizonSteps: 8_000, hyperparameters: { gammaWarmupSteps: 20_000 } }), 20_000)
})

test('another gamma, a search for gamma, and a policy that comes trained, get no warm-up', () => {
  const tasks: Partial<Task>[] = [
    { hyperparameters: { gamma: 0.99 } },
    { hyperparameters: { gamma: 0.999 } },
    { search: { gamma: { scale: 'log', low: 0.9, high: 0.999 } } },
    { source: plan() },
    { isCloned: true },
  ]
  for (const task of tasks) assert.equal(plan(task).hyperparameters.gammaWarmupSteps, 0, Object.keys(task)[0])
})

test('the correlated share of the noise falls with the number of actions, unless it is given', () => {
  const share = (actions: number, hyperparameters = {}) =>
    plan({ environmentOptions: { actions }, hyperparameters }).hyperparameters.noiseCorrelation
  assert.deepEqual([share(1), share(2), share(8), share(9), share(9, { noiseCorrelation: 0.7 })], [0.9, 0.5, 0.031, 0, 0.7])
})

test('the plain preset and stored runs have neither the warm-up nor correlated noise', () => {
  const { gammaWarmupSteps = 0, noiseCorrelation = 0 } = plan({ preset: 'classic' }).hyperparameters
  assert.deepEqual([gammaWarmupSteps, noiseCorrelation], [0, 0])
  const stored = upgradeManifest({ protocol: [1, 2], algorithm: { id: 'sac', hyperparameters: { gamma: 0.997 } } })
  const { hyperparameters } = (stored as LearnerSettings).algorithm
  assert.deepEqual([hyperparameters.gamma, hyperparameters.gammaWarmupSteps, hyperparameters.noiseCorrelation], [0.997, 0, 0])
})

test('the horizon grows geometrically from 25 steps, and the warm-up ends with the schedules at the latest', async () => {
  for (const [gammaWarmupSteps, horizonSteps] of [
    [200, 10_000],
    [10_000, 200],
  ] as const) {
    const learner = await createLearner(settings({ gammaWarmupSteps }, horizonSteps))
    const horizons = [0, 50, 100, 150, 200, 250].map((steps) => horizonAt(learner, steps))
    assert.deepEqual(horizons, [25, 50, 100, 200, 400, 400])
    learner.dispose()
  }
})

test('the critics learn the values of the warmed gamma', async () => {
  // An entropy this low leaves next to no bonus, so that a reward of 1 in every step is worth the horizon.
  const own = { gammaWarmupSteps: 1e9, targetShare: 1, targetEntropy: -20, learningRate: 0.02, finalLearningRate: 0.02 }
  const learner = await createLearner(settings(own, 1e9))
  horizonAt(learner, 2_000)
  const value = -learner.progress(false, null).statistics['train/actor_loss']!
  assert.ok(Math.abs(value - 25) < 1, `${value} instead of 25`)
  learner.dispose()
})

test('a run that is continued with a larger budget keeps its full horizon', async () => {
  const budget = (horizonSteps: number) => ({ budget: { horizon: { horizonSteps }, isStated: horizonSteps === 200 } })
  const first = await createLearner(settings({ gammaWarmupSteps: 200, finalLearningRate: 1e-6 }, 200, budget(200)))
  assert.equal(horizonAt(first, 200), 400)
  const continued = await createLearner(settings({ gammaWarmupSteps: 200, finalLearningRate: 1e-6 }, 200, budget(20_000)))
  continued.restoreState(first.saveState({ replay: true }))
  assert.equal(horizonAt(continued, 210), 400)
  assert.ok(continued.progress(false, null).statistics['train/learning_rate']! > 1e-4, 'the schedules have moved back')
  for (const learner of [first, continued]) learner.dispose()
})

test('with correlated noise the actions before the first update drift, and still cover their range', async () => {
  const firstActions = async (noiseCorrelation: number) => {
    const learner = await createLearner(settings({ noiseCorrelation, noiseSteps: 8, learningStarts: 4_000 }, 10_000))
    taken.length = 0
    while (learner.steps < 3_000) learner.update()
    learner.dispose()
    const product = (lag: number) => taken.reduce((sum, action, i) => sum + action * (taken[i + lag] ?? 0), 0)
    const quarters = [-1, -0.5, 0, 0.5].map((low) => taken.filter((action) => action >= low && action < low + 0.5).length / taken.length)
    assert.ok(Math.min(...quarters) > 0.15, String(quarters))
    return product(1) / product(0)
  }
  assert.ok(Math.abs(await firstActions(0)) < 0.06)
  // Before tanh it is c r + sqrt(c (1 - c) (1 - r^2)) = 0.93, for c = 0.9 and r = 7 / 8.
  assert.ok(Math.abs((await firstActions(0.9)) - 0.93) < 0.04)
})
