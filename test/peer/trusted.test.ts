/** Trust by the run's secret, on virtual time: who trusts whom, who shares transitions, names, and the swarm's totals. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { rememberAccess, staysOnMachine, trustsAll } from '../../src/peer/joining/own-trust.ts'
import { knownSecret, storeInvitedSecret, storeOnceConfirmed } from '../../src/peer/joining/secret.ts'
import { MAX_REMOTE_PEERS } from '../../src/peer/membership/limits.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import { TrustedPeers } from '../../src/peer/membership/trusted.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { saveAddresses } from '../../src/store/addresses.ts'
import { loadRunSecret } from '../../src/store/run-secret.ts'
import { decodeExperienceResponse, encodeExperienceRequest } from '../../src/wire/experience.ts'
import { EXPERIENCE_PROTOCOL } from '../../src/wire/protocol.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

const secret = new Uint8Array(16).fill(7)
const RUN = { flags: { env: 'MountainCar-v0', algo: 'apex', lan: true, 'share-experience': 'adaptive', period: 32 } }
const SMALL = { environments: 4, rolloutLength: 4, batchSize: 16, learningStarts: 32, updatesPerStep: 1 / 16, layers: 8 }
/** A part of 16 steps every 160 ms. */
const PACE = { stepsPerSecond: 100, updateMs: 1, sliceUpdates: 1 }
const PROVED = { incarnation: 1, trustsAll: false, name: null, proved: true }

const idsOf = (...peers: VirtualPeer[]) => peers.map(({ network }) => network.id).sort()
const codesOf = (peer: VirtualPeer) => peer.of('warning').map(({ code }) => code)

test('peers with the secret share transitions; a bare address, a wrong secret and --trust alone get none and give none', async () => {
  const swarm = new VirtualSwarm()
  const statusOf = ({ peer, network }: VirtualPeer) => peerStatus(peer, { network, clock: swarm.clock }, 0)
  const a = await swarm.add({ ...RUN, set: SMALL, ...PACE, credential: { secret, name: 'lab' } })
  const join = (own: Uint8Array | null, name: string, flags = {}) =>
    swarm.add({ join: a.network.addresses(), ...PACE, flags, credential: { secret: own, name } })
  const guests = [await join(null, 'bare'), await join(new Uint8Array(16), 'wrong'), await join(null, 'eager', { trust: true })]
  await swarm.clock.run(2_000)
  assert.equal(a.peer.cooperation().reason, 'untrusted')

  const b = await join(secret, 'lab')
  await swarm.until(() => a.peer.trusted.has(b.network.id) && b.peer.trusted.has(a.network.id), 1_000, 'they trust each other')
  await swarm.clock.run(30_000)
  assert.deepEqual([a.peer.trusted.alive(), b.peer.trusted.alive(), a.peer.cooperation().way], [idsOf(b), idsOf(a), 'rollouts'])
  assert.ok(Math.abs(a.peer.run.learner.progress().statistics['replay/foreign_share']! - 0.5) <= 0.25)
  assert.ok(a.peer.counters().experienceIn! <= b.peer.counters().experienceOut!)
  for (const guest of guests) {
    const { experienceIn = 0, experienceOut = 0 } = guest.peer.counters()
    assert.deepEqual([experienceIn, experienceOut, guest.peer.trusted.alive(), guest.peer.cooperation().reason], [0, 0, [], 'untrusted'])
    assert.ok(guest.of('mix').length > 0 && a.peer.remotes.get(guest.network.id)!.mixes > 0)
    assert.deepEqual([statusOf(guest).peers.find(({ id }) => id === a.network.id)!.name, guest.of('refused')], [undefined, []])
  }
  assert.deepEqual([a, ...guests].map(codesOf), [['wrong_secret'], ['collects_alone'], ['wrong_secret', 'wrong_secret'], []])

  // A guest that asks all the same is refused.
  const request = encodeExperienceRequest({ after: { incarnation: 0, sequence: 0 } })
  const asked = guests[0]!.network.request(a.network.id, EXPERIENCE_PROTOCOL, request, { maxResponseBytes: 65_536, timeoutMs: 5_000 })
  assert.deepEqual(decodeExperienceResponse(await swarm.during(asked), a.peer.run.learner.describe().experience!), {
    kind: 'error',
    code: 'refused',
  })

  const status = statusOf(a)
  const named = (peer: VirtualPeer) => `lab-${peer.network.id.slice(-4)}`
  assert.deepEqual(
    [status.peerName, status.trusts, status.peers.flatMap(({ name }) => name ?? []).sort()],
    [named(a), 'invited', ['bare', 'eager', named(b)]],
  )
  assert.match(status.cooperation!, /^trusted peers share transitions, because/)
  assert.equal(status.way, 'rollouts')
  // Five peers make 100 steps a second each, and heartbeats are at most 2.2 s old.
  const made = [a, b, ...guests].reduce((sum, { peer }) => sum + peer.run.learner.progress().steps, 0)
  assert.ok(status.swarm!.steps <= made && status.swarm!.steps > made - 4 * 300, `${status.swarm!.steps} of ${made}`)
  assert.ok(Math.abs(status.swarm!.stepsPerSecond! - 500) < 50, `${status.swarm!.stepsPerSecond}`)

  await b.leave()
  await swarm.clock.run(100)
  assert.deepEqual([a.peer.cooperation().reason, a.peer.stats.swarm().steps >= status.swarm!.steps], ['untrusted', true])
  for (const peer of [a, ...guests]) await peer.leave()
})

