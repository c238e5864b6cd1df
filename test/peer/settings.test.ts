import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerEnv } from '../../src/envs/registry.ts'
import { resolveAveraging } from '../../src/peer/gossip/snapshots/strategies/registry.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import type { MomentKind } from '../../src/ports/replica.ts'
import { MAX_ADDRESSES_GIVEN } from '../../src/settings/limits.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { localOf } from '../../src/settings/printed.ts'
import { type PeerSettings, resolveSettings, type SettingsSources } from '../../src/settings/settings.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'
import { make as makeScored } from '../support/scored-env.ts'

const ADDRESS = '/ip4/127.0.0.1/tcp/4001'

function resolve(sources: Partial<SettingsSources> = {}): PeerSettings {
  return resolveSettings({ command: 'start', addresses: [], flags: {}, file: null, randomSeed: 77, ...sources })
}

function faults(sources: Partial<SettingsSources>): { code: string; lines: string[] } {
  try {
    resolve(sources)
  } catch (error) {
    if (error instanceof GrapevineError) return { code: error.code, lines: error.message.split('\n') }
  }
  return assert.fail('no fault was found')
}

function founding(settings: PeerSettings) {
  assert.ok('newRun' in settings.run)
  return settings.run.newRun
}

const file = (values: unknown) => ({ path: 'run.yaml', values })

test('without any flag: CartPole by PPO on this machine only', () => {
  const settings = resolve()
  const found = founding(settings)
  assert.deepEqual([found.environment, found.algorithm, found.strategy, found.codec], ['CartPole-v1', 'ppo', 'auto', 'f32'])
  assert.deepEqual([found.seed, found.horizonSteps, found.name], [77, 20_000, 'CartPole-v1'])
  assert.deepEqual(settings.listen, ['/ip4/127.0.0.1/tcp/0'])
  assert.equal(settings.mdns, false)
  assert.deepEqual(settings.until, { kind: 'forever' })
  assert.equal(settings.minPeriodMs, 200)
  assert.deepEqual(structuredClone(settings), settings)
})

test('values are understood as people write them', () => {
  const settings = resolve({ flags: { env: 'cartpole', algo: 'PPO', http: '8080', until: 'steps=100k', 'eval-every': '1.5M' } })
  const found = founding(settings)
  assert.deepEqual([found.environment, found.algorithm, settings.evalEvery], ['CartPole-v1', 'ppo', 1_500_000])
  assert.deepEqual(
    [settings.http, settings.until],
    [
      { host: '127.0.0.1', port: 8080 },
      { kind: 'steps', steps: 100_000 },
    ],
  )
  assert.equal(founding(resolve({ flags: { env: 'acrobot-v1', algo: 'ape-x' } })).algorithm, 'apex')
  const here = resolve({ flags: { http: 'localhost:8080', listen: 'localhost:4001' } })
  assert.deepEqual([here.http, here.listen], [{ host: '127.0.0.1', port: 8080 }, ['/ip4/127.0.0.1/tcp/4001']])
  assert.deepEqual(faults({ flags: { env: 'CartPole-v0', until: 'steps=1.2345k' } }).lines, [
    '--env names no environment known here: "CartPole-v0"; did you mean CartPole-v1?',
    '--until steps must be a whole number from 1 to 9007199254740991, not "1.2345k".',
  ])
})

test('a file may have numbers and switches in quotes', () => {
  const values = { http: 8080, lan: 'yes', seed: '7', set: { learningRate: '0.001', gamma: 0.9, minPeriodMs: '0' } }
  const settings = resolve({ file: file(values) })
  const { seed, hyperparameters } = founding(settings)
  assert.deepEqual([seed, hyperparameters.learningRate, hyperparameters.gamma], [7, 0.001, 0.9])
  assert.deepEqual([settings.http?.port, settings.mdns, settings.minPeriodMs], [8080, true, 0])
  assert.deepEqual(faults({ file: file({ name: 7 }) }).lines, [
    '"name" in run.yaml must be text, and this is the number 7; write it in quotes.',
  ])
})

test('a preset for swarms says how to average, and a flag overrules it', () => {
  const given = { env: 'MinAtar/Breakout-v0', algo: 'ppo', preset: 'swarm' }
  const found = founding(resolve({ flags: given }))
  assert.deepEqual([found.strategy, found.rate, found.period], ['broadcast', { rule: 'sqrt', from: 2, cap: 2 }, 32])
  assert.equal(founding(resolve({ flags: { ...given, strategy: 'pairwise' } })).strategy, 'pairwise')
  assert.deepEqual(
    [8, 9].map((expect) => founding(resolve({ flags: { ...given, expect } })).strategy),
    ['broadcast', 'auto'],
  )
})

