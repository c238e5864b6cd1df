/** The swarm's gain, its forecast and the summary's sentence about both, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withLines } from '../../src/observe/summary-text.ts'
import { gainOf, haveHelped } from '../../src/peer/gain.ts'
import { defaultName, distinctNames } from '../../src/peer/membership/names.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../support/virtual-swarm.ts'

/** An update follows 16 steps, so a peer makes 16,000 / updateMs steps a second. */
const SET = { layers: 4, environments: 1, rolloutLength: 16, batchSize: 16, epochs: 1 }
const FLAGS = { algo: 'ppo', preset: 'default', cooperation: 'gossip' }

const statusOf = ({ peer, ports }: VirtualPeer) => peerStatus(peer, ports, 0)

async function swarmOf(aloneMs: number, creator: VirtualPeerOptions, ...joiners: VirtualPeerOptions[]) {
  const swarm = new VirtualSwarm()
  const first = await swarm.add({ set: SET, flags: FLAGS, sliceUpdates: 1, ...creator })
  await swarm.clock.run(aloneMs)
  const all = [first]
  for (const joiner of joiners) all.push(await swarm.add({ join: first.network.addresses(), sliceUpdates: 1, ...joiner }))
  await swarm.clock.run(30_000)
  const statuses = all.map(statusOf)
  for (const one of all) await swarm.during(one.leave())
  return statuses
}

test('the gain is over the fastest peer alone, and never over a peer that the swarm has slowed', () => {
  const slowed = { now: 95 }
  assert.deepEqual(gainOf([slowed, slowed], 190), { peers: 2, factor: 1, aloneStepsPerSecond: 190 })
  assert.equal(gainOf([{ now: 100 }, { now: 400 }], 100)!.factor, 1.25)
  assert.equal(gainOf([{ now: 100 }, { now: 200, withoutWaits: 250 }], 100)!.factor, 1.2)
  assert.deepEqual([gainOf([slowed, slowed], null), gainOf([slowed], 190)], [null, null])
})

test('added peers have helped if each brought a quarter of what an earlier one makes', () => {
  const helped = (factor: number, before = { peers: 1, factor: 1 }) => haveHelped({ peers: 3, factor }, before)
  assert.deepEqual(
    [0.6, 1.4, 1.6].map((factor) => helped(factor)),
    [false, false, true],
  )
  assert.deepEqual(
    [2.1, 2.3].map((factor) => helped(factor, { peers: 2, factor: 2 })),
    [false, true],
  )
})

test('every peer reports the same gain, also one that never trained alone', async () => {
  const statuses = await swarmOf(6_000, { updateMs: 100 }, { updateMs: 200 }, { updateMs: 400 })
  // 160, 80 and 40 steps a second.
  for (const { gain } of statuses) {
    assert.equal(gain!.peers, 3)
    assert.ok(Math.abs(gain!.factor - 1.75) < 0.03 && Math.abs(gain!.aloneStepsPerSecond - 160) < 3, JSON.stringify(gain))
  }
})

test('no gain is claimed if no peer has trained alone', async () => {
  const statuses = await swarmOf(1_000, { updateMs: 100, waitForPeers: 1 }, { updateMs: 100 })
  for (const status of statuses) assert.deepEqual([status.swarm!.stepsPerSecond! > 300, status.gain], [true, undefined])
})

test("the run's time counts from its first step, and a late joiner knows it", async () => {
  const waited = await swarmOf(20_000, { updateMs: 100, waitForPeers: 1 }, { updateMs: 100 })
  const late = await swarmOf(20_000, { updateMs: 100 }, { updateMs: 100 })
  for (const { trainingSeconds } of waited) assert.ok(Math.abs(trainingSeconds! - 30) < 2.5, `${trainingSeconds}`)
  for (const { trainingSeconds } of late) assert.ok(Math.abs(trainingSeconds! - 50) < 2.5, `${trainingSeconds}`)
})

test('a group forecasts the gain of another machine only if the last one has helped', async () => {
  const set = { ...SET, environments: 8, batchSize: 128 }
  const creator = { set, flags: { algo: 'ppo', preset: 'default', outer: 'rounds' }, updateMs: 1_000 }
  const [[equal], [unequal]] = [await swarmOf(8_000, creator, { updateMs: 1_000 }), await swarmOf(8_000, creator, { updateMs: 7_000 })]
  assert.deepEqual([equal!.group!.peers, unequal!.group!.peers], [2, 2])
  assert.match(equal!.forecast!, /^a third machine: about 1\.[45] times sooner$/)
  assert.equal(unequal!.forecast, undefined)
})

test('the summary of several peers has their time, and their gain if that is known', () => {
  const unknown = { mean: null, std: null, episodes: 0, randomMean: null, constantMean: null, learned: null, improving: false }
  const figures = { source: 'training', ...unknown, steps: 12_000, peerSteps: [4_000, 4_000, 4_000], reason: 'steps', seconds: 50 } as const
  const line = (more: object) => withLines({ ...figures, ...more }, '', '').lines[1]!
  assert.match(
    line({ aloneStepsPerSecond: 100 }),
    / It took 50\.0 s on 3 peers; the fastest alone would have needed about 2 min 0 s for these steps, or 2\.4 times as long\.$/,
  )
  assert.match(line({}), / It took 50\.0 s on 3 peers\.$/)
  assert.match(line({ peerSteps: [12_000] }), /no longer rising\.$/)
  assert.match(
    line({ reason: 'stopped', continuingPeers: 2 }),
    /^This peer has left, because it was stopped\. The run continues on 2 other peers, and has 12,000 steps so far;/,
  )
})

test("a peer's default name stays when another peer starts on its machine", () => {
  const [first, second] = ['idpQ8d', 'idX71a'].map((id) => [id, defaultName('vm', id)] as const)
  assert.deepEqual([distinctNames([first!]).get('idpQ8d'), distinctNames([first!, second!]).get('idpQ8d')], ['vm-pQ8d', 'vm-pQ8d'])
})
