/** Every preset is valid and runs, and that of `npm start` solves its task. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findEnvironment, listEnvironments } from '../../src/envs/registry.ts'
import { ALGORITHMS, algorithmNamed } from '../../src/learn/algorithms/registry.ts'
import { hyperparameterFaults } from '../../src/learn/hyperparameters.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { DEFAULT_PRESET, preset, presetNames, presetNetwork } from '../../src/learn/presets.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'

function settings(algorithm: string, environment: string, name: string, actorSeed: number): LearnerSettings {
  const { hyperparameters, network, horizonSteps, wrappers = [] } = preset(algorithm, environment, name)
  return {
    environment: { id: environment, options: {} },
    modules: [],
    wrappers,
    algorithm: { id: algorithm, hyperparameters, horizonSteps },
    network: presetNetwork(algorithm, network, environment, {}, wrappers),
    weightsSeed: actorSeed,
    actorSeed,
    engine: 'wasm',
    deterministic: true,
    threads: 1,
    actors: 0,
    threshold: findEnvironment(environment).threshold,
    untilSteps: null,
  }
}

/** What has presets of its own, and one environment that has none. */
const ENVIRONMENTS = [...listEnvironments().map(({ id }) => id)]

for (const algorithm of ALGORITHMS) {
  test(`every preset of ${algorithm} has valid hyper-parameters, also for tasks that need Python`, () => {
    for (const [entry, { hyperparameters, wrappers = [] }] of Object.entries(algorithmNamed(algorithm).presets)) {
      assert.deepEqual(hyperparameterFaults(algorithm, hyperparameters), [], entry)
      const discounted = wrappers.find(({ id }) => id === 'normaliseRewards')
      if (discounted !== undefined) assert.equal(discounted.options.gamma, hyperparameters.gamma, entry)
    }
  })

  test(`the presets of ${algorithm} are valid, run, and say how they were measured`, async () => {
    const own = new Set(presetNames(algorithm, 'None-v9').map((name) => preset(algorithm, 'None-v9', name)))
    for (const environment of ENVIRONMENTS) {
      for (const name of presetNames(algorithm, environment)) {
        const chosen = preset(algorithm, environment, name)
        if (own.has(chosen)) continue
        own.add(chosen)
        const { hyperparameters, horizonSteps, period, result } = chosen
        const which = `${environment} ${name}`
        assert.deepEqual(hyperparameterFaults(algorithm, hyperparameters), [], which)
        assert.ok(Number.isInteger(horizonSteps) && Number.isInteger(period), which)
        if (result !== null) {
          const words = result.command.split(' ')
          assert.equal(words.slice(0, 4).join(' '), 'npm run bench --', which)
          const value = (flag: string, otherwise: string) => words[words.indexOf(flag) + 1 || words.length] ?? otherwise
          assert.deepEqual(
            [value('--env', 'CartPole-v1'), value('--preset', DEFAULT_PRESET), Number(value('--seeds', '5'))],
            [environment, name, result.seeds],
          )
        }
        const learner = await createLearner(settings(algorithm, environment, name, 1))
        learner.update()
        assert.ok(learner.steps > 0, which)
        learner.dispose()
      }
    }
  })
}

test('A2C solves CartPole-v1 within 150,000 steps', async () => {
  const learner = await createLearner(settings('a2c', 'CartPole-v1', 'default', 5))
  while (learner.solved === null && learner.steps < 150_000) learner.update()
  assert.ok(learner.solved !== null)
  learner.dispose()
})
