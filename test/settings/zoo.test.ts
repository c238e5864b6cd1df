/** Settings as users of Stable-Baselines3 and rl-zoo3 have them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readConfigFile } from '../../src/cli/config-file.ts'
import { dryRun } from '../../src/cli/dry-run.ts'
import { readTrainConfig } from '../../src/cli/python/config.ts'
import { callOf } from '../../src/cli/python/request.ts'
import type { LayerSpec } from '../../src/ports/model.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { custom } from '../support/one-step.ts'

type Values = Readonly<Record<string, unknown>>

const pathOf = (name: string) => `${import.meta.dirname}/zoo/${name}.yml`
const units = (layers: readonly LayerSpec[]) =>
  layers.flatMap((one) => (one.kind === 'dense' ? `${one.units} ${one.activation}` : [])).join()
const ofHeads = ({ heads }: { heads: { layers: LayerSpec[] }[] }) => heads.map(({ layers }) => units(layers))

function printed(flags: Values, values: unknown = {}) {
  const sources = { flags, file: { path: 'run.yaml', values, scaled: [] } }
  return JSON.parse(dryRun(resolveSettings({ command: 'start', addresses: [], ...sources, randomSeed: 1 }), sources, true))
}

/** Also checks that the printed run is read back as the same. */
async function entry(name: string, flags: Values = {}) {
  const run = printed(flags, (await readConfigFile(pathOf(name), {}, undefined, flags)).values)
  assert.deepEqual(printed({}, settingsIn(run)).manifest, run.manifest)
  return { ...run.manifest, ...run.manifest.algorithm, until: run.settings.until }
}

test('an entry of PPO has their defaults, constants, schedules and networks', async () => {
  const pole = await entry('ppo', { env: 'CartPole-v1' })
  assert.partialDeepStrictEqual(pole.hyperparameters, {
    learningRate: 0.002,
    finalLearningRate: 1e-9,
    finalClipRange: 0.25,
    epochs: 10,
    targetKl: null,
  })
  assert.deepEqual([pole.horizonSteps, pole.until], [40_000, { kind: 'steps', steps: 40_000 }])
  assert.deepEqual([pole.network.torso, ofHeads(pole.network)], [[], ['64 tanh,64 tanh', '64 tanh,64 tanh']])
  const { network, wrappers, until } = await entry('ppo', { env: 'Pendulum-v1', until: 'solved', threshold: 0 })
  assert.deepEqual([ofHeads(network), network.vectors[0].initial], [['32 relu', '48 relu,24 relu'], -1.5])
  assert.deepEqual(wrappers, [
    { id: 'normaliseObservations', options: {} },
    { id: 'frameStack', options: { frames: 2 } },
  ])
  assert.deepEqual(until, { kind: 'solved', steps: 30_000 })
  await assert.rejects(entry('ppo'), { code: 'config', message: /2 entries; choose one with --env/ })
  await assert.rejects(entry('ppo', { env: 'Acrobot-v1' }), /no entry for Acrobot-v1/)
})

test('entries of A2C, DQN and SAC', async () => {
  assert.partialDeepStrictEqual(await entry('a2c'), {
    id: 'a2c',
    environment: { id: 'Acrobot-v1' },
    hyperparameters: { optimiserEpsilon: 1e-6 },
  })
  const dqn = await entry('dqn')
  assert.partialDeepStrictEqual(dqn.hyperparameters, { rolloutLength: 8, updatesPerStep: 0.25, targetPeriod: 100, nStep: 1 })
  assert.equal(units(dqn.network.torso), '96 relu,32 relu')
  const { hyperparameters, network, wrappers } = await entry('sac')
  assert.partialDeepStrictEqual(hyperparameters, { rolloutLength: 16, updatesPerStep: 1 })
  assert.deepEqual([units(network.torso), ofHeads(network.critics)[1]], ['32 relu,32 relu', '64 relu,48 relu'])
  assert.deepEqual(wrappers[1], { id: 'normaliseRewards', options: { deferred: true, gamma: 0.99 } })
})

test('flags override an entry under any name, and what follows from them changes too', async () => {
  for (const [set, updatesPerStep, targetPeriod] of [
    ['n_envs=2', 0.125, 50],
    ['updatesPerStep=2', 2, 800],
    ['target_update_interval=1', 0.25, 2],
  ])
    assert.partialDeepStrictEqual((await entry('dqn', { set })).hyperparameters, { updatesPerStep, targetPeriod })
  assert.equal((await entry('dqn', { until: 'steps=500' })).horizonSteps, 500)
})

test("SAC's defaults change nothing", () => {
  const flags = { env: 'Pendulum-v1', algo: 'sac' }
  const set = { ent_coef: 'auto', train_freq: 1, gradient_steps: 1, target_update_interval: 1, max_grad_norm: 'None' }
  assert.deepEqual(printed(flags, { set }).manifest, printed(flags).manifest)
})

test('policy decides on convolutions', () => {
  const env = custom('Camera-v0', [32, 32, 3], { kind: 'discrete', n: 2 })
  const convolves = (policy: string) => JSON.stringify(printed({ env, set: { policy } }).manifest.network).includes('"conv"')
  assert.deepEqual(['CnnPolicy', 'MlpPolicy'].map(convolves), [true, false])
  assert.throws(() => printed({ set: 'policy=CnnPolicy' }), /image observations/)
})

test('what has no equivalent is one message, and malformed values are named', () => {
  const set = { use_sde: true, env_wrapper: ['a.B'], policy_kwargs: 'dict(ortho_init=False, activation_fn=nn.GELU, full_std=True)' }
  assert.throws(() => printed({ algo: 'ppo', set }), { message: /^These.*use_sde.*env_wrapper.*ortho_init.*activation_fn.*full_std.*$/ })
  const bad = ['policy_kwargs=dict(net_arch=[64]*2)', 'policy_kwargs=print(1)', `policy_kwargs=${'['.repeat(1e5)}`, 'net_arch=dict(vf=[8])']
  for (const one of [...bad, 'train_freq=(1, "episode")', 'gradient_steps=0', 'normalize=dict(obs=True)', 'n_timesteps=-1'])
    assert.throws(() => printed({ env: 'Pendulum-v1', algo: 'sac', set: one }), new RegExp(one.split('=')[0]!))
})

test('train takes its steps from a file, but not its folder', async () => {
  const request = { env: 'CartPole-v1', set: [], threshold: null, dataDir: 'run', steps: null, join: null, keywords: {}, needsEnd: true }
  const config = await readTrainConfig(pathOf('ppo'), request.env)
  assert.equal(callOf(request, null, config).flags.settings.until, 'steps=40000')
  assert.equal(callOf({ ...request, steps: 9 }, null, config).flags.settings.until, 'steps=9')
  const { faults } = callOf(request, null, { path: 'a.yaml', flags: { 'data-dir': 'x' }, set: {} }).flags
  assert.match(JSON.stringify(faults), /give data_dir=.*needs an end/)
})