test('--relay and --upnp are off unless asked for, and no router opens a port of this machine only', () => {
  assert.deepEqual([resolve().relay, resolve().upnp], [false, false])
  const given = resolve({ flags: { relay: true, upnp: true, lan: true } })
  assert.deepEqual([given.relay, given.upnp], [true, true])
  assert.deepEqual(faults({ flags: { upnp: true } }).lines, [
    '--upnp needs --lan or --listen: a router opens no port of an address that is for this machine only.',
  ])
})

test('the settings are frozen through and through', () => {
  const settings = resolve({ flags: { set: 'gamma=0.9' } })
  assert.ok(Object.isFrozen(settings) && Object.isFrozen(settings.listen) && Object.isFrozen(founding(settings).hyperparameters))
})

test('a program may write settings as its language does', () => {
  const settings = resolve({ flags: { dataDir: './run', http: false, noMdns: true } })
  assert.deepEqual([settings.dataDir, settings.http], ['./run', null])
  assert.equal(resolve({ file: file({ http: false }) }).http, null)
  assert.equal(resolveSimulation({ untilReturn: 100, learning: true }).untilReturn, 100)
  assert.deepEqual(faults({ flags: { dataFolder: './run' } }).lines, ['--data-folder is no setting; did you mean data-dir?'])
})

test('a flag wins over the file, the file over the preset', () => {
  const settings = resolve({
    flags: { period: '7', set: ['gamma=0.5', 'minPeriodMs=0'] },
    file: file({ period: 9, seed: 5, codec: 'f16', set: { gamma: 0.6, learningRate: 0.001, optimiser: 'adam' } }),
  })
  const found = founding(settings)
  assert.deepEqual([found.period, found.seed, found.codec, settings.minPeriodMs], [7, 5, 'f16', 0])
  const { gamma, learningRate, optimiser, rolloutLength } = found.hyperparameters
  assert.deepEqual([gamma, learningRate, optimiser, rolloutLength], [0.5, 0.001, 'adam', 5])
  assert.equal('minPeriodMs' in found.hyperparameters, false)
})

test('a preset is named by flag or file, and one that there is not is refused with the choices', () => {
  assert.equal('preset' in founding(resolve()), false)
  assert.equal(founding(resolve({ flags: { preset: 'default' } })).preset, 'default')
  assert.deepEqual(faults({ flags: { preset: 'default' }, file: file({ preset: 5 }) }).lines, [
    '"preset" in run.yaml must be a name, not 5.',
  ])
  for (const sources of [{ flags: { preset: 'fast', algo: 'a3c' } }, { flags: { algo: 'a3c' }, file: file({ preset: 'fast' }) }]) {
    assert.deepEqual(faults(sources), {
      code: 'unknown_preset',
      lines: ['There is no preset "fast" of a3c for CartPole-v1; there are: default, classic.'],
    })
  }
  assert.deepEqual(faults({ command: 'join', addresses: [ADDRESS], flags: { preset: 'default' } }).lines, [
    '--preset is decided by the run that you join; leave it out.',
  ])
})

test('--lan listens everywhere and uses mDNS; explicit addresses stay', () => {
  assert.deepEqual(resolve({ flags: { lan: true } }).listen, ['/ip4/0.0.0.0/tcp/0', '/ip6/::/tcp/0'])
  assert.equal(resolve({ flags: { lan: true } }).mdns, true)
  assert.equal(resolve({ flags: { lan: true, 'no-mdns': true } }).mdns, false)
  assert.deepEqual(resolve({ flags: { lan: true, listen: ['127.0.0.1:4001'] } }).listen, [ADDRESS])
  assert.deepEqual(resolve({ file: file({ announce: 'example.org:4001' }) }).announce, ['/dns/example.org/tcp/4001'])
})

