/** Settings as users of Stable-Baselines3 and rl-zoo3 have them. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { algorithmNamed } from '../../src/learn/algorithms/registry.ts'
import type { LayerSpec } from '../../src/ports/model.ts'
import { type ConfigFile, readConfigFile } from '../../src/session/config-file.ts'
import { dryRun } from '../../src/session/dry-run.ts'
import { readTrainConfig } from '../../src/session/train/config.ts'
import { callOf } from '../../src/session/train/request.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { custom } from '../support/one-step.ts'
import { scratchFolder } from '../support/scratch.ts'

type Values = Readonly<Record<string, unknown>>

const pathOf = (name: string) => `${import.meta.dirname}/zoo/${name}.yml`
const units = (layers: readonly LayerSpec[]) =>
  layers.flatMap((one) => (one.kind === 'dense' ? `${one.units} ${one.activation}` : [])).join()
const ofHeads = ({ heads }: { heads: { layers: LayerSpec[] }[] }) => heads.map(({ layers }) => units(layers))

function printed(flags: Values, values: unknown = {}, file: ConfigFile = { path: 'run.yaml', values, scaled: [] }) {
  const sources = { flags, file }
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
  assert.deepEqual(wrappers, [
    { id: 'normaliseRewards', options: { deferred: true, gamma: 0.99 } },
    { id: 'normaliseObservations', options: {} },
  ])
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
  const set = { squash_output: true, env_wrapper: ['a.B'], policy_kwargs: 'dict(ortho_init=False, activation_fn=nn.GELU, full_std=True)' }
  assert.throws(() => printed({ algo: 'ppo', set }), { message: /^These.*squash_output.*env_wrapper.*a\.B.*activation_fn.*full_std.*$/ })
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

const ENTRY = { policy: 'MlpPolicy', n_timesteps: 1_000 }
const folder = scratchFolder()

function read(name: string, text: string, beside: Values = {}) {
  writeFileSync(`${folder}/${name}`, text)
  return readConfigFile(`${folder}/${name}`, {}, undefined, beside)
}

const fileOf = (...ids: string[]) => JSON.stringify(Object.fromEntries(ids.map((id) => [id, ENTRY])))

test('the entry is that of the id, of its nearest version, of Atari games, or the default one', async () => {
  const text = fileOf('default', 'atari', 'Hop-v1', 'Hop-v4', 'HopHard-v5', 'ns/Walk-v0')
  for (const [beside, id] of [
    [{ env: 'gym:Hop-v1' }, 'Hop-v1'],
    [{ env: 'gym:Hop-v5' }, 'Hop-v4'],
    [{ env: 'gym:Hop-v2' }, 'Hop-v1'],
    [{ env: 'gym:Hop' }, 'Hop-v4'],
    [{ env: 'gym:my.tasks:ns/Walk-v2' }, 'ns/Walk-v0'],
    [{ env: 'runs/Hop-v4.py' }, 'Hop-v4'],
    [{ env: 'runs/lambda-env.py', registeredId: 'Hop-v5' }, 'Hop-v4'],
    [{ env: 'gym:ALE/Pong-v5' }, 'atari'],
    [{ env: 'runs/lambda-env.py', registeredId: 'ALE/Pong-v5' }, 'atari'],
    [{ env: 'gym:Hopper-v4' }, 'default'],
  ] as const)
    assert.equal((await read('ppo.yml', text, beside)).entry?.id, id, beside.env)
})

test('the entry that was taken is printed', async () => {
  const said = async (env: string) =>
    printed({ env }, {}, await read('ppo.yml', fileOf('default', 'CartPole-v0', 'Acrobot-v1'), { env })).choice.settings
  assert.match(await said('Acrobot-v1'), /^the entry Acrobot-v1 of ppo.yml, over Stable-Baselines3's defaults/)
  assert.match(await said('CartPole-v1'), /^the entry CartPole-v0 of ppo.yml, which has none named CartPole-v1,/)
  assert.match(await said('Pendulum-v1'), /^the entry default of ppo.yml, which has none named Pendulum-v1,/)
})

test('the file of an algorithm that is lacking is refused, unless another is named', async () => {
  const env = 'Pendulum-v1'
  for (const name of ['tqc', 'td3', 'ddpg', 'trpo', 'crossq', 'qrdqn', 'ars', 'my_QR-DQN'])
    for (const text of [fileOf(env), fileOf('A-v0', 'B-v0'), JSON.stringify(ENTRY)])
      await assert.rejects(read(`${name}.yml`, text, { env }), { code: 'config', message: /which Grapevine does not have.*--algo/ })
  assert.equal(printed({ env, algo: 'sac' }, {}, await read('tqc.yml', fileOf(env), { env, algo: 'sac' })).manifest.algorithm.id, 'sac')
  assert.equal(
    printed({ env }, {}, await read('cars.yml', fileOf(env), { env })).choice.algorithm,
    'ppo, the default for an entry of rl-zoo3',
  )
})

test('an entry reads no preset', (t) => {
  const line = custom('Line-v0', [3], { kind: 'box', shape: [1], low: Float32Array.of(-3), high: Float32Array.of(3) })
  for (const [algo, env, orthogonalInit] of [
    ['ppo', line, true],
    ['ppo', 'Pendulum-v1', true],
    ['a2c', 'Pendulum-v1', true],
    ['sac', line, false],
    ['apex', 'CartPole-v1', false],
  ] as const) {
    const { manifest } = printed({ algo, env, seed: 1, set: ENTRY })
    assert.deepEqual([manifest.algorithm.hyperparameters.orthogonalInit, manifest.wrappers], [orthogonalInit, []])
    assert.ok(manifest.network.vectors.every(({ initial }: { initial: number }) => initial === 0))
    assert.doesNotMatch(JSON.stringify(manifest.network), /Norm/)
    assert.deepEqual(printed({ algo, env, seed: 1, preset: 'default', set: ENTRY }).manifest, manifest)
    const definition = algorithmNamed(algo)
    const emptied = t.mock.property(
      definition,
      'presets',
      Object.fromEntries(Object.keys(definition.presets).map((name) => [name, {}])) as never,
    )
    assert.deepEqual(printed({ algo, env, seed: 1, set: ENTRY }).manifest, manifest)
    emptied.mock.restore()
  }
})

test('CnnPolicy in an entry is NatureCNN', () => {
  const env = custom('Screen-v0', [84, 84, 3], { kind: 'discrete', n: 2 })
  const { network, wrappers } = printed({ env, set: { ...ENTRY, policy: 'CnnPolicy' } }).manifest
  const sizes = network.torso.map((layer: Values) => layer.units ?? `${layer.filters}x${layer.kernel}/${layer.stride}`)
  assert.deepEqual(
    [sizes, ofHeads(network), wrappers],
    [['32x8/4', '64x4/2', '64x3/1', 512], ['', ''], [{ id: 'scalePictures', options: {} }]],
  )
})

test("DQN's schedule is over the run, and excludes the ladder of epsilons", async () => {
  const usual = { environments: 1, explorationFraction: 0.1, priorityExponent: 0, orthogonalInit: false }
  assert.partialDeepStrictEqual((await entry('dqn')).hyperparameters, usual)
  assert.equal((await entry('dqn', { set: 'epsilonBase=0.2' })).hyperparameters.explorationFraction, null)
  assert.equal((await entry('dqn', { search: true })).search.epsilonBase, undefined)
  const flags = { env: 'CartPole-v1', algo: 'dqn', until: 'steps=777' }
  assert.partialDeepStrictEqual(printed({ ...flags, set: 'exploration_final_eps=0.2' }).manifest.algorithm, {
    horizonSteps: 777,
    hyperparameters: { explorationFinalEps: 0.2 },
  })
  assert.throws(
    () => printed({ ...flags, set: ['end_e=0.2', 'epsilonBase=0.123'] }),
    /epsilonBase.* has no effect while explorationFinalEps/,
  )
})

test('wrappers with an equivalent go innermost, and others are named', async () => {
  const env = 'CartPole-v1'
  const env_wrapper = [{ 'gymnasium.wrappers.TimeLimit': { max_episode_steps: 50 } }, 'stable_baselines3.common.monitor.Monitor']
  const vec_env_wrapper = { 'stable_baselines3.common.vec_env.VecFrameStack': { n_stack: 3 } }
  assert.deepEqual(
    printed({ env, set: { ...ENTRY, env_wrapper, vec_env_wrapper, normalize: '{"norm_reward": False}' } }).manifest.wrappers,
    [
      { id: 'timeLimit', options: { steps: 50 } },
      { id: 'normaliseObservations', options: {} },
      { id: 'frameStack', options: { frames: 3 } },
    ],
  )
  const atari = 'stable_baselines3.common.atari_wrappers.AtariWrapper'
  for (const [wrapper, message] of [
    ['mine.TimeLimit', /env_wrapper \(nothing here matches mine.TimeLimit;/],
    [{ [atari]: { frame_skip: 2 } }, /AtariWrapper with these arguments/],
    [atari, /AtariWrapper in env_wrapper.* is for an Atari game/],
  ] as const)
    assert.throws(() => printed({ env, set: { ...ENTRY, env_wrapper: wrapper } }), message)
})

test('use_sde is correlated noise, for continuous actions only', () => {
  const set = { use_sde: true, sde_sample_freq: 4, policy_kwargs: 'dict(log_std_init=-2.4, use_expln=True)' }
  for (const algo of ['ppo', 'a2c', 'sac']) {
    const ours = { noiseCorrelation: 0.9, noiseSteps: 4, ...(algo !== 'sac' && { logStdInit: -1 }) }
    assert.deepEqual(printed({ env: 'Pendulum-v1', algo, set }), printed({ env: 'Pendulum-v1', algo, set: ours }))
  }
  assert.throws(() => printed({ env: 'CartPole-v1', algo: 'ppo', set: { use_sde: true } }), /is for continuous actions/)
})

test('settings are refused with the lines to delete, also where they are merged from another entry', async () => {
  const text = `A-v0: &a
  policy: MlpPolicy
  n_timesteps: 100
  use_sde_at_warmup: True
Pendulum-v1:
  <<: *a
  noise_std: 0.1
  policy_kwargs: "dict(use_expln=True)"`
  const file = await read('sac.yml', text, { env: 'Pendulum-v1' })
  const message = /sac.yml, delete use_sde_at_warmup in line 4, noise_std in line 7 and use_expln from policy_kwargs in line 8\.$/
  assert.throws(() => printed({ env: 'Pendulum-v1' }, {}, file), { message })
})
