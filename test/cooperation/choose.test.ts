/** Which cooperation a run gets and why, by its settings and times. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseCooperation } from '../../src/cooperation/choose.ts'
import { cooperationOf } from '../../src/cooperation/manifest.ts'
import { cooperationText } from '../../src/cooperation/texts.ts'
import type { TaskTimes } from '../../src/cooperation/types.ts'
import { declareAgent } from '../../src/envs/loading/program/task.ts'
import { makeEnv, registerEnv } from '../../src/index.ts'
import { defaultLag } from '../../src/learn/defaults/policy-lag.ts'
import { explainRun } from '../../src/peer/joining/create.ts'
import { withTimes } from '../../src/peer/joining/timed.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { seededRandom } from '../../src/util/random.ts'
import { said } from '../cli/fake.ts'

const SLOW: TaskTimes = { stepMs: 5, collecting: 0.9, bytesPerSecond: 4_000, partBytes: 2_000 }
const ADAPTIVE = { algo: 'apex', 'share-experience': 'adaptive' }

registerEnv('Custom-v0', () => makeEnv('MountainCar-v0'))
/** A run that shares its replay by default. */
const REPLAY = { algo: 'apex', env: 'Custom-v0' }

/** PPO without a preset, unless `flags` say otherwise. Without `times`, timing fails the test. */
async function chosen(flags: object, times?: TaskTimes | null) {
  const settings = resolveSettings({
    command: 'start',
    addresses: [],
    file: null,
    randomSeed: 1,
    flags: { env: 'MountainCar-v0', algo: 'ppo', ...flags },
  })
  const { run } = await withTimes(settings, async () => (times === undefined ? assert.fail('timed') : times))
  assert.ok('newRun' in run)
  const { plan, cooperation } = explainRun(run.newRun, seededRandom(1), 'this peer', settings)
  const manifest = { ...plan, initialDigest: '0'.repeat(64) }
  assert.equal(cooperationOf(manifest).way, cooperation.way)
  const text = cooperationText(cooperation, { algorithm: plan.algorithm.id, steps: 0 })
  return { manifest, settings, text, rejected: cooperation.rejected, answer: `${cooperation.way} ${cooperation.reason}` }
}

test('these settings decide without timing the environment', async () => {
  const { id } = declareAgent({ observationSpace: { kind: 'box', shape: [2], low: -1, high: 1 }, actionSpace: { kind: 'discrete', n: 2 } })
  for (const [flags, answer] of [
    [{ search: true }, 'search asked'],
    [{ algo: 'apex', 'share-experience': 'all' }, 'rollouts asked'],
    [{ env: id, ...ADAPTIVE }, 'rollouts driven'],
    [{ env: id, lan: true }, 'averaging own_pace'],
    [{ algo: 'apex', 'share-experience': 0.2 }, 'samples asked'],
    [{ outer: 'rounds', period: 5 }, 'gradients asked'],
    [{ outer: 'rounds', algo: 'impala' }, 'averaging no_gradients'],
    [{}, 'gradients algorithm'],
    [{ 'share-experience': 'all' }, 'gradients algorithm'],
    [{ env: 'LunarLander-v3' }, 'gradients algorithm'],
    [{ deterministic: true }, 'gradients algorithm'],
    [{ set: ['memory=8'] }, 'gradients algorithm'],
    [{ expect: 16 }, 'gradients algorithm'],
    [{ expect: 17 }, 'averaging many_peers'],
    [{ period: 5 }, 'averaging custom_averaging'],
    [{ strategy: 'none' }, 'averaging no_averaging'],
    [{ env: 'CartPole-v1' }, 'averaging short_iterations'],
    [{ env: 'CartPole-v1', algo: 'a2c' }, 'averaging rising_rate'],
    [{ env: 'Pendulum-v1', algo: 'sac' }, 'averaging changes_agree'],
    [{ ...ADAPTIVE, algo: 'a3c' }, 'averaging no_gradients'],
  ] as const)
    assert.equal((await chosen(flags)).answer, answer, JSON.stringify(flags))
})