test('where the dashboard listens', () => {
  assert.deepEqual(resolve().http, { host: '127.0.0.1', port: 0 })
  assert.deepEqual(resolve({ flags: { http: '0.0.0.0:8080' } }).http, { host: '0.0.0.0', port: 8080 })
  assert.deepEqual(resolve({ flags: { http: '[::1]:0' } }).http, { host: '::1', port: 0 })
  assert.equal(resolve({ flags: { 'no-http': true } }).http, null)
  for (const bad of ['80800', 'example.org:8080', '127.0.0.1', '127.0.0.300:80', '127.0.0.1:65536', '::1:80', '[zz]:80']) {
    assert.deepEqual(faults({ flags: { http: bad } }).lines, [
      `--http must be ADDRESS:PORT with an IP address, such as 127.0.0.1:8080, not "${bad}".`,
    ])
  }
})

test('until and threshold', () => {
  assert.deepEqual(resolve({ flags: { until: 'solved' } }).until, { kind: 'solved' })
  assert.deepEqual(resolve({ flags: { until: 'steps=20_000' } }).until, { kind: 'steps', steps: 20_000 })
  assert.deepEqual(resolve({ flags: { until: 'minutes=0.17' } }).until, { kind: 'minutes', minutes: 0.17 })
  assert.equal(resolve({ flags: { threshold: '-12.5' } }).threshold, -12.5)
  const both = { kind: 'solved', steps: 1_000_000, minutes: 5 }
  assert.deepEqual(resolve({ flags: { until: 'solved,steps=1M,minutes=5' } }).until, both)
  assert.deepEqual(resolve({ flags: { until: ['steps=1M', 'solved', 'minutes=5'] } }).until, both)
  assert.deepEqual(resolve({ flags: { until: ['minutes=5', 'steps=7'] } }).until, { kind: 'steps', steps: 7 })
  assert.deepEqual(resolve({ flags: { until: 'steps=7,minutes=5' } }).until, { kind: 'steps', steps: 7, minutes: 5 })
  assert.deepEqual(faults({ flags: { until: 'steps=7,total=9' } }).lines, [
    '--until takes one limit of steps and one of minutes at most, as in steps=1M,minutes=30, not "steps=7,total=9".',
  ])
})

test('until success: a share of episodes, of an environment that may report it', () => {
  registerEnv('Test/Scored-v0', makeScored)
  const flags = { env: 'Test/Scored-v0', until: 'success=0.9,steps=1M' }
  assert.deepEqual(resolve({ flags }).until, { kind: 'success', rate: 0.9, steps: 1_000_000 })
  assert.partialDeepStrictEqual(localOf({ ...resolve({ flags }) }, false), { until: 'success=0.9,steps=1000000' })
  for (const [until, fault] of Object.entries({
    'success=90': '--until success must be a share of episodes above 0 and at most 1, such as 0.9, not "90".',
    'success=0.9,solved': '--until takes either solved or success=R, not both.',
    'success=1': '--until success needs is_success in the info of an episode, and CartPole-v1 has none; use --until solved.',
  }))
    assert.deepEqual(faults({ flags: { until } }).lines, [fault])
})

test("actor threads: none unless asked for, as many as asked for, or one for each core but the learner's", () => {
  assert.equal(resolve().actors, 0)
  assert.equal(resolve({ flags: { actors: '3' } }).actors, 3)
  assert.equal(resolve({ flags: { actors: 'auto', cores: 8 } }).actors, 7)
  assert.equal(resolve({ flags: { actors: 'auto' }, cores: 1 }).actors, 0)
  assert.equal(resolve({ flags: { actors: 'auto', deterministic: true }, cores: 8 }).actors, 0)
  assert.deepEqual(faults({ flags: { actors: '2', deterministic: true } }).lines, [
    '--deterministic needs --actors 0: threads differ in their order each time.',
  ])
  assert.deepEqual(faults({ flags: { actors: 'many' } }).lines, ['--actors must be a whole number from 0 to 256, or auto, not "many".'])
})

test('threads of the engine: as many as asked for, or at most the cores that actors leave', () => {
  assert.equal(resolve().threads, 1)
  assert.equal(resolve({ flags: { threads: '2', deterministic: true } }).threads, 2)
  assert.equal(resolve({ cores: 8 }).threads, 8)
  assert.equal(resolve({ flags: { threads: 'auto', cores: 3 }, cores: 8 }).threads, 3)
  assert.equal(resolve({ flags: { actors: 'auto' }, cores: 8 }).threads, 1)
  assert.equal(resolve({ flags: { engine: 'tfjs' }, cores: 8 }).threads, 1)
  assert.equal(resolve({ file: file({ threads: 2 }) }).threads, 2)
  assert.deepEqual(faults({ flags: { threads: '17' } }).lines, ['--threads must be a whole number from 1 to 16, or auto, not "17".'])
  assert.deepEqual(faults({ flags: { threads: '2', engine: 'tfjs' } }).lines, [
    '--threads 2 needs --engine wasm: tfjs has threads of its own.',
  ])
})

