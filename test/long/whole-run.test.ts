/** The total of steps, `solved` and the summary are those of all trusted peers: whole peers, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchUntil } from '../../src/daemon/process/reasons-to-leave.ts'
import { Summariser } from '../../src/daemon/summary/summary.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { returnsTopic } from '../../src/wire/protocol.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../support/virtual-swarm.ts'

const SET = { layers: 4, environments: 1, rolloutLength: 16, batchSize: 16, epochs: 1 }
const TRUSTED = { updateMs: 500, sliceUpdates: 1, credential: { secret: new Uint8Array(16).fill(7), name: 'a' } }
const GUEST = { credential: { secret: null, name: 'guest' } }
const WAYS = { gossip: { cooperation: 'gossip' }, group: { outer: 'rounds' } }

const progressOf = ({ peer }: VirtualPeer) => peer.run.learner.progress()
const sumOf = (peers: VirtualPeer[], what: 'steps' | 'episodes') => peers.reduce((sum, peer) => sum + progressOf(peer)[what], 0)

async function created(flags: object) {
  const swarm = new VirtualSwarm()
  const first = await swarm.add({ ...TRUSTED, set: SET, flags: { algo: 'ppo', preset: 'default', lan: true, ...flags } })
  const join = (at: VirtualPeer, more: VirtualPeerOptions = {}) => swarm.add({ ...TRUSTED, join: at.network.addresses(), ...more })
  const pass = (ms: number) => swarm.during(swarm.clock.sleep(ms))
  const wait = async (isDone: () => boolean) => {
    await swarm.clock.run(300_000, isDone)
    assert.ok(isDone())
  }
  const say = async ({ network, peer }: VirtualPeer, sequence: number, mean: number, returns: number[]) => {
    await network.publish(returnsTopic(peer.run.id), new Uint8Array(Float64Array.of(2 ** 50, sequence, mean, ...returns).buffer))
    await pass(100)
  }
  return { swarm, first, join, pass, wait, say }
}

function summaryOf({ peer, ports }: VirtualPeer) {
  return new Summariser(peer, 'it is off', '').of(peerStatus(peer, ports, 0), 'solved')!
}

function othersCounted({ peer, network }: VirtualPeer) {
  return Object.keys(peer.ledger.held().ledger.trusted.byPeer).filter((id) => id !== network.id)
}

async function leave(...peers: VirtualPeer[]) {
  for (const peer of peers) await peer.leave()
}

for (const [way, flags] of Object.entries(WAYS)) {
  for (const end of ['leave', 'crash'] as const) {
    test(`${way}: after a peer's ${end}, a late joiner counts its steps once, ends at the total, and resumes with them`, async () => {
      const until = { until: 'total=3000' }
      const storage = new MemoryStorage()
      const { swarm, first, join, pass, wait } = await created({ ...flags, until: 'steps=800' })
      const second = await join(first, { flags: until })
      await wait(() => progressOf(first).steps >= 800)
      await pass(4_000)
      assert.equal(second.peer.counters().groupIterations! > 0, way === 'group')
      await first[end]()
      const late = await join(second, { flags: until, storage })
      await wait(() => [second, late].every((peer) => progressOf(peer).steps > 0 && progressOf(peer).holding))
      await pass(40_000)
      const all = [first, second, late]
      const total = sumOf(all, 'steps')
      assert.ok(total >= 3_000 && total < 3_200, `${total}`)
      const shares = all.map((peer) => progressOf(peer).steps).sort((a, b) => b - a)
      for (const peer of [second, late]) assert.deepEqual([peer.peer.stats.swarm().steps, summaryOf(peer).peerSteps], [total, shares])
      await leave(second, late)
      const resumed = await swarm.add({ ...TRUSTED, storage, resume: { as: 3 }, flags: { resume: true } })
      assert.equal(resumed.peer.stats.swarm().steps, sumOf([first, second, resumed], 'steps'))
      await leave(resumed)
    })
  }

  test(`${way}: 100 episodes of three peers together stop those whose threshold they reach`, async () => {
    const { swarm, first, join, wait } = await created({ ...flags, threshold: 5 })
    const peers = [first, await join(first, { flags: { threshold: 5 } }), await join(first)]
    const reasons: string[] = []
    for (const { peer, keeper } of peers)
      watchUntil({ kind: 'solved' }, swarm.clock, peer, keeper, { stop: (why) => reasons.push(why), warn() {}, fail: assert.ifError })
    await wait(() => reasons.length === 2)
    const episodes = sumOf(peers, 'episodes')
    assert.ok(episodes >= 100 && episodes < 115, `${episodes}`)
    assert.deepEqual(
      [reasons, peers.map((peer) => peer.of('solved').length)],
      [
        ['solved', 'solved'],
        [1, 1, 0],
      ],
    )
    assert.deepEqual(Object.keys(first.of('solved')[0]!), ['event', 'steps', 'seconds', 'returnMean', 'pooled'])
    await leave(...peers)
  })
}

test('a peer beside a guest is solved by its own 100 episodes, and its summary has the steps of both', async () => {
  const { first, join, wait } = await created({ ...WAYS.gossip, threshold: 5 })
  const guest = await join(first, GUEST)
  await wait(() => first.of('solved').length > 0)
  const { steps, returnMean } = first.of('solved')[0]!
  assert.deepEqual({ steps, returnMean }, progressOf(first).solved)
  const summary = summaryOf(first)
  assert.deepEqual(summary.peerSteps!.toSorted(), [progressOf(first).steps, summary.steps - progressOf(first).steps].sort())
  await leave(first, guest)
})

test('a guest cannot end a run, even through a trusted peer that trusts it', async () => {
  const { first, join, pass, say } = await created(WAYS.gossip)
  const lenient = await join(first, { flags: { trust: true } })
  const guest = await join(first, { ...GUEST, flags: { trust: true } })
  await pass(5_000)
  await say(guest, 1, 500, Array(100).fill(500))
  await pass(35_000)
  assert.deepEqual([lenient.of('solved').length, othersCounted(lenient).includes(guest.network.id)], [1, true])
  assert.deepEqual([first.of('solved'), othersCounted(first)], [[], [lenient.network.id]])
  await leave(first, lenient, guest)
})

test("repeated and absurd returns solve nothing, and a trusted peer's mean does", async () => {
  const { first, join, pass, say } = await created(WAYS.gossip)
  const other = await join(first)
  await pass(5_000)
  for (const each of [498, 499, 500]) await say(other, 1, Number.NaN, Array(60).fill(each))
  await say(other, 2, Number.POSITIVE_INFINITY, [...Array(99).fill(20), 1e9])
  await say(other, 3, 474, [Number.NaN])
  assert.equal(first.of('solved').length, 0)
  await say(other, 4, 480, [])
  assert.equal(first.of('solved')[0]?.returnMean, 480)
  await leave(first, other)
})
