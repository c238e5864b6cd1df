/** A given hyperparameter reaches the manifest, also where it equals a default: for every algorithm, name and kind of environment. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { ALGORITHMS, algorithmNamed } from '../../src/learn/algorithms/registry.ts'
import { isValid, resolveHyperparameters } from '../../src/learn/hyperparameters.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import type { HyperValue } from '../../src/ports/learner-settings.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { custom } from '../support/one-step.ts'

const DIAL = custom('Dial-v0', [2], boxSpace([1], -1, 1))
const CUSTOM = [DIAL, custom('Switch-v0', [2], { kind: 'discrete', n: 2 }), custom('Camera-v0', [32, 32, 3], { kind: 'discrete', n: 2 })]

function planned(env: string, algo: string, set: Readonly<Record<string, HyperValue>>) {
  const { run } = resolveSettings({
    command: 'start',
    addresses: [],
    flags: { env, algo, set, until: 'steps=5k' },
    file: null,
    randomSeed: 1,
  })
  assert.ok('newRun' in run)
  return resolveHyperparameters(algo, planRun(run.newRun, seededRandom(1), 'this peer').algorithm.hyperparameters)
}

function canTrain(env: string, algo: string): boolean {
  try {
    planned(env, algo, {})
    return true
  } catch (error) {
    if (error instanceof GrapevineError) return false
    throw error
  }
}

test('ent_coef=0.01 is kept for continuous actions, whose default is 0', () => {
  assert.deepEqual(
    [{}, { ent_coef: 0.01 }].map((set) => planned(DIAL, 'ppo', set).entropyCoefficient),
    [0, 0.01],
  )
})

for (const algo of ALGORITHMS) {
  test(`${algo} uses every given value, and its defaults change nothing when they are given`, () => {
    const { hyperparameters: rules, presets } = algorithmNamed(algo)
    const environments = [...CUSTOM, 'CartPole-v1', 'Pendulum-v1', 'ConnectFour-v0', 'Spread-v0'].filter((env) => canTrain(env, algo))
    assert.ok(environments.length >= 2)
    for (const env of environments) {
      const usual = planned(env, algo, {})
      for (const [name, rule] of Object.entries(rules)) {
        const values = new Set([usual[name]!, rule.initial, presets['*'].hyperparameters[name] ?? rule.initial, Number(usual[name]) / 2])
        for (const value of [...values].filter((each) => isValid(rule, each))) {
          const used = planned(env, algo, { [name]: value })
          assert.equal(used[name], value, `${name} on ${env}`)
          if (value === usual[name]) assert.deepEqual(used, usual, `${name} on ${env}`)
        }
      }
    }
  })
}