test('a backend is a setting of the engine tfjs', () => {
  const { backend } = resolve({ file: file({ engine: 'tfjs', backend: 'cpu' }) })
  assert.equal(backend, 'cpu')
  assert.equal(resolve({ flags: { backend: 'auto' } }).backend, undefined)
  assert.deepEqual(faults({ flags: { backend: 'tensorflow' } }).lines, [
    '--backend tensorflow is a backend of TensorFlow.js; use --engine tfjs with it, or leave it out.',
  ])
})

test('with --deterministic the seed is not drawn', () => {
  assert.equal(founding(resolve({ flags: { deterministic: true } })).seed, 1)
  assert.equal(founding(resolve({ flags: { deterministic: true, seed: '9' } })).seed, 9)
})

test('a joiner has addresses and its own settings only', () => {
  const settings = resolve({ command: 'join', addresses: ['127.0.0.1:4001', ADDRESS], flags: { set: ['minPeriodMs=5'] } })
  assert.deepEqual(settings.run, { join: [ADDRESS] })
  assert.equal(settings.minPeriodMs, 5)
  const { code, lines } = faults({
    command: 'join',
    addresses: ['127.0.0.1'],
    flags: { set: ['gamma=1'] },
    file: file({ env: 'CartPole-v1' }),
  })
  assert.equal(code, 'usage')
  assert.deepEqual(lines, [
    '"env" in run.yaml is decided by the run that you join; leave it out.',
    '"127.0.0.1" is no address to join: it names no port; write 127.0.0.1:PORT.',
    '"gamma" (--set) is decided by the run that you join; only addEnvironments, averageGradients, minPeriodMs, checkpointSeconds and maxStepsPerSecond are your own.',
  ])
})

test('all faults are reported at once, each naming its place and the nearest choice', () => {
  const { code, lines } = faults({
    flags: { env: 'CartPol', algo: 'a2x', listen: ['/ip4/1.2.3.4/tpc/1'], period: '0', until: 'steps=-1', codec: 'f61', engine: 'torch' },
    file: file({ seed: 1.5, lan: 'maybe', perod: 5, set: [1], json: true }),
  })
  assert.equal(code, 'usage')
  assert.deepEqual(lines, [
    '"perod" in run.yaml is no setting; did you mean period?',
    '"json" in run.yaml is for the command line only; write --json there.',
    '"seed" in run.yaml must be a whole number from 0 to 4294967295, not 1.5.',
    '"set" in run.yaml must be KEY=VALUE, not 1.',
    '"lan" in run.yaml must be true or false, not "maybe".',
    '--env names no environment known here: "CartPol"; did you mean CartPole-v1?',
    '--algo names no algorithm known here: "a2x"; did you mean a2c?',
    '--codec names no codec known here: "f61"; did you mean f16?',
    '--period must be a whole number from 1 to 1000000, or auto, not "0".',
    '--listen has no valid address in "/ip4/1.2.3.4/tpc/1": did you mean /ip4/1.2.3.4/tcp/1?',
    '--engine names no engine known here: "torch"; choose one of wasm, webgpu, tfjs.',
    '--until steps must be a whole number from 1 to 9007199254740991, not "-1".',
  ])
})

test('names of other programs are answered with those here', () => {
  assert.deepEqual(faults({ file: file({ lr: 0.1, total_timesteps: 5 }), flags: { workers: 2 } }).lines, [
    '"lr" in run.yaml is no setting; write set: { learningRate: 0.1 }.',
    '"total_timesteps" in run.yaml is no setting; write until: steps=N.',
    '--workers is no setting; write actors: N.',
  ])
})

test('one kind of fault keeps its code', () => {
  assert.equal(faults({ flags: { env: 'Foo-v0' } }).code, 'unknown_environment')
  assert.equal(faults({ flags: { algo: 'foo' } }).code, 'unknown_algorithm')
  assert.equal(faults({ flags: { announce: ['nonsense'] } }).code, 'malformed')
  const hyper = faults({ flags: { set: ['gama=0.9', 'gamma=2', 'optimiser=sgd'] } })
  assert.equal(hyper.code, 'hyperparameter')
  assert.equal(hyper.lines.length, 3)
  assert.equal(hyper.lines[0], '"gama" (--set) is not a hyperparameter of a2c; did you mean gamma?')
})

