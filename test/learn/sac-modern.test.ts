/** SAC's default for environments that are not built in: scaled rewards, batch normalisation, a delayed actor. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner, type LearnerCore } from '../../src/learn/learner.ts'
import { preset } from '../../src/learn/presets.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { planOverPreset } from '../support/task-plan.ts'
import { parametersOf, toySettings } from './toy.ts'

const UNIT = { kind: 'box', shape: [1], low: Float32Array.of(-1), high: Float32Array.of(1) } as const

/** A point that is to be pushed to 0 within five steps; its squared distance costs `scale` a step. Doing nothing returns -3.2 of that, the best -0.09. */
registerEnv('Toy/Centre', ({ scale }) => {
  let [episodes, steps, place] = [0, 0, 0]
  return {
    observationSpace: UNIT,
    actionSpace: UNIT,
    reset() {
      ;[steps, place] = [0, episodes++ % 2 === 0 ? 0.8 : -0.8]
      return { observation: Float32Array.of(place), info: {} }
    },
    step(action) {
      place = Math.max(-1, Math.min(1, place + 0.5 * (action as Float32Array)[0]!))
      const reward = -Number(scale) * place * place
      return { observation: Float32Array.of(place), reward, terminated: false, truncated: ++steps === 5, info: {} }
    },
    close() {},
  }
})

function settings(id: string, options = {}, name = 'modern'): LearnerSettings {
  const { wrappers, network, hyperparameters } = planOverPreset({
    ...{ algorithm: 'sac', environment: id, environmentOptions: options, preset: name, layers: [24, 24] },
    hyperparameters: { learningStarts: 100, batchSize: 32, replayCapacity: 2_000, learningRate: 0.003 },
  })
  const algorithm = { id: 'sac', hyperparameters, horizonSteps: 10_000 }
  return toySettings(id, {}, { environment: { id, options }, wrappers, network, algorithm })
}

function advance(learner: LearnerCore, steps: number): LearnerCore {
  while (learner.steps < steps) learner.update()
  return learner
}

/** In units of `scale`, after a short training. */
async function learned(scale: number, name?: string): Promise<number> {
  const chosen = settings('Toy/Centre', { scale }, name)
  const learner = advance(await createLearner(chosen), 1_200)
  const environment = wrapVector(makeVectorEnv('Toy/Centre', 1, { scale }), chosen.wrappers)
  const evaluator = new Evaluator(environment, chosen.network, await createEngine('wasm', { deterministic: true }))
  const replica = { parameters: parametersOf(learner), normalisers: learner.normalisers().all }
  const { mean } = evaluator.evaluate(replica, { episodes: 2, deterministic: true, seed: 1 })
  evaluator.dispose()
  learner.dispose()
  return mean / scale
}

test('it learns rewards of a thousandth and of a thousand, and the classic settings do not learn the small ones', async () => {
  for (const scale of [0.001, 1_000]) {
    const mean = await learned(scale)
    assert.ok(mean > -0.25, `${mean} with rewards times ${scale}`)
  }
  assert.ok((await learned(0.001, 'classic')) < -1)
})

test('the replay buffer keeps raw rewards, and a restored learner equals one that never stopped', async () => {
  const [whole, second] = [await createLearner(settings('Pendulum-v1')), await createLearner(settings('Pendulum-v1'))]
  // Between two updates of the actor.
  const state = structuredClone(advance(whole, 152).saveState({ replay: true }))
  assert.ok(Math.min(...state['algorithm/replay/rewards']!) < -8, 'a pendulum that hangs costs about 10 a step')
  second.restoreState(state)
  assert.deepEqual(advance(second, 200).saveState({ replay: true }), advance(whole, 200).saveState({ replay: true }))
  for (const learner of [whole, second]) learner.dispose()
})

test("a joiner takes over the rewards' scale with the replica", async () => {
  const [source, joiner] = [advance(await createLearner(settings('Pendulum-v1')), 150), await createLearner(settings('Pendulum-v1'))]
  const normalisers = source.normalisers().all
  assert.deepEqual(
    normalisers.map(({ count }) => count),
    [150, 150, 0, 151],
    'of steps, returns, terminated episodes and observations',
  )
  joiner.adopt({ parameters: parametersOf(source), target: null, version: 1, steps: 150, normalisers })
  assert.deepEqual(joiner.normalisers().all.slice(0, 2), normalisers.slice(0, 2))
  for (const learner of [source, joiner]) learner.dispose()
})

test('built-in environments keep the classic settings unless the modern ones are asked for', () => {
  const [classic, modern] = ['classic', 'modern'].map((name) => preset('sac', 'Pendulum-v1', name))
  assert.notEqual(classic, modern)
  assert.equal(preset('sac', 'MountainCarContinuous-v0'), classic)
  assert.equal(preset('sac', 'gym:Hopper-v5'), modern)
  const { wrappers } = planOverPreset({
    algorithm: 'sac',
    environment: 'Pendulum-v1',
    environmentOptions: {},
    hyperparameters: {},
    preset: 'modern',
  })
  assert.deepEqual(
    wrappers.map(({ id }) => id),
    ['screenOutliers', 'normaliseValues', 'rescaleAction', 'normaliseObservations'],
  )
})
