/** Which algorithm and preset a new run gets, and which existing runs its command still describes. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withSurvey } from '../../src/daemon/surveyed.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { Space } from '../../src/envs/contract/types.ts'
import { declareAgent } from '../../src/envs/loading/program/task.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { hyperparameterRules } from '../../src/learn/hyperparameters.ts'
import { keepsEnvironments, runSizesOf } from '../../src/learn/machine/run-sizes.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { requireProposed } from '../../src/peer/joining/proposed.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { dryRun } from '../../src/session/dry-run.ts'
import { requireSameRun } from '../../src/session/train/continued.ts'
import { callOf } from '../../src/session/train/request.ts'
import { forPolicy } from '../../src/settings/alternatives.ts'
import type { Assigned } from '../../src/settings/assignments.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { type PeerSettings, resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'

type Flags = Readonly<Record<string, unknown>>

const clock = { nowMs: 0, stepMs: 0 }

function custom(id: string, shape: number[], actionSpace: Space): string {
  const observationSpace = boxSpace(shape, 0, 255)
  const seen = { observation: new Float32Array(observationSpace.low.length), info: {} }
  const step = () => {
    clock.nowMs += clock.stepMs
    return { ...seen, reward: 1, terminated: true, truncated: false }
  }
  registerEnv(id, () => ({ observationSpace, actionSpace, reset: () => seen, step }))
  return id
}

const TWO = { kind: 'discrete', n: 2 } as const
const ARM = custom('Arm-v0', [3], boxSpace([2], -1, 1))
const CAMERA = custom('Camera-v0', [32, 32, 3], boxSpace([2], -1, 1))
const SWITCH = custom('Switch-v0', [3], TWO)
const AGENT = declareAgent({ observationSpace: { kind: 'box', shape: [3], low: 0, high: 255 }, actionSpace: TWO }).id

function resolved(flags: Flags, values?: unknown): PeerSettings {
  return resolveSettings({ command: 'start', addresses: [], flags, file: values ? { path: 'run.yaml', values } : null, randomSeed: 1 })
}

function runOf({ run }: PeerSettings) {
  assert.ok('newRun' in run)
  return run.newRun
}

const manifestOf = (settings: PeerSettings) => ({ ...planRun(runOf(settings), seededRandom(1), 'self'), initialDigest: '' })
const planned = (flags: Flags) => manifestOf(resolved(flags))
const printOf = (settings: PeerSettings) => JSON.parse(dryRun(settings, { flags: {}, file: null }, true))
const reread = (settings: PeerSettings, set: Assigned = {}) => resolved({ set }, settingsIn(printOf(settings), set))

async function surveyed(flags: Flags, stepMs = 20): Promise<PeerSettings> {
  clock.stepMs = stepMs
  const now = test.mock.method(performance, 'now', () => clock.nowMs)
  return await withSurvey(resolved({ env: ARM, ...flags })).finally(() => now.mock.restore())
}

test('a built-in environment gets the algorithm with the best result that accepts the settings', () => {
  for (const [flags, algorithm] of [
    [{ env: 'CartPole-v1' }, 'ppo'],
    [{ codec: 'f32', cooperation: 'gossip' }, 'ppo'],
    [{ period: 5 }, 'a2c'],
    [{ preset: 'classic' }, 'a2c'],
    [{ env: 'Acrobot-v1' }, 'a2c'],
    [{ env: 'MountainCar-v0' }, 'apex'],
    [{ env: 'Pendulum-v1' }, 'ppo'],
    [{ env: 'MinAtar/Asterix-v0' }, 'ppo'],
    [{ env: 'MinAtar/Asterix-v0', set: ['optimiser=adam'] }, 'a2c'],
    [{ env: 'Pendulum-v1', set: ['normaliseAdvantages=true'] }, 'a2c'],
    [{ env: 'Pendulum-v1', preset: 'classic' }, 'a2c'],
    [{ set: ['n_epochs=2'] }, 'ppo'],
    [{ search: 'epochs' }, 'ppo'],
    [{ preset: 'modern' }, 'ppo'],
  ] as const)
    assert.equal(planned(flags).algorithm.id, algorithm, JSON.stringify(flags))
  assert.throws(() => resolved({ set: ['epochs=0'] }), /epochs.* must be/)
})

test('--preset classic changes nothing where the default is a tuned or plain preset, and is plain elsewhere', () => {
  const others = ['a2c', 'a3c', 'impala'].map((algo) => ({ env: SWITCH, algo }))
  const builtIn = ['Acrobot-v1', 'ConnectFour-v0'].map((env) => ({ env }))
  const long = { env: 'LunarLander-v3', until: 'steps=1M' }
  assert.deepEqual(planned({ ...long, preset: 'classic' }), planned(long))
  for (const flags of [...others, { env: 'CartPole-v1', algo: 'apex' }, ...builtIn, { env: SWITCH, set: ['trialEpisodes=2'] }])
    assert.deepEqual(planned({ ...flags, until: 'steps=9k', preset: 'classic' }), planned({ ...flags, until: 'steps=9k' }))
  assert.deepEqual(planned({ env: ARM, preset: 'modern' }), planned({ env: ARM }))
  const apex = planned({ env: SWITCH, algo: 'apex', preset: 'classic' })
  assert.deepEqual([apex.wrappers, apex.algorithm.hyperparameters.gamma], [[], 0.99])
  const { algorithm, averaging } = planned({ env: ARM, preset: 'classic' })
  assert.deepEqual([algorithm.fitted, algorithm.hyperparameters.adaptiveKl, averaging.group], [undefined, null, true])
})

test('a built-in environment without a preset gets the general defaults', () => {
  for (const flags of [
    { env: 'MountainCar-v0', algo: 'ppo' },
    { env: 'MinAtar/Asterix-v0', algo: 'apex' },
    { env: 'MountainCarContinuous-v0', algo: 'sac' },
  ]) {
    assert.deepEqual(planned(flags), planned({ ...flags, preset: 'modern' }))
    assert.notDeepEqual(planned(flags).algorithm, planned({ ...flags, preset: 'classic' }).algorithm)
  }
})

test('a manifest states the spaces and every hyperparameter', () => {
  const tasks = [{ env: 'CartPole-v1' }, { env: SWITCH, preset: 'classic' }, { env: SWITCH }, { env: ARM, algo: 'sac' }]
  for (const flags of [...tasks, ...['a2c', 'a3c', 'impala'].map((algo) => ({ algo })), { env: SWITCH, algo: 'dqn', set: ['n_steps=3'] }]) {
    const { algorithm, environment } = planned(flags)
    assert.deepEqual(Object.keys(algorithm.hyperparameters).sort(), Object.keys(hyperparameterRules(algorithm.id)).sort())
    assert.equal(environment.spaces?.action[0]?.[1], algorithm.id === 'sac' ? 'Box(2)' : 'Discrete(2)')
  }
})

test('slow steps change neither the algorithm nor its settings', async () => {
  const slow = manifestOf(await surveyed({}, 100))
  assert.equal(slow.algorithm.id, 'ppo')
  assert.deepEqual(slow, manifestOf(await surveyed({}, 0)))
})

test('train without keywords continues the run that an earlier release created for the same call', () => {
  for (const earlier of EARLIER) {
    const continued = { manifest: planned({ env: ARM, ...earlier }), steps: 5_000, totalSteps: 5_000 }
    const call = (keywords = {}) => {
      const { flags } = callOf({ env: ARM, set: [], threshold: null, dataDir: 'run', steps: 100, join: null, keywords }, continued)
      const settings = resolved(flags.settings)
      requireSameRun(continued, runOf(settings), settings)
    }
    call()
    assert.throws(() => call({ gamma: 0.5 }), /gamma.* 0.5 here/)
  }
})

test('a gamma that the user chose does not warm up', () => {
  const warmup = (set: string[]) => planned({ env: ARM, until: 'steps=30k', set }).algorithm.hyperparameters.gammaWarmupSteps
  assert.deepEqual([[], ['gamma=0.9']].map(warmup), [30_000, 0])
})

test('an initial policy decides between PPO and SAC, whatever a step takes', async () => {
  const newRun = runOf(await surveyed({ 'init-from': 'earlier' }))
  for (const algo of ['ppo', 'sac']) assert.equal(forPolicy(newRun, planned({ env: ARM, algo }).network).algorithm, algo)
})

/** What earlier releases chose without being asked. */
const EARLIER = [{ preset: 'classic' }, { algo: 'sac' }]