test('assignments that are none', () => {
  assert.deepEqual(faults({ flags: { set: ['gamma'] } }).lines, ['--set must be KEY=VALUE, not "gamma".'])
  assert.deepEqual(faults({ flags: { set: ['minPeriodMs=-1'] } }).lines, [
    'minPeriodMs (--set) must be a whole number from 0 to 3600000, not -1.',
  ])
  assert.deepEqual(faults({ flags: { set: ['horizonSteps=many'] } }).lines, [
    'horizonSteps (--set) must be a whole number from 1 to 9007199254740991, not "many".',
  ])
  assert.deepEqual(faults({ file: file(['env']) }).lines, [
    'The settings in run.yaml must be a map of names to values, such as "env: CartPole-v1".',
  ])
})

test('numbers are decimals, as text and in a file, and finite', () => {
  const found = (flags: Record<string, unknown>) => {
    const { run, threshold } = resolve({ flags })
    return { ...('newRun' in run ? run.newRun : null), threshold }
  }
  assert.deepEqual([found({ seed: '1_000' }).seed, found({ threshold: '-.5e1' }).threshold], [1_000, -5])
  for (const seed of ['_', '', ' 5', '0x10', '1e', 'Infinity', Number.NaN]) {
    const shown = typeof seed === 'string' ? `"${seed}"` : String(seed)
    assert.deepEqual(faults({ flags: { seed } }).lines, [`--seed must be a whole number from 0 to 4294967295, not ${shown}.`])
  }
  assert.deepEqual(faults({ file: file({ threshold: Number.NaN, set: { gamma: Number.POSITIVE_INFINITY } }) }).lines, [
    '"set" in run.yaml takes finite numbers, text, true, false or null for gamma, not Infinity.',
    '"threshold" in run.yaml must be a number, not NaN.',
  ])
})

test('what the caller found comes first, and what it made unknown is not judged', () => {
  const found = [{ code: 'config', message: 'No file.', fields: ['algo', 'env'] }]
  assert.deepEqual(faults({ faults: found, flags: { set: ['clipRatio=1'], seed: '-1' } }).lines, [
    'No file.',
    '--seed must be a whole number from 0 to 4294967295, not "-1".',
  ])
  assert.equal(faults({ faults: found }).code, 'config')
})

test('addresses to join are bounded', () => {
  const addresses = Array.from({ length: MAX_ADDRESSES_GIVEN + 1 }, (_, i) => `127.0.0.1:${i + 1}`)
  assert.deepEqual(faults({ command: 'join', addresses }).lines, [
    'At most 64 addresses are tried, not 65; one peer that answers is enough.',
  ])
})

test('consensus control and the outer step have settings of their own, which need them', () => {
  const founding = (flags: Record<string, unknown>) => {
    const { run } = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })
    assert.ok('newRun' in run)
    return run.newRun
  }
  const plain = founding({})
  assert.deepEqual([plain.periodTarget, plain.outer, plain.robust], [null, { learningRate: 1, momentum: 0 }, 'clip'])
  const chosen = founding({ period: 'auto', outer: 'nesterov', set: ['outerLearningRate=0.7'], codec: 'subset:0.10:int8' })
  assert.deepEqual([chosen.period, chosen.periodTarget], [10, 0.03])
  assert.deepEqual([chosen.outer, chosen.codec], [{ learningRate: 0.7, momentum: 0.5 }, 'subset:0.1:int8'])
  assert.equal(founding({ period: 'auto', set: ['consensusTarget=0.2'] }).periodTarget, 0.2)
  assert.deepEqual(
    ['local', 'reset', 'averaged'].map((moments) => founding({ moments }).moments),
    [undefined, 'reset', 'averaged'],
  )
  assert.throws(
    () => founding({ moments: 'away' }),
    /--moments names no policy of moments known here: "away"; choose one of local, averaged, reset/,
  )
  for (const flags of [{ set: ['outerMomentum=0.5'] }, { set: ['consensusTarget=0.2'] }, { outer: 'nesterov', set: ['outerMomentum=1'] }]) {
    assert.throws(() => founding(flags), { code: 'usage' })
  }
})

