import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ARRIVING_MS } from '../../../src/peer/gossip/limits.ts'
import { Rounds } from '../../../src/peer/gossip/rounds.ts'
import { MAX_EPOCH } from '../../../src/peer/membership/limits.ts'
import { VirtualClock } from '../../../src/sim/clock.ts'
import { encodeHeartbeat } from '../../../src/wire/heartbeat.ts'
import { heartbeatTopic } from '../../../src/wire/protocol.ts'
import { examplePeerId } from '../../support/peer-ids.ts'
import { type VirtualPeer, VirtualSwarm } from '../../support/virtual-swarm.ts'

/** Rounds of a peer that hears what `ahead` says. */
function rounds(clock: VirtualClock, ahead: () => readonly number[]): Rounds {
  return new Rounds({
    rule: () => ({ round: async () => undefined, skip: () => undefined, pace: () => ({ updates: 1, leastMs: 0 }) }),
    clock,
    learner: null as never,
    inCompany: () => true,
    ahead,
    onFailure: (error) => assert.fail(String(error)),
  })
}

test('who arrives takes the epoch of the others in one step; one that lied alone is outvoted, and later nobody throws it far', async () => {
  const clock = new VirtualClock()
  let others: readonly number[] = [1_000_000]
  const arriving = rounds(clock, () => others)
  await arriving.once({})
  assert.equal(arriving.epoch, 1_000_001)
  others = [1_000_000, 500, 501]
  await arriving.once({})
  assert.equal(arriving.epoch, 503)
  await clock.run(ARRIVING_MS + 1)
  others = [1_000_000, 2_000_000, 501]
  await arriving.once({})
  assert.equal(arriving.epoch, 505)
})

test('rounds get longer with the number of peers, in updates and in time', async () => {
  const clock = new VirtualClock()
  const done: string[] = []
  let updates = 0
  const reach = async (to: number) => {
    updates = to
    return { holding: false }
  }
  const stopping = new AbortController()
  const going = new Rounds({
    rule: () => ({
      round: async () => void done.push(`${updates} updates, ${clock.now()} ms`),
      skip: () => undefined,
      pace: () => ({ updates: 10, leastMs: 200, stretch: done.length < 2 ? 1 : 2.5 }),
    }),
    clock,
    learner: { progress: () => ({ updates }), reach } as never,
    inCompany: () => true,
    ahead: () => [],
    onFailure: (error) => assert.fail(String(error)),
  }).run(stopping.signal)
  await clock.run(1_000)
  stopping.abort()
  await assert.rejects(clock.during(going, 1_000))
  assert.deepEqual(done, ['10 updates, 200 ms', '20 updates, 400 ms', '45 updates, 900 ms'])
})

test('a strategy that takes in what comes within a round may do so three times, evenly spread', async () => {
  const clock = new VirtualClock()
  const done: string[] = []
  const tell = (what: string) => async () => void done.push(`${what} at ${clock.now()}`)
  const stopping = new AbortController()
  const going = new Rounds({
    rule: () => ({ round: tell('round'), takeIn: tell('taken in'), skip: () => undefined, pace: () => ({ updates: 1, leastMs: 200 }) }),
    clock,
    learner: { progress: () => ({ updates: 0 }), reach: async () => ({ holding: false }) } as never,
    inCompany: () => true,
    ahead: () => [],
    onFailure: (error) => assert.fail(String(error)),
  }).run(stopping.signal)
  await clock.run(250)
  stopping.abort()
  await going.catch(() => undefined)
  assert.deepEqual(done, ['taken in at 50', 'taken in at 100', 'taken in at 150', 'round at 200', 'taken in at 250'])
})

test('with patience rounds come though no update is made', async () => {
  const clock = new VirtualClock()
  const atMs: number[] = []
  const stopping = new AbortController()
  const never = (_: number, signal?: AbortSignal) =>
    new Promise<never>((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason), { once: true }))
  const going = new Rounds({
    rule: () => ({
      round: async () => void atMs.push(clock.now()),
      skip: () => undefined,
      pace: () => ({ updates: 1, leastMs: 200, patienceMs: 2_000 }),
    }),
    clock,
    learner: { progress: () => ({ updates: 0, holding: false }), reach: never } as never,
    inCompany: () => true,
    ahead: () => [],
    onFailure: (error) => assert.fail(String(error)),
  }).run(stopping.signal)
  await clock.run(5_000)
  stopping.abort()
  await going.catch(() => undefined)
  assert.deepEqual(atMs, [2_000, 4_000])
})

const epochOf = ({ network }: VirtualPeer, seenBy: VirtualPeer) => seenBy.peer.remotes.get(network.id)?.heartbeat?.epoch ?? 0

for (const partner of ['matching', 'exponential', 'ring']) {
  test(`${partner}: a joiner of an old swarm is in step with it within seconds`, async () => {
    const swarm = new VirtualSwarm()
    const flags = { strategy: 'pairwise', partner, period: 5 }
    // A round every 200 ms, and little to compute.
    const slow = { updateMs: 40 }
    const founder = await swarm.add({ ...slow, flags, waitForPeers: 1 })
    const second = await swarm.add({ ...slow, join: founder.network.addresses() })
    const third = await swarm.add({ ...slow, join: founder.network.addresses() })
    const rounds = ({ peer }: VirtualPeer) => peer.counters().rounds!
    await swarm.until(() => rounds(founder) >= 100, 600_000, 'the swarm grows old')
    const joiner = await swarm.add({ ...slow, join: founder.network.addresses() })
    await swarm.until(() => rounds(joiner) >= 20, 30_000, 'it averages')
    await swarm.clock.run(4_000)
    const apart = epochOf(joiner, founder) - epochOf(founder, second)
    assert.ok(epochOf(founder, second) > 100)
    // Heartbeats are up to two seconds apart, which are ten rounds.
    assert.ok(Math.abs(apart) <= 15, `${apart} rounds apart`)
    for (const peer of [joiner, third, second, founder]) await peer.leave()
  })
}

test('a claim of more rounds than there can be breaks no counter', async () => {
  const swarm = new VirtualSwarm()
  const founder = await swarm.add({ updateMs: 40, flags: { strategy: 'pairwise', partner: 'matching', period: 5 } })
  const liar = swarm.hub.join(examplePeerId(90))
  const { run } = founder.peer
  await swarm.during(liar.start(new AbortController().signal))
  await swarm.during(liar.dial(founder.network.addresses()[0]!, new AbortController().signal))
  const claim = {
    incarnation: 1,
    sequence: 1,
    epoch: Number.MAX_SAFE_INTEGER,
    version: 1,
    steps: 1,
    returnMean: null,
    digest: new Uint8Array(32),
    sketch: new Float32Array(256),
    holding: false,
    leaving: false,
    observing: false,
    addresses: [],
    learnedSteps: 1,
    roundSteps: 1,
    lostSteps: 0,
    clockMs: 1,
  }
  await swarm.until(() => liar.subscribers(heartbeatTopic(run.id)).length > 0, 10_000, 'the founder listens')
  await swarm.during(liar.publish(heartbeatTopic(run.id), encodeHeartbeat(claim)))
  const second = await swarm.add({ updateMs: 40, join: founder.network.addresses() })
  await swarm.until(() => second.of('mix').length > 3, 60_000, 'they average all the same')
  assert.ok(epochOf(founder, second) <= MAX_EPOCH + 1_000)
  assert.equal(founder.peer.counters().roundsFailed, 0)
  await second.leave()
  await founder.leave()
})
