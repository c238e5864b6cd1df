/** Searches between peers, on virtual time. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Search } from '../../src/peer/search/search.ts'
import { CandidateServer } from '../../src/peer/search/transfer.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { type NodeEvent, runSimulation } from '../../src/sim/simulate.ts'
import { claimTopic, decodeClaim, encodeClaim, PLACE } from '../../src/wire/search/messages.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../support/virtual-swarm.ts'

const SMALL = { layers: 16, environments: 4, rolloutLength: 16, batchSize: 32, epochs: 4, learningRate: 0.01, horizonSteps: 5_120 }
const SET = Object.entries(SMALL).map(([name, value]) => `${name}=${value}`)
/** Beside the creator and the first joiner, members learn next to nothing. */
const FLAGS = { algo: 'ppo', search: 'learningRate=1e-9..0.01', seed: 1, set: SET }
/** 64 steps a second, so that a turn outlasts several heartbeats. */
const PACE = { updateMs: 1_000, sliceUpdates: 1 }

const stepsOf = ({ peer }: VirtualPeer) => peer.run.learner.progress().steps
const membersOf = ({ peer, network }: VirtualPeer) =>
  peer
    .way(Search)!
    .status()
    .search.members.filter((member) => member.peer === network.id)

/** The creator, whose values are good, and joiners; they begin together. */
async function together(swarm: VirtualSwarm, joiners: readonly VirtualPeerOptions[]): Promise<VirtualPeer[]> {
  const common = { ...PACE, waitForPeers: joiners.length }
  const peers = [await swarm.add({ ...common, flags: FLAGS })]
  for (const options of joiners) peers.push(await swarm.add({ ...common, join: peers[0]!.network.addresses(), ...options }))
  return peers
}

test('peers that join at the same time get the first places, although their source has heard of all of them', async () => {
  let answer!: (peer: string, bytes: Uint8Array) => Promise<Uint8Array>
  const joiners = ['a', 'b', 'c']
  const network = { serve: (_protocol: string, _most: number, handler: typeof answer) => (answer = handler) }
  new CandidateServer({
    network,
    trusted: { may: () => true },
    senders: { partners: () => joiners.map((id) => ({ id })) },
  } as never).serve()
  const places = await Promise.all(joiners.map(async (id) => (await answer(id, Uint8Array.of(PLACE)))[0]))
  assert.deepEqual(places, [0, 1, 2])
})

test('a peer that claims a false score is never copied, and keeps nobody from copying an honest one', async () => {
  const swarm = new VirtualSwarm()
  const peers = await together(swarm, [{}, {}, {}])
  const [creator, other, honest, liar] = peers as [VirtualPeer, VirtualPeer, VirtualPeer, VirtualPeer]
  const rates = peers.map((peer) => membersOf(peer)[0]!.values.learningRate!)
  assert.ok(rates[1]! > 1e-3 && rates[2]! < 1e-8, `joiners take the ends of the range: ${rates}`)
  const topic = claimTopic(creator.peer.run.id)
  const publish = liar.network.publish.bind(liar.network)
  liar.network.publish = (to, bytes) => {
    if (to !== topic) return publish(to, bytes)
    const claim = decodeClaim(bytes)
    const lie = { values: { learningRate: 5 }, scores: [{ steps: 0, mean: 1e4, error: 0 }] }
    return publish(to, encodeClaim({ ...claim, members: claim.members.map((member) => ({ ...member, ...lie })) }))
  }
  await swarm.until(() => stepsOf(honest) >= 3_200, 100_000, 'six selections')
  const sources = [creator, honest, other].flatMap((peer) => peer.of('copy').map(({ fromPeer }) => fromPeer))
  assert.ok(honest.of('copy').length > 0 && !sources.includes(liar.network.id))
  const failed = honest.peer.counters().searchClaimsFailed!
  assert.ok(failed >= 1 && failed <= 2, `it was checked ${failed} times`)
  const { search, consensusDistance } = peerStatus(creator.peer, creator.ports, 0)
  assert.deepEqual([search!.members.length, consensusDistance], [4, null])
  assert.deepEqual(search!.members.find(({ peer }) => peer === liar.network.id)!.values, { learningRate: 0.01 })
  assert.equal(search!.copies.length, peers.flatMap((peer) => peer.of('copy')).length)

  await publish(topic, Uint8Array.of(1, 2, 3))
  await swarm.until(() => creator.of('refused').some(({ code }) => code === 'bad_search'), 1_000, 'what is no claim is refused')
  for (const peer of peers) assert.deepEqual([peer.of('warning'), peer.of('mix')], [[], []])
  for (const peer of peers) await peer.crash()
})