test("the learning rate's rule is the preset's, and --set changes it, takes it away or begins one", () => {
  const rate = (env: string, algo: string, set: readonly string[]) => {
    const { run } = resolveSettings({ command: 'start', addresses: [], flags: { env, algo, set }, file: null, randomSeed: 1 })
    assert.ok('newRun' in run)
    return run.newRun.rate
  }
  const preset = rate('CartPole-v1', 'a2c', [])
  assert.equal(preset?.rule, 'sqrt')
  assert.deepEqual(rate('CartPole-v1', 'a2c', ['rateCap=8']), { ...preset, cap: 8 })
  assert.equal(rate('CartPole-v1', 'a2c', ['rateRule=none']), null)
  assert.deepEqual(rate('CartPole-v1', 'a3c', ['rateRule=sqrt']), { rule: 'sqrt', from: 1, cap: 2 })
  assert.deepEqual(rate('CartPole-v1', 'a3c', ['rateFrom=4']), { rule: 'sqrt', from: 4, cap: 2 })
  const wrong: [string, RegExp][] = [
    ['rateRule=cubic', /^rateRule \(--set\) must be sqrt or none, not "cubic"\.$/],
    ['rateFrom=0', /^rateFrom \(--set\) must be a number from 1 to 1000, not 0\.$/],
    ['rateCap=100', /^rateCap \(--set\) must be a number from 1 to 64, not 100\.$/],
  ]
  for (const [set, message] of wrong) assert.throws(() => rate('CartPole-v1', 'a2c', [set]), { code: 'usage', message })
  assert.throws(() => rate('CartPole-v1', 'a2c', ['rateRule=none', 'rateCap=2']), /rateFrom and rateCap \(--set\) make no sense/)
})

test('all peers are trusted with a key, an allow-list, --trust, or on loopback', () => {
  const given = (flags: Record<string, unknown>) =>
    ({ command: 'start', addresses: [], flags: { algo: 'apex', 'share-experience': 'all', ...flags }, file: null, randomSeed: 1 }) as const
  for (const flags of [{}, { lan: true, trust: true }, { lan: true, allow: 'peers.txt' }, { lan: true, 'swarm-key': 'swarm.key' }]) {
    const { run, trust } = resolveSettings(given(flags))
    assert.ok('newRun' in run && run.newRun.cooperation.share === 1 && trust)
    // All make the updates of one peer: the learning rate stays, and rounds come seldom.
    const { run: alone } = resolveSettings(given({ 'share-experience': undefined }))
    assert.ok('newRun' in alone && alone.newRun.rate !== null && run.newRun.rate === null && run.newRun.period === 10 * alone.newRun.period)
  }
  // There the run's secret decides, peer by peer.
  assert.equal(resolveSettings(given({ lan: true })).trust, false)
  const joining = (address: string, flags = {}) =>
    resolveSettings({ command: 'join', addresses: [address], flags, file: null, randomSeed: 1 }).trust
  assert.deepEqual(
    [joining('127.0.0.1:4001'), joining('192.168.1.5:4001'), joining('192.168.1.5:4001', { trust: true })],
    [true, false, true],
  )
})

test('how far rollouts shrink is a choice of the founder, for PPO', () => {
  const given = (flags: Record<string, unknown>) => ({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 }) as const
  const shrink = (...set: string[]) => {
    const { run } = resolveSettings(given({ algo: 'ppo', set }))
    return 'newRun' in run ? planRun(run.newRun, seededRandom(1), 'this peer').averaging.shrink : null
  }
  assert.deepEqual([shrink(), shrink('shrink=1'), shrink('shrink=4')], [undefined, undefined, 4])
  const untuned = (flags: Record<string, unknown>) => {
    const { run } = resolveSettings(given({ algo: 'ppo', env: 'MountainCar-v0', ...flags }))
    return 'newRun' in run ? planRun(run.newRun, seededRandom(1), 'this peer').averaging.shrink : null
  }
  // Released peers know no such field, so a founder who says nothing of peers gets none.
  assert.deepEqual([untuned({}), untuned({ expect: 1 }), untuned({ expect: 4, codec: 'f16' })], [undefined, undefined, 8])
  // A group and the gossip of changes divide the rollouts themselves.
  assert.equal(untuned({ expect: 4, outer: 'none' }), undefined)
  assert.equal(untuned({ expect: 4 }), undefined)
  assert.deepEqual(faults(given({ algo: 'a2c', set: ['shrink=4'] })).lines, [
    'shrink (--set) is for ppo; a2c learns from short rollouts anyway.',
  ])
})