test('the replay is shared where steps are slow and the link carries them, also from a printed file', async () => {
  for (const [flags, times] of [
    [{}, SLOW],
    [{ lan: true }, { ...SLOW, bytesPerSecond: 1e6 }],
    [{ env: 'CartPole-v1', ...ADAPTIVE }, SLOW],
    [ADAPTIVE, { ...SLOW, stepMs: 0.1 }],
  ] as const) {
    const { manifest, settings, text } = await chosen({ ...REPLAY, ...flags }, times)
    assert.deepEqual([manifest.experience, manifest.averaging.shrink], [{ share: 1, auto: true }, undefined])
    assert.equal(
      text,
      'trusted peers share transitions, because environments take most of the time; a second machine: about 1.8 times sooner',
    )
    assert.deepEqual((await chosen(Object(settingsIn({ manifest, settings })), times)).manifest, manifest)
  }
})

test('otherwise the run is as without sharing, and says why', async () => {
  const without = await chosen({ ...REPLAY, 'share-experience': 'none' })
  for (const [times, flags, code, why] of [
    [{ ...SLOW, stepMs: 0.0123, collecting: 0.4 }, ADAPTIVE, 'slow_updates', 'a step takes 0.012 ms, and updates take most of the time'],
    [{ ...SLOW, stepMs: 0.1 }, {}, 'fast_steps', 'a step takes 0.1 ms only (--share-experience adaptive tries it anyway)'],
    [{ ...SLOW, bytesPerSecond: 3e5 }, { listen: '0.0.0.0:0' }, 'bandwidth', 'observations would take 3 Mbit/s to each other peer'],
    [{ ...SLOW, bytesPerSecond: 3e6 }, { lan: true }, 'bandwidth', 'observations would take 24 Mbit/s to each other peer'],
    [{ ...SLOW, partBytes: 300_000 }, {}, 'large_observations', 'observations are too large to send'],
    [null, {}, 'not_timed', 'the time of a step is not known'],
  ] as const) {
    const { rejected, text, manifest } = await chosen({ ...REPLAY, ...flags }, times)
    assert.deepEqual([rejected?.rollouts, manifest], [code, without.manifest])
    assert.equal(text.includes(`, because ${why}`), times !== null, text)
  }
})

test('SAC and Ape-X say that a swarm brings little where updates take the time', async () => {
  for (const flags of [{ algo: 'apex' }, { algo: 'sac', env: 'Pendulum-v1' }]) {
    assert.match((await chosen(flags)).text, /^a swarm brings little where updates take the time; peers average/)
    const { text } = await chosen({ ...ADAPTIVE, ...flags }, { ...SLOW, collecting: 0.3 })
    assert.match(text, /^a swarm brings little, because a step takes 5 ms, and updates take most of the time; peers average/)
  }
})

test("a running peer keeps its run's way, or averages for a reason", () => {
  for (const [way, facts, answer] of [
    ['rollouts', { trustedPeers: 1 }, 'rollouts asked'],
    ['rollouts', { trustedPeers: 0 }, 'averaging untrusted'],
    ['rollouts', { backoff: 'late_rollouts' }, 'averaging late_rollouts'],
    ['gradients', { gradients: 'member' }, 'gradients fast_link'],
    ['gradients', { gradients: 'none_ready' }, 'averaging none_ready'],
    ['search', { trustedPeers: 0 }, 'search asked'],
  ] as const) {
    const now = chooseCooperation({ way, reason: 'asked' }, facts)
    assert.equal(`${now.way} ${now.reason}`, answer)
  }
})

test('--dry-run prints the answer and its reason', async () => {
  const line = ['start', '--env', 'LunarLander-v3', '--codec', 'f16', '--dry-run']
  const text =
    'peers average snapshots: the run has its own averaging settings (codec); with the given codec, peers send whole snapshots instead of changes, which usually gains far less from each further peer'
  assert.deepEqual((await said(line)).out.split('\n').slice(-3), ['# cooperation: averaging (custom_averaging)', `# ${text}`, ''])
  assert.deepEqual(JSON.parse((await said([...line, '--json'])).out).cooperation, { way: 'averaging', reason: 'custom_averaging', text })
})

