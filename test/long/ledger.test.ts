/** A run's terms, totals and warnings in the ledger: whole peers, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchUntil } from '../../src/daemon/process/reasons-to-leave.ts'
import { statusText } from '../../src/observe/terminal/status-text.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import type { Entry } from '../../src/ports/ledger.ts'
import type { Until } from '../../src/settings/settings.ts'
import { ledgerName, loadLedger } from '../../src/store/ledger.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { encodeNews } from '../../src/wire/ledger/encoding.ts'
import { ledgerOf } from '../../src/wire/ledger/merge.ts'
import { ledgerTopic } from '../../src/wire/protocol.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../support/virtual-swarm.ts'

/** An update follows 16 steps, so a peer makes 16,000 / updateMs steps a second. */
const SET = { layers: 2, environments: 1, rolloutLength: 16, batchSize: 16, epochs: 1 }
const FLAGS = { algo: 'ppo', preset: 'default', cooperation: 'gossip' }
const trusted = (name: string) => ({ updateMs: 500, sliceUpdates: 1, credential: { secret: new Uint8Array(16).fill(7), name } })
const GUEST = { credential: { secret: null, name: 'ada' } }

const stepsOf = ({ peer }: VirtualPeer) => peer.run.learner.progress().steps
const described = ({ peer }: VirtualPeer) => peer.ledger.describe()

async function created(until?: string, storage = new MemoryStorage()) {
  const swarm = new VirtualSwarm()
  const first = await swarm.add({ ...trusted('desk'), set: SET, storage, flags: { ...FLAGS, ...(until && { until }) } })
  /** The reasons with which watched peers have stopped. */
  const ends = new Map<VirtualPeer, string>()
  const watch = (one: VirtualPeer, own: Until = { kind: 'forever' }) => {
    watchUntil(own, swarm.clock, one.peer, one.keeper, { stop: (reason) => ends.set(one, reason), fail: assert.fail, warn: assert.fail })
    return one
  }
  return {
    ...{ swarm, first, storage, ends, watch },
    join: (more: VirtualPeerOptions = {}, at = first) => swarm.add({ ...trusted('lab'), join: at.network.addresses(), ...more }),
    resume: (flags = {}) => swarm.add({ ...trusted('desk'), storage, resume: { as: 1 }, flags }),
    pass: (seconds: number) => swarm.during(swarm.clock.sleep(1_000 * seconds)),
  }
}

test("a fast joiner that reaches the creator's steps ends only itself, and the creator's end ends all", async () => {
  const { first, join, pass, watch, ends } = await created('steps=1600')
  watch(first, { kind: 'steps', steps: 1_600 })
  const [slow, fast] = [watch(await join({ updateMs: 1_000 })), watch(await join({ updateMs: 100 }))]
  await pass(30)
  assert.deepEqual([...ends], [[fast, 'reached 1600 steps']])
  await pass(25)
  assert.deepEqual([ends.has(first), ends.has(slow), stepsOf(slow) < 1_000], [true, true, true])
})

test('a creator that resumes without a budget withdraws the old one from its joiners', async () => {
  const { first, join, pass, watch, ends, resume } = await created('steps=1600')
  const joiner = watch(await join())
  await pass(10)
  await first.leave()
  await resume()
  await pass(60)
  assert.deepEqual([ends.size, described(joiner).budget, stepsOf(joiner) > 1_600], [0, null, true])
})

test('a guest follows the horizon of a run that was continued', async () => {
  const { first, join, pass, resume } = await created('steps=320')
  await pass(15)
  await first.leave()
  const again = await resume({ until: 'steps=32000' })
  await pass(20)
  const guest = await join(GUEST, again)
  await pass(5)
  const [own, theirs] = [again, guest].map(({ peer }) => peer.statistics()['train/learning_rate']!)
  assert.ok(Math.abs(theirs! / own! - 1) < 0.02, `${theirs} and ${own}`)
})

test('after a crash of the creator, no steps are lost from the total, and two peers gain at most two', async () => {
  const { first, join, pass, resume } = await created()
  await pass(10)
  const joiner = await join()
  await pass(40)
  const lost = stepsOf(first)
  await first.crash()
  const again = await resume()
  const kept = stepsOf(again)
  await pass(10)
  assert.ok(kept < lost / 2)
  for (const { steps, seconds, aloneStepsPerSecond } of [again, joiner].map(described)) {
    const gain = steps / seconds / aloneStepsPerSecond!
    assert.ok(Math.abs(steps / (lost + stepsOf(again) - kept + stepsOf(joiner)) - 1) < 0.05 && gain > 1.6 && gain <= 2, `${steps}, ${gain}`)
  }
})