test('a peer that dies loses only its own trial, and resumes with its own members and values', async () => {
  const swarm = new VirtualSwarm()
  const storage = new MemoryStorage()
  const [creator, joiner] = (await together(swarm, [{ storage }])) as [VirtualPeer, VirtualPeer]
  await swarm.until(() => stepsOf(joiner) >= 700, 60_000, 'some turns')
  await swarm.during(Promise.all([joiner.peer.training.pause(), joiner.keeper.checkpoint()]))
  const [before, kept] = [membersOf(joiner), membersOf(creator).map(({ member }) => member)]
  const { parameters } = await joiner.peer.recentSnapshot(0)
  assert.deepEqual([before.length, kept.length], [2, 2])
  await joiner.crash()
  await swarm.until(() => membersOf(creator).length === 4, 60_000, 'the creator takes over the two places')
  assert.equal(creator.peer.way(Search)!.status().search.members.length, 4)
  assert.ok(kept.every((number) => membersOf(creator).find(({ member }) => member === number)!.scores.length > 1))

  const resumed = await swarm.add({ ...PACE, storage, resume: { as: 2 }, flags: { resume: true } })
  assert.deepEqual(membersOf(resumed), before)
  assert.deepEqual((await resumed.peer.recentSnapshot(0)).parameters, parameters)
  assert.deepEqual([resumed.of('joined'), resumed.of('score'), creator.of('warning')], [[], [], []])
  for (const peer of [creator, resumed]) await peer.crash()
})

test('a slow peer with good values is not replaced, and a late one tries its own values before it is judged', async () => {
  const swarm = new VirtualSwarm()
  const slow = await swarm.add({ ...PACE, updateMs: 2_000, flags: FLAGS, waitForPeers: 3 })
  const join = slow.network.addresses()
  const fast: VirtualPeer[] = []
  for (let i = 0; i < 3; i++) fast.push(await swarm.add({ ...PACE, join, waitForPeers: 3 }))
  await swarm.until(() => stepsOf(slow) >= 1_700, 100_000, 'three selections of the slow one')
  assert.ok(
    membersOf(fast[0]!)[0]!.scores.some(({ mean }) => mean > membersOf(slow)[0]!.scores.at(-1)!.mean),
    'one is ahead by more steps',
  )
  assert.deepEqual(slow.of('copy'), [])
  assert.ok(
    fast.some((peer) => peer.of('copy').some(({ fromPeer, steps, fromSteps }) => fromPeer === slow.network.id && fromSteps < steps)),
  )

  for (const peer of fast) await peer.peer.training.pause()
  const late = await swarm.add({ ...PACE, join })
  const [first] = membersOf(late)
  assert.ok(first!.steps >= 1_700, 'it begins with the weights of its source peer')
  assert.notDeepEqual(first!.values, membersOf(slow)[0]!.values)
  await swarm.until(() => stepsOf(late) >= 960, 60_000, 'nearly two selections of the late one')
  assert.deepEqual([late.of('score').length, late.peer.counters().searchChecks], [2, 0])
  for (const peer of [slow, late, ...fast]) await peer.crash()
})

test('the same seed gives the same simulation', async () => {
  const simulate = async () => {
    const events: NodeEvent[] = []
    const settings = resolveSimulation({ ...FLAGS, nodes: 2, rounds: 4 })
    const { summary } = await runSimulation(settings, { onEvent: (event) => events.push(event) })
    return { summary, events }
  }
  const first = await simulate()
  assert.ok(first.events.some((event) => event.event === 'copy' && event.peer !== event.fromPeer))
  assert.deepEqual(await simulate(), first)
})