test('a rendezvous accepts the run of the same command from a faster or slower machine, or an earlier release', async () => {
  const fast = await surveyed({}, 0)
  const slow = await surveyed({})
  for (const here of [fast, slow]) {
    const meet = (there: PeerSettings) => requireProposed(manifestOf(there), { newRun: runOf(here) }, here)
    for (const there of [fast, slow, ...EARLIER.map((flags) => resolved({ env: ARM, ...flags }))]) meet(there)
    assert.throws(() => meet(resolved({ env: ARM, algo: 'sac', set: ['tau=0.5'] })), /settings: targetShare is 0.5 there/)
    assert.throws(() => meet(resolved({ env: ARM, algo: 'a2c' })), /--algo is a2c there/)
  }
})

test('train continues a run of either defaults with the keywords that created it', () => {
  for (const preset of ['classic', 'default']) {
    const manifest = planned({ env: ARM, preset, search: 'learningRate', set: ['layers=8', 'horizonSteps=5000'] })
    const continued = { manifest, steps: 5_000, totalSteps: 5_000 }
    const call = (layers: number[]) => {
      const keywords = { layers, search: 'learningRate' }
      const { flags } = callOf({ env: ARM, set: [], threshold: null, dataDir: 'run', steps: 100, join: null, keywords }, continued)
      const settings = resolved(flags.settings)
      requireSameRun(continued, runOf(settings), settings)
    }
    call([8])
    assert.throws(() => call([9]), /settings: the network or its wrappers differ/)
  }
})

