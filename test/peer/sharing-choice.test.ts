/** `--share-experience auto`: what a founder decides, by what its task takes on its machine. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decode, encode } from 'cborg'
import { planRun } from '../../src/peer/joining/create.ts'
import { type TaskTimes, withSharingChosen } from '../../src/peer/sharing/choice.ts'
import { participation, sharingField, sharingOf } from '../../src/peer/sharing/mode.ts'
import { choiceText } from '../../src/peer/sharing/texts.ts'
import { declareAgent } from '../../src/platform/node/agents/task.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { isAutoByDefault } from '../../src/settings/sharing-request.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeManifest, encodeManifest } from '../../src/wire/manifest.ts'

const SLOW: TaskTimes = { stepMs: 5, collecting: 0.9, bytesPerSecond: 4_000, partBytes: 2_000 }

async function chosen(times: TaskTimes | null, flags: Readonly<Record<string, unknown>> = {}) {
  const settings = resolveSettings({
    ...{ command: 'start', addresses: [], file: null, randomSeed: 1 },
    flags: { algo: 'ppo', 'share-experience': 'auto', ...flags },
  })
  const { run } = await withSharingChosen(settings, async () => times)
  assert.ok('newRun' in run)
  return run.newRun
}

test('a slow task is collected together while that pays, and averaged as without the flag otherwise', async () => {
  const without = await chosen(SLOW, { 'share-experience': undefined })
  const found = await chosen(SLOW)
  assert.deepEqual(found, { ...without, sharing: { kind: 'pooled', when: 'auto', reason: { code: 'slow_steps', collecting: 0.9 } } })
  assert.equal(
    choiceText(found.sharing),
    'trusted peers share rollouts, because environments take most of the time; a second machine: about 1.8 times sooner',
  )
  assert.equal(choiceText(without.sharing), undefined)
})

test('each mode has one field in the manifest, and only pooled rollouts need trust', () => {
  for (const [mode, field, untrusted] of [
    [{ kind: 'none' }, {}, 'agrees'],
    [{ kind: 'sampled', share: 0.2 }, { experience: { share: 0.2 } }, 'agrees'],
    [{ kind: 'pooled', when: 'always' }, { experience: { share: 1 } }, 'refuses'],
    [{ kind: 'pooled', when: 'auto' }, { experience: { share: 1, auto: true } }, 'alone'],
  ] as const) {
    assert.deepEqual([sharingField(mode), sharingOf(field)], [field, mode])
    assert.deepEqual([participation(mode, true), participation(mode, false)], ['agrees', untrusted])
  }
})

test('what speaks against it is told, and the run is as without the flag', async () => {
  const { sharing: _, ...without } = await chosen(SLOW, { 'share-experience': undefined })
  for (const [times, flags, code, why] of [
    [{ ...SLOW, stepMs: 0.0123, collecting: 0.4 }, {}, 'slow_updates', 'a step takes 0.012 ms, and updates take most of the time'],
    [{ ...SLOW, bytesPerSecond: 3e5 }, { listen: '0.0.0.0:0' }, 'bandwidth', 'observations would take 3 Mbit/s to each other peer'],
    [{ ...SLOW, bytesPerSecond: 3e6 }, { lan: true }, 'bandwidth', 'observations would take 24 Mbit/s to each other peer'],
    [{ ...SLOW, partBytes: 300_000 }, {}, 'large_observations', 'observations are too large to send'],
    [null, {}, 'not_timed', 'the time of a step is not known'],
    [SLOW, { algo: 'a3c' }, 'algorithm', 'a3c does not support it'],
  ] as const) {
    const { sharing, ...found } = await chosen(times, flags)
    assert.equal(sharing.kind === 'none' && sharing.reason?.code, code)
    assert.equal(choiceText(sharing), `peers average and do not share rollouts: ${why}`)
    if (!('algo' in flags)) assert.deepEqual(found, without)
  }
})

test('PPO on a slow task that nobody tuned collects together unasked, unless its founder chose otherwise', async () => {
  const untuned = { env: 'MountainCar-v0', 'share-experience': undefined }
  const found = await chosen(SLOW, untuned)
  assert.deepEqual([sharingField(found.sharing), found.shrink], [{ experience: { share: 1, auto: true } }, undefined])
  const others = [{ 'share-experience': 'none' }, { period: 8 }, { strategy: 'none' }, { expect: 100 }, { deterministic: true }]
  for (const flags of [...others, { set: ['memory=8'] }, { algo: 'a2c' }, { env: 'CartPole-v1' }]) {
    const { sharing } = await chosen(SLOW, { ...untuned, ...flags })
    assert.deepEqual(sharing, { kind: 'none' }, JSON.stringify(flags))
  }
  const quick = { ...SLOW, stepMs: 0.1 }
  assert.match(choiceText((await chosen(quick, untuned)).sharing)!, /: a step takes 0\.1 ms only \(--share-experience auto tries it/)
  assert.equal((await chosen(quick, { env: 'MountainCar-v0' })).sharing.kind, 'pooled')
})

test('so does a run on the local network, with the presets of Python environments and with agents', async () => {
  const unasked = { lan: true, 'share-experience': undefined }
  assert.equal((await chosen({ ...SLOW, bytesPerSecond: 1e6 }, { ...unasked, env: 'MountainCar-v0' })).sharing.kind, 'pooled')
  const found = await chosen(SLOW, { ...unasked, env: 'MountainCar-v0' })
  assert.equal(isAutoByDefault({ ...found, environment: 'gym:Hopper-v5' }, {}), true)
  const { id } = declareAgent({ observationSpace: { kind: 'box', shape: [2], low: -1, high: 1 }, actionSpace: { kind: 'discrete', n: 2 } })
  assert.deepEqual((await chosen(null, { ...unasked, env: id })).sharing, { kind: 'pooled', when: 'auto', reason: { code: 'driven' } })
})

test('the manifest of such a run has no field that released peers refuse, and is read as it was founded', async () => {
  const found = await chosen(SLOW, { env: 'MountainCar-v0', 'share-experience': undefined })
  const manifest = { ...planRun(found, seededRandom(1), 'this peer'), initialDigest: '0'.repeat(64) }
  const bytes = encodeManifest(manifest)
  const written = decode(bytes)
  assert.deepEqual([written.protocol, 'experience' in written], [[1, 1], false])
  assert.deepEqual(decodeManifest(bytes), manifest)
  // A run of 1.0 keeps what its manifest says, and a run has one id.
  assert.equal('experience' in decodeManifest(encode({ ...written, protocol: [1, 0] })), false)
  assert.deepEqual(sharingOf(decodeManifest(encode({ ...manifest, protocol: [1, 0] }))), { kind: 'pooled', when: 'auto' })
  assert.throws(() => decodeManifest(encode(manifest)), /not in canonical form/)
})

test('a simulation decides alike, by the time that it gives a step', () => {
  const share = (flags: Readonly<Record<string, unknown>>) => {
    const { run } = resolveSimulation({ env: 'MountainCar-v0', algo: 'ppo', ...flags }).peer
    return 'newRun' in run ? run.newRun.sharing.kind : null
  }
  const slow = { set: ['maxStepsPerSecond=200'] }
  assert.equal(share({ ...slow, latency: '20ms' }), 'pooled')
  for (const flags of [slow, { latency: '20ms' }, { ...slow, mode: 'free', 'share-experience': 'none' }]) assert.equal(share(flags), 'none')
})