test('sharing experience is a choice of the founder, for algorithms that can, within bounds', () => {
  const given = (flags: Record<string, unknown>) => ({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 }) as const
  for (const [algo, value, share] of [
    ['apex', '0.2', 0.2],
    ['impala', 0.05, 0.05],
  ] as const) {
    const { run } = resolveSettings(given({ algo, 'share-experience': value }))
    assert.ok('newRun' in run && run.newRun.cooperation.share === share)
  }
  const { run } = resolveSettings(given({ algo: 'apex' }))
  assert.ok('newRun' in run && run.newRun.cooperation.share === 'auto')
  // Averaging comes ten times as seldom as the preset says, unless somebody wants it otherwise.
  for (const [flags, period] of [
    [{}, 10 * run.newRun.period],
    [{ period: 30 }, 30],
  ] as const) {
    const { run: sharing } = resolveSettings(given({ algo: 'apex', 'share-experience': 0.1, ...flags }))
    assert.ok('newRun' in sharing && sharing.newRun.period === period)
  }
  for (const algo of ['a2c', 'a3c']) {
    assert.deepEqual(faults(given({ algo, 'share-experience': 0.1 })).lines, [
      `Experience is shared (--share-experience) with the algorithms apex, impala and sac only; ${algo} learns from nothing but what its own policy just did.`,
    ])
  }
  for (const share of ['0', '0.21', 'half', 'NaN']) {
    assert.deepEqual(faults(given({ algo: 'apex', 'share-experience': share })).lines, [
      `--share-experience must be a number above 0 and at most 0.2, all, adaptive, auto or none, not "${share}".`,
    ])
  }
  assert.match(
    faults(given({ algo: 'apex', 'share-experience': 0.2, set: ['batchSize=8'] })).lines[0]!,
    /less than one row of a batch of 8/,
  )
  assert.deepEqual(faults({ command: 'join', addresses: ['127.0.0.1:1'], flags: { 'share-experience': 0.1 } }).lines, [
    '--share-experience is decided by the run that you join; leave it out.',
  ])
})

test('an algorithm that cannot act in a task, or run on an engine, is refused before anything is written', () => {
  const given = (flags: Record<string, unknown>) => ({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 }) as const
  for (const [flags, line] of [
    [
      { algo: 'sac' },
      'sac needs bounded continuous actions, and actions of this environment are discrete; use ppo or apex (Ape-X), or declare an amount as a Box of floats and round it in the environment.',
    ],
    [
      { algo: 'apex', env: 'Pendulum-v1' },
      'DQN (apex) chooses among a number of actions, and those of this environment are continuous; use ppo, or sac for continuous actions.',
    ],
    [
      { algo: 'sac', env: 'Pendulum-v1', engine: 'tfjs' },
      'sac needs --engine wasm and built-in layers; leave --engine and --network out, or use ppo.',
    ],
  ] as const) {
    assert.deepEqual(faults(given(flags)).lines, [line])
  }
})

test('a memory is for algorithms, engines and runs that can have one', () => {
  const set = ['memory=64']
  for (const algo of ['a2c', 'ppo', 'impala']) assert.equal(founding(resolve({ flags: { algo, set } })).memory, 64)
  for (const [flags, line] of [
    [{ algo: 'apex' }, /is for a2c, impala and ppo, and apex cannot learn with one/],
    [{ algo: 'sac', env: 'Pendulum-v1' }, /is for a2c, impala and ppo, and sac cannot learn with one/],
    [{ algo: 'ppo', engine: 'tfjs' }, /needs --engine wasm/],
    [{ algo: 'impala', 'share-experience': '0.2' }, /cannot be shared; leave --share-experience out/],
  ] as const) {
    const { lines } = faults({ flags: { ...flags, set } })
    assert.equal(lines.length, 1)
    assert.match(lines[0]!, line)
  }
  assert.match(faults({ flags: { algo: 'ppo', set: ['memory=0'] } }).lines[0]!, /memory/)
})

test('gossip carries no snapshot over its limit, and says what does', () => {
  const model = { parameterCount: 300_000, slices: [300_000], moments: [] }
  const choice = { partner: null, server: null, robust: 'none', strategy: 'broadcast' }
  const refused = (codec: string) => {
    try {
      resolveAveraging({ ...choice, codec }, model, 'me')
      return 'taken'
    } catch (error) {
      return (error as Error).message
    }
  }
  assert.match(
    refused('f32'),
    /^--strategy broadcast carries snapshots of at most 1048576 bytes and one of this model has 1200\d{3}; choose pairwise, or --codec f16\.$/,
  )
  assert.equal(refused('f16'), 'taken')
})