test("a killed peer's steps stay in the total, also for a peer that joins later, and in the folder", async () => {
  const { first, join, pass, storage } = await created()
  const killed = await join()
  await pass(20)
  await killed.crash()
  await pass(20)
  const late = await join({ credential: trusted('late').credential })
  await first.leave()
  const stored = (await loadLedger(storage, first.peer.run.id)).ledger.trusted.byPeer[killed.network.id]!
  const { name, state, steps } = described(late).peers.find(({ id }) => id === killed.network.id)!
  assert.deepEqual([name, state, steps], ['lab', 'unknown', stored.steps])
  assert.ok(stepsOf(killed) - steps <= 64, `${steps}`)
})

test("another peer's status has the speed, the time left, and a full disk for as long as it is full", async () => {
  const { first, join, pass, swarm } = await created('total=10000')
  const storage = new MemoryStorage()
  const [lab] = [await join({ storage }), await join(GUEST)]
  const full = new GrapevineError('storage', 'local', 'The disk is full.', { reason: 'ENOSPC: no space left on device' })
  Object.assign(storage, { write: () => Promise.reject(full) })
  await pass(20)
  await swarm.during(lab.keeper.checkpoint())
  await pass(3)
  const text = () => statusText(peerStatus(first.peer, first.ports, 0)).join('\n')
  assert.match(text(), /^warning: peer lab: since its step 6\d\d, its disk is full/m)
  assert.match(text(), /^time +2\d\.\d s of training, about 2 min \d+ s left$/m)
  assert.match(text(), /^lab +running +\d+ +\S+ +3\d\nada \(guest\) +running/m)
  Reflect.deleteProperty(storage, 'write')
  await swarm.during(lab.keeper.checkpoint())
  await pass(3)
  assert.doesNotMatch(text(), /disk/)
})

test("a guest's news moves no terms, no total and no other entry, and malformed news is counted", async () => {
  const { first, join, pass, watch, ends } = await created('total=100000')
  const [follower, guest] = [watch(await join()), await join(GUEST)]
  await pass(10)
  const { terms, guests } = guest.peer.ledger.held().ledger
  const say = async (more: Partial<Entry>) => {
    const [entry, ledger] = [{ ...guests.byPeer[guest.network.id]!, ...more }, ledgerOf('trusted', { [first.network.id]: { steps: 1e9 } })]
    const forged = { ...terms!, incarnation: 2 ** 40, budget: null, ended: 'solved' }
    await guest.network.publish(ledgerTopic(first.peer.run.id), encodeNews({ entry, ledger, terms: forged, endsWithRun: true }))
    await pass(1)
  }
  for (const more of [{ steps: 1e9 }, { runSeconds: 1e6 }, { steps: 1e15 }]) await say(more)
  for (const one of [first, follower]) {
    const { trustedSteps, seconds, budget, ended, peers } = described(one)
    assert.deepEqual([trustedSteps < 1_000, seconds < 20, budget?.total, ended], [true, true, 100_000, null])
    assert.deepEqual(
      peers.filter(({ steps }) => steps === 1e9).map((peer) => peer.trusted),
      [false],
    )
    assert.equal(one.peer.counters().refused_bad_ledger, 1)
  }
  assert.equal(ends.size, 0)
})

test('a damaged stored ledger costs no checkpoint, and the steps that a release stored are read', async () => {
  const { first, pass, storage, resume } = await created()
  await pass(10)
  await first.leave()
  const { id } = first.peer.run
  await storage.write(ledgerName(id), new TextEncoder().encode('{"ledger":'))
  await storage.write(`steps/${id}.json`, new TextEncoder().encode('{"gone":500}'))
  const again = await resume()
  assert.deepEqual([stepsOf(again), described(again).steps], [stepsOf(first), stepsOf(first) + 500])
})

test("peers whose clocks are an hour apart agree on the run's time", async () => {
  const { first, join, pass, swarm } = await created()
  await pass(10)
  const { unixSeconds } = swarm.clock
  swarm.clock.unixSeconds = () => unixSeconds.call(swarm.clock) + 3_600
  const joiner = await join()
  await pass(20)
  for (const { seconds } of [first, joiner].map(described)) assert.ok(Math.abs(seconds - 30) < 2, `${seconds}`)
})

test('a joiner that trusts all, but is not trusted, describes itself as the guest that it is', async () => {
  const { first, join, pass } = await created('total=10000')
  const guest = await join({ ...GUEST, flags: { trust: true } })
  await pass(20)
  const [own, theirs] = [first, guest].map(described)
  assert.deepEqual(
    theirs!.peers.map((peer) => peer.trusted),
    [true, false],
  )
  assert.ok(Math.abs(theirs!.secondsLeft! / own!.secondsLeft! - 1) < 0.05, `${theirs!.secondsLeft} and ${own!.secondsLeft}`)
})

test('a peer that leaves sends its last entry', async () => {
  const { first, join, pass } = await created()
  const joiner = await join()
  await pass(17)
  await joiner.leave()
  await pass(1)
  const { steps, report } = first.peer.ledger.held().ledger.trusted.byPeer[joiner.network.id]!
  assert.deepEqual([steps, report?.isTraining], [stepsOf(joiner), false])
})