test('a simulation decides alike, by the time that it gives a step', () => {
  const share = (flags: Readonly<Record<string, unknown>>) => {
    const { run } = resolveSimulation({ ...REPLAY, ...flags }).peer
    return 'newRun' in run ? chooseCooperation(run.newRun.cooperation, run.newRun).way : null
  }
  const slow = { set: ['maxStepsPerSecond=200'] }
  assert.equal(share({ ...slow, latency: '20ms' }), 'rollouts')
  assert.equal(share({ ...slow, latency: '20ms', 'share-experience': 'auto' }), 'rollouts')
  for (const flags of [slow, { latency: '20ms' }, { ...slow, mode: 'free', 'share-experience': 'none' }])
    assert.equal(share(flags), 'averaging')
})

const GOSSIP = { cooperation: 'gossip' }

test('with gossip, every run only averages over gossipsub, and is not timed', async () => {
  const { id } = declareAgent({ observationSpace: { kind: 'box', shape: [2], low: -1, high: 1 }, actionSpace: { kind: 'discrete', n: 2 } })
  for (const flags of [
    {},
    { expect: 8 },
    { expect: 50 },
    { hosts: 'localhost:3' },
    { env: id },
    { env: 'MinAtar/Breakout-v0', algo: 'a2c' },
    { env: 'Pendulum-v1', algo: 'sac' },
    { algo: 'apex', 'share-experience': 'auto' },
    { outer: 'none', 'share-experience': 'none' },
  ]) {
    const { manifest, answer, text } = await chosen({ ...GOSSIP, ...flags })
    const { strategy, group } = manifest.averaging
    assert.deepEqual(
      [answer, strategy, group, manifest.experience],
      ['averaging gossip', 'broadcast', false, undefined],
      JSON.stringify(flags),
    )
    assert.equal(
      text,
      'every peer trains on its own and averages parameters over gossipsub, because the settings ask for it (--cooperation gossip)',
    )
  }
  assert.deepEqual((await chosen(GOSSIP)).manifest, (await chosen({ outer: 'none', 'share-experience': 'none' })).manifest)
  assert.deepEqual((await chosen({ cooperation: 'auto' }, SLOW)).manifest, (await chosen({}, SLOW)).manifest)
})

test('gossip says when it averages over direct connections', async () => {
  assert.match(
    (await chosen({ ...GOSSIP, strategy: 'push-sum' })).text,
    /direct connections \(push-sum\), .*gossip\); with the given strategy, /,
  )
  assert.match((await chosen({ ...GOSSIP, set: ['net_arch=[512,512]'] })).text, /over gossipsub, /)
  assert.match((await chosen({ ...GOSSIP, algo: 'a2c', set: ['net_arch=[512,512]'] })).text, /\(pairwise\), .*too large for gossipsub$/)
})

test('gossip has no default policy lag', async () => {
  const lagOf = async (flags: object): Promise<number> => {
    const { run } = (await chosen({ lan: true, ...flags }, null)).settings
    assert.ok('newRun' in run)
    return defaultLag({ ...run.newRun, survey: { stepMs: 5 } }, false)
  }
  assert.deepEqual([await lagOf({}), await lagOf(GOSSIP)], [1, 0])
})

test('gossip is refused beside settings that contradict it, and for an existing run', async () => {
  for (const flags of [
    { outer: 'rounds' },
    ADAPTIVE,
    { 'share-experience': 'all' },
    { strategy: 'none' },
    { strategy: 'server' },
    { search: true },
  ])
    await assert.rejects(chosen({ ...GOSSIP, ...flags }), { code: 'usage', message: /^.*--cooperation.*; leave one out\.$/ })
  await assert.rejects(chosen({ ...GOSSIP, resume: true }), /--cooperation is decided by the run that is resumed/)
})