test("a given n_steps has Stable-Baselines3's returns, unless greedy ones are asked for", () => {
  const greedy = (...set: string[]) => planned({ env: SWITCH, algo: 'dqn', set }).algorithm.hyperparameters.greedyReturns
  assert.deepEqual(
    [greedy(), greedy('n_steps=4'), greedy('n_steps=3'), greedy('n_steps=3', 'greedyReturns=true')],
    [true, true, false, true],
  )
  const settings = resolved({ env: SWITCH, algo: 'dqn', set: ['n_steps=3'] })
  assert.deepEqual(manifestOf(reread(settings)), manifestOf(settings))
})

test('a saved dry run gives the same manifest, and its derived values stay derived', () => {
  for (const env of [ARM, CAMERA, SWITCH, 'Spread-v0'])
    for (const more of [{}, { preset: 'classic' }, { preset: 'modern' }, { search: true }, { set: ['learningRate=0.0002'] }]) {
      const settings = resolved({ env, until: 'steps=30k', ...more })
      const again = reread(settings)
      assert.deepEqual([manifestOf(again), again.chosen], [manifestOf(settings), []], JSON.stringify([env, more]))
    }
  const set = { learningRate: 0.0002 }
  for (const env of [ARM, CAMERA]) {
    const { algorithm } = manifestOf(reread(resolved({ env }), set))
    assert.deepEqual(algorithm, planned({ env, set }).algorithm)
    assert.equal(algorithm.hyperparameters.adaptiveKl, null)
  }
})

test('a joiner may add environments where the rollout length was derived, and not where it was given', () => {
  const widens = (flags: Flags) => {
    const settings = learnerSettings(planned(flags), resolved({}), 'self', true)
    return !keepsEnvironments(settings, runSizesOf(settings, 1))
  }
  assert.ok(widens({ env: ARM, until: 'steps=20M' }))
  assert.ok(widens({ env: ARM, preset: 'classic' }))
  assert.ok(!widens({ env: ARM, set: ['rolloutLength=192'] }))
  assert.ok(!widens({ env: ARM, preset: 'classic', set: ['rolloutLength=256'] }))
})

test('a search lies around the fitted learning rate, and agents get a whole rollout in one row', () => {
  for (const env of [ARM, CAMERA]) {
    const { search, algorithm } = planned({ env, search: true })
    const { low, high } = search!.learningRate!
    assert.ok(Math.abs(Math.sqrt(low * high) / Number(algorithm.hyperparameters.learningRate) - 1) < 0.1)
  }
  const [ofAgent, stepped] = [AGENT, SWITCH].map((env) => planned({ env }).algorithm.hyperparameters)
  assert.deepEqual(ofAgent, { ...stepped, environments: 1, rolloutLength: Number(stepped!.environments) * Number(stepped!.rolloutLength) })
})

test('a new run says what was chosen', () => {
  assert.deepEqual(printOf(resolved({ env: SWITCH, until: 'steps=5k', set: ['layers=8,4', 'memory=16'] })).choice, {
    algorithm: 'ppo, the default for an environment without a preset',
    settings: 'adaptive defaults for 5,000 steps; MLP 8-4, GRU 16',
  })
})

test('the start suggests SAC for slow steps with bounded continuous actions, unless the user has chosen otherwise', async () => {
  const suggests = async (flags: Flags, stepMs = 20) => /--algo sac/.test(printOf(await surveyed(flags, stepMs)).choice.settings)
  const { manifest, choice } = printOf(await surveyed({}))
  assert.equal(manifest.algorithm.id, 'ppo')
  assert.match(choice.settings, /; a step takes 20 ms, so also try --algo sac, /)
  assert.deepEqual([await suggests({}, 5), await suggests({}, 4)], [true, false])
  const unbounded = custom('Unbounded-v0', [3], boxSpace([2], -Infinity, Infinity))
  for (const flags of [{ env: SWITCH }, { env: unbounded }, { algo: 'sac' }, { algo: 'a2c' }, { set: ['memory=16'] }])
    assert.equal(await suggests(flags), false, JSON.stringify(flags))
})