test('trust and names pass through an untrusted peer between two that have no connection for gossip', async () => {
  const swarm = new VirtualSwarm()
  const a = await swarm.add({ waitForPeers: 9, credential: { secret, name: 'a' } })
  const between = await swarm.add({ join: a.network.addresses(), waitForPeers: 9, credential: { secret: null, name: 'guest' } })
  swarm.hub.relay(a.network.id, examplePeerId(3), true)
  const b = await swarm.add({ join: between.network.addresses(), waitForPeers: 9, credential: { secret, name: 'b' } })
  await swarm.clock.run(3_000)
  assert.deepEqual([a.peer.trusted.nameOf(b.network.id), b.peer.trusted.nameOf(a.network.id)], ['b', 'a'])
  assert.deepEqual([a.peer.trusted.alive(), [...between.peer.membership.names().values()]], [idsOf(b), ['guest']])
  for (const peer of [a, between, b]) await peer.leave()
})

test("neither many untrusted peers nor an older credential undo a peer's standing", () => {
  const trusted = new TrustedPeers(new RemotePeers(), 'invited')
  trusted.note('friend', { ...PROVED, incarnation: 2 })
  const renamed = (incarnation: number, name: string) => trusted.note('friend', { ...PROVED, incarnation, name })
  assert.deepEqual([renamed(2, 'bob'), renamed(2, 'bob'), renamed(1, 'ada')], [true, false, false])
  for (let i = 0; i <= MAX_REMOTE_PEERS; i++) trusted.note(`guest ${i}`, { ...PROVED, proved: false })
  assert.deepEqual([trusted.note('friend', { ...PROVED, proved: false }), trusted.has('friend')], [false, true])
  assert.deepEqual([trusted.note('friend', { ...PROVED, incarnation: 3, proved: false }), trusted.has('friend')], [true, false])
})

test("a token's secret replaces the stored one only once a peer has proved it; a damaged file is named", async () => {
  const [storage, run] = [new MemoryStorage(), 'ab'.repeat(32)]
  const token = (byte: string) => ({ join: [], runId: run, secret: byte.repeat(16) })
  await storeInvitedSecret(token('07'), storage)
  await storeInvitedSecret(token('08'), storage)
  assert.deepEqual([await knownSecret({ resume: true }, run, storage), await loadRunSecret(storage, 'cd'.repeat(32))], [secret, null])
  const trusted = new TrustedPeers(new RemotePeers(), 'invited')
  const told = new Promise((resolve) => storeOnceConfirmed(token('08'), run, trusted, storage, resolve))
  trusted.note('friend', PROVED)
  assert.deepEqual([await told, await loadRunSecret(storage, run)], ['secret_replaced', new Uint8Array(16).fill(8)])
  await storage.write(`secrets/${run}`, Uint8Array.of(1))
  await assert.rejects(knownSecret({ resume: true }, run, storage), { code: 'bad_secret' })
})

test('loopback grants no trust, and a run stays on this machine only if it has never reached beyond it', async () => {
  const settingsOf = (flags = {}, addresses: string[] = []) =>
    resolveSettings({ command: addresses.length > 0 ? 'join' : 'start', addresses, flags, file: null, randomSeed: 1 })
  const resumed = settingsOf({ resume: true })
  for (const [first, stays, all] of [
    [settingsOf(), true, false],
    [settingsOf({}, ['127.0.0.1:1']), true, false],
    [settingsOf({}, ['192.0.2.1:1']), false, false],
    [settingsOf({ lan: true }), false, false],
    [settingsOf({ listen: ['127.0.0.1:1'], announce: ['192.0.2.1:1'] }), false, false],
    [settingsOf({ lan: true, allow: 'peers.txt' }), false, true],
    [settingsOf({ trust: true }), true, true],
  ] as const) {
    const storage = new MemoryStorage()
    assert.deepEqual([await staysOnMachine(first, 'run', storage), trustsAll(first)], [stays, all])
    for (const settings of [first, resumed]) await rememberAccess(settings, 'run', storage, undefined)
    assert.equal(await staysOnMachine(resumed, 'run', storage), stays)
  }
  // Earlier versions stored only addresses.
  const storage = new MemoryStorage()
  await saveAddresses(storage, 'old', ['/ip4/192.0.2.1/tcp/1'])
  await storage.write('access/damaged.json', Uint8Array.of(1))
  for (const run of ['old', 'damaged']) assert.equal(await staysOnMachine(resumed, run, storage), false)
})