test('rules that compare neighbours need several', () => {
  const robust = 'median'
  const model = { parameterCount: 10, slices: [10], moments: [] }
  const choice = { partner: null, server: null, codec: 'f32', robust }
  assert.equal(resolveAveraging({ ...choice, strategy: 'auto' }, model, 'me').strategy, 'broadcast')
  assert.throws(() => resolveAveraging({ ...choice, strategy: 'pairwise' }, model, 'me'), { code: 'usage', message: /median.*clip/ })
  const travelling = { ...model, moments: ['mean', 'square'] as const }
  assert.throws(() => resolveAveraging({ ...choice, strategy: 'auto' }, travelling, 'me'), {
    code: 'usage',
    message: '--moments averaged gives moments the weight of their parameters, which --robust median has not; choose clip or none.',
  })
})

test('a run that is founded for many averages in groups; with broadcast its rounds get longer beyond eight peers', () => {
  const choice = { partner: null, server: null, codec: 'f32', robust: 'clip', strategy: 'auto' }
  const agreed = (more: object) => resolveAveraging({ ...choice, ...more }, { parameterCount: 10, slices: [10], moments: [] }, 'me')
  assert.deepEqual(agreed({}), { strategy: 'broadcast', partner: 'all' })
  assert.deepEqual(agreed({ expect: 8 }), { strategy: 'broadcast', partner: 'all', stretch: 8 })
  assert.deepEqual(agreed({ expect: 9 }), { strategy: 'pairwise', partner: 'groups' })
  assert.deepEqual(agreed({ expect: 500, partner: 'random' }), { strategy: 'pairwise', partner: 'random' })
  assert.deepEqual(agreed({ expect: 500, strategy: 'broadcast' }), { strategy: 'broadcast', partner: 'all', stretch: 8 })
  assert.deepEqual(faults({ flags: { expect: 'many' } }).lines, ['--expect must be a whole number from 1 to 4096, not "many".'])
})

test('moments that travel count for what gossip can carry', () => {
  const choice = { partner: null, server: null, codec: 'f32', robust: 'clip', strategy: 'auto' }
  const strategyOf = (moments: readonly MomentKind[]) =>
    resolveAveraging(choice, { parameterCount: 8_000, slices: [8_000], moments }, 'me').strategy
  assert.deepEqual([strategyOf([]), strategyOf(['square']), strategyOf(['mean', 'square'])], ['broadcast', 'broadcast', 'pairwise'])
})

test("what --set env.NAME says is the environment's; what it does not take is told with the rest", () => {
  const resolve = (set: readonly string[], env = 'CartPole-v1') =>
    resolveSettings({ command: 'start', addresses: [], flags: { env, set }, file: null, randomSeed: 1 })
  const { newRun: found } = resolve(['env.length=1.5', 'env.maxEpisodeSteps=50', 'gamma=0.9']).run as { newRun: NewRun }
  assert.deepEqual(found.environmentOptions, { length: 1.5, maxEpisodeSteps: 50 })
  assert.equal(found.hyperparameters.gamma, 0.9)
  assert.ok(!Object.keys(found.hyperparameters).some((name) => name.startsWith('env.')))
  assert.deepEqual((resolve([]).run as { newRun: NewRun }).newRun.environmentOptions, {})
  assert.throws(() => resolve(['env.length=1000', 'gama=1']), { message: /"length" of CartPole-v1 must be from 0\.01[\s\S]*"gama"/ })
  assert.throws(() => resolve(['env.size=3'], 'Pendulum-v1'), { message: 'Pendulum-v1 has no option "size"; it has none.' })
})

test('localhost is loopback in every spelling, and grants no trust beside another address', () => {
  for (const address of ['localhost:4001', 'LOCALHOST:4001', '/dns4/localhost/tcp/4001', '[::1]:4001', '127.0.0.2:4001']) {
    const { trust, listen } = resolve({ flags: { listen: address, announce: address } })
    assert.deepEqual([trust, listen[0]!.startsWith('/ip')], [true, true], address)
    assert.equal(resolve({ flags: { lan: true, announce: address } }).trust, false)
  }
  assert.equal(resolve({ flags: { announce: 'localhost.test:4001' } }).trust, false)
})
