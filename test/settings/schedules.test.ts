/** First and final values of schedules in new runs, and command lines of release 3afa0c7 whose defaults have changed since. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { schedulesOf } from '../../src/learn/algorithms/finals.ts'
import { ALGORITHMS } from '../../src/learn/algorithms/registry.ts'
import { startingInTime } from '../../src/learn/defaults/first-update.ts'
import { hyperparameterRules } from '../../src/learn/hyperparameters.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { planCell } from '../../src/sim/compare/cell.ts'
import { gridOf } from '../../src/sim/compare/grid.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { said } from '../cli/fake.ts'

function hyperparametersOf({ run }: Pick<ReturnType<typeof resolveSettings>, 'run'>) {
  assert.ok('newRun' in run)
  return run.newRun.hyperparameters
}

const resolved = (flags: Readonly<Record<string, unknown>>, values: unknown = {}) =>
  hyperparametersOf(resolveSettings({ command: 'start', addresses: [], flags, file: { path: 'run.yaml', values }, randomSeed: 1 }))

test('every final value belongs to a schedule', () => {
  for (const algorithm of ALGORITHMS) {
    const finals = Object.keys(hyperparameterRules(algorithm)).filter((name) => name.startsWith('final'))
    assert.deepEqual(
      schedulesOf(algorithm).map(([, final]) => final),
      finals,
    )
  }
})

test('the final value keeps its ratio to the first, with and without a preset', () => {
  const cases = [
    ['Pendulum-v1', 'sac', 'learningRate=0.00001', 'finalLearningRate', 1e-5],
    ['CartPole-v1', 'a2c', 'learningRate=0.00001', 'finalLearningRate', 1e-6],
    ['CartPole-v1', 'a3c', 'learningRate=0.04', 'finalLearningRate', 0.004],
    ['CartPole-v1', 'apex', 'learningRate=0.001', 'finalLearningRate', 5e-6],
    ['Acrobot-v1', 'impala', 'learningRate=0.0001', 'finalLearningRate', 1e-5],
    ['MountainCar-v0', 'ppo', 'learningRate=0.00001', 'finalLearningRate', 5e-7],
    ['CartPole-v1', 'ppo', 'clipRange=0.01', 'finalClipRange', 0.001],
    // The preset has no clip range, so the ratio is that of the defaults.
    ['DeepSea-v0', 'ppo', 'clipRange=0.1', 'finalClipRange', 0.1],
    // Never below the range of the hyperparameter.
    ['CartPole-v1', 'a2c', 'learningRate=1e-9', 'finalLearningRate', 1e-9],
  ] as const
  for (const [env, algo, set, final, expected] of cases)
    assert.equal(resolved({ env, algo, set })[final], expected, `${env} ${algo} ${set}`)
})

test('a final value that is given stays, from a flag or a file', () => {
  assert.equal(resolved({ set: ['learningRate=0.00001', 'finalLearningRate=0.01'] }).finalLearningRate, 0.01)
  assert.equal(resolved({ set: 'learningRate=0.00001' }, { set: { finalLearningRate: 0.01 } }).finalLearningRate, 0.01)
  assert.equal(resolved({ algo: 'a2c' }, { set: { learningRate: 0.001 } }).finalLearningRate, 0.0001)
  assert.equal(resolved({ algo: 'a2c', set: 'gamma=0.9' }).finalLearningRate, 0.0004)
})

test('simulate and compare --vary scale it too', () => {
  assert.equal(hyperparametersOf(resolveSimulation({ set: { learningRate: 0.001 } }).peer).finalLearningRate, 0.0001)
  const cells = gridOf({ vary: ['learningRate=0.0001,0.01'], peers: '1', seeds: 1 }, { env: 'CartPole-v1' })
  const finals = cells.map((cell) => hyperparametersOf(planCell(cell, 'CartPole-v1').settings.peer).finalLearningRate)
  assert.deepEqual(finals, [0.00001, 0.001])
})

async function manifestOf(line: string) {
  const { code, out, err } = await said(['start', ...line.split(' '), '--dry-run', '--json'])
  assert.equal(code, 0, err)
  return JSON.parse(out).manifest
}

test("without --algo, A2C's own hyperparameters mean A2C, as in 3afa0c7", async () => {
  for (const env of [`${import.meta.dirname}/../../scripts/examples/my-env.ts`, 'LunarLander-v3']) {
    for (const [name, value] of [
      ['optimiser', 'adam'],
      ['normaliseAdvantages', true],
    ] as const) {
      const { algorithm } = await manifestOf(`--env ${env} --set ${name}=${value}`)
      assert.deepEqual([algorithm.id, algorithm.hyperparameters[name]], ['a2c', value])
    }
  }
  assert.equal((await manifestOf('--env LunarLander-v3 --set gamma=0.9')).algorithm.id, 'ppo')
  assert.equal((await said(['start', '--algo', 'ppo', '--set', 'optimiser=adam', '--dry-run'])).code, 2)
})

test('without --strategy, a partner or robust rule gets the strategy that has it', async () => {
  assert.equal((await manifestOf('--env DeepSea-v0 --partner matching')).averaging.strategy, 'pairwise')
  assert.equal((await manifestOf('--set layers=128,128 --robust median')).averaging.strategy, 'broadcast')
})

test('a short run of SAC does not spend its steps waiting for the first update', () => {
  const starts = (steps?: number) => startingInTime({ learningStarts: 5_000 }, steps).learningStarts
  assert.deepEqual([undefined, 200_000, 20_000, 3_000].map(starts), [5_000, 5_000, 2_000, 1_000])
  assert.deepEqual(startingInTime({ gamma: 0.9 }, 100), { gamma: 0.9 })
})
