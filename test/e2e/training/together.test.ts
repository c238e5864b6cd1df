/** Peers that share their replay, each at its own pace, on virtual time. */
import assert from 'node:assert/strict'
import { suite, test } from 'node:test'
import { FaultyWires } from '../../../src/sim/network/faulty-wires.ts'
import { resolveSimulation } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import type { Between } from '../../../src/sim/swarm.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { type VirtualPeer, VirtualSwarm } from '../../support/virtual-swarm.ts'

/** A part has 16 steps, which earn an update. */
const FLAGS = { env: 'CartPole-v1', algo: 'apex', 'share-experience': 'all' }
const SET = { environments: 4, rolloutLength: 4, batchSize: 16, layers: 8, learningStarts: 64, updatesPerStep: 1 / 16 }

/** A part each so many milliseconds; what others made arrives between two. */
const paced = (partMs: number) => ({ stepsPerSecond: 16_000 / partMs, updateMs: 1, sliceUpdates: 1 })

const share = ({ peer }: VirtualPeer) => peer.run.learner.progress().statistics['replay/foreign_share'] ?? 0
const updates = ({ peer }: VirtualPeer) => peer.run.learner.progress().updates

/** Own steps among 64 that the peer learns from in the next `ms`. */
async function ownOf64(swarm: VirtualSwarm, { peer }: VirtualPeer, ms: number): Promise<number> {
  const before = peer.run.learner.progress()
  await swarm.clock.run(ms)
  const after = peer.run.learner.progress()
  return (4 * (after.steps - before.steps)) / (after.updates - before.updates)
}

suite('collecting together', { timeout: 60_000 }, () => {
  test('three peers bring a third of the steps; one that leaves costs nothing, and one that comes brings its part', async () => {
    const swarm = new VirtualSwarm()
    const a = await swarm.add({ flags: FLAGS, set: SET, ...paced(50) })
    const b = await swarm.add({ join: a.network.addresses(), ...paced(50) })
    const c = await swarm.add({ join: a.network.addresses(), ...paced(50) })
    const all = [a, b, c]
    await swarm.until(() => all.every((peer) => share(peer) > 0.55 && share(peer) < 0.8), 60_000, 'two thirds are others')
    for (const peer of all) {
      assert.equal(peer.peer.counters().experienceRefused, 0)
      assert.ok(!peer.events.some(({ event }) => event === 'refused' || event === 'warning'))
    }
    const own = await ownOf64(swarm, a, 20_000)
    assert.ok(own > 18 && own < 28, `${own} own steps of 64`)
    await c.crash()
    const before = updates(a)
    await swarm.until(() => updates(a) > before + 16, 5_000, 'the others go on at once')
    assert.ok(Math.abs((await ownOf64(swarm, a, 10_000)) - 32) < 3)
    const d = await swarm.add({ join: a.network.addresses(), ...paced(50) })
    await swarm.clock.run(5_000)
    for (const peer of [a, d]) assert.ok(Math.abs((await ownOf64(swarm, peer, 10_000)) - 64 / 3) < 3)
    for (const peer of [a, b, d]) await peer.leave()
  })

  test('a slow peer brings less and learns as much', async () => {
    const swarm = new VirtualSwarm()
    const a = await swarm.add({ flags: FLAGS, set: SET, ...paced(40) })
    const slow = await swarm.add({ join: a.network.addresses(), ...paced(160) })
    await swarm.until(() => share(slow) > 0.7, 60_000, 'most is the fast one')
    const [fastBefore, slowBefore] = [updates(a), updates(slow)]
    await swarm.clock.run(30_000)
    const ratio = (updates(slow) - slowBefore) / (updates(a) - fastBefore)
    assert.ok(ratio > 0.8 && ratio < 1.1, `${ratio} updates for each of the other`)
    await slow.leave()
    await a.leave()
  })
})

function faultySwarm() {
  let wires!: FaultyWires
  const swarm = new VirtualSwarm((clock) => {
    wires = new FaultyWires({ clock, random: seededRandom('wires'), nodes: 2, latencyMs: [5, 5], bytesPerMs: null, loss: 0 })
    return wires
  })
  return { swarm, wires }
}

test('where a twentieth of all messages is lost, nine tenths of what the other collects still count', { timeout: 60_000 }, async () => {
  const { swarm, wires } = faultySwarm()
  const a = await swarm.add({ flags: FLAGS, set: SET, ...paced(100) })
  const b = await swarm.add({ join: a.network.addresses(), ...paced(100) })
  await swarm.clock.run(5_000)
  wires.peers[0]!.loss = 0.05
  const own = await ownOf64(swarm, a, 60_000)
  // Of 64 steps, 1 / 1.9 are its own.
  assert.ok(wires.counts.stalled > 20 && own < 33.7, `${own} own steps of 64`)
  for (const peer of [a, b]) await peer.leave()
})

test('where parts are made faster than a request travels, an answer brings several and none is dropped', { timeout: 60_000 }, async () => {
  const { swarm, wires } = faultySwarm()
  const a = await swarm.add({ flags: FLAGS, set: SET, ...paced(20) })
  const b = await swarm.add({ join: a.network.addresses(), ...paced(20) })
  await swarm.clock.run(2_000)
  wires.peers[0]!.latencyMs = [50, 50]
  const own = await ownOf64(swarm, a, 6_000)
  assert.ok(Math.abs(own - 32) < 3, `${own} own steps of 64`)
  for (const peer of [a, b]) await peer.leave()
})

test('in an adaptive run, peers average while their line is too slow for parts, and collect together again after', {
  timeout: 60_000,
}, async () => {
  const { swarm, wires } = faultySwarm()
  const flags = { ...FLAGS, 'share-experience': 'adaptive', period: 8 }
  const a = await swarm.add({ flags, set: SET, ...paced(100) })
  const b = await swarm.add({ join: a.network.addresses(), ...paced(100) })
  const both = [a, b]
  const periods = () => both.map(({ peer }) => peer.counters().period)
  await swarm.clock.run(40_000)
  assert.deepEqual([periods(), a.of('warning')], [[80, 80], []])

  wires.peers[0]!.latencyMs = [3_000, 3_000]
  await swarm.until(() => both.every(({ peer }) => peer.cooperation().way === 'averaging'), 60_000, 'both give it up')
  assert.match(a.of('warning')[0]!.message, /only its own transitions and averages, because too few of the other peers' transitions arrive/)
  await swarm.clock.run(45_000)
  const [taken, mixes] = [a.peer.counters().experienceIn, a.of('mix').length]
  assert.ok(Math.abs((await ownOf64(swarm, a, 20_000)) - 64) < 3)
  assert.deepEqual([periods(), a.peer.counters().experienceIn], [[8, 8], taken])
  assert.ok(a.of('mix').length >= mixes + 5)

  wires.peers[0]!.latencyMs = null
  await swarm.until(() => both.every(({ peer }) => peer.cooperation().way === 'rollouts'), 120_000, 'both take it up again')
  await swarm.clock.run(40_000)
  assert.ok(Math.abs((await ownOf64(swarm, a, 20_000)) - 32) < 3)
  assert.deepEqual([periods(), a.of('warning').length], [[80, 80], 1])
  for (const peer of both) await peer.leave()
})

test('a peer that does not know the others joins such a run, takes and gives no parts, and averages', { timeout: 60_000 }, async () => {
  const swarm = new VirtualSwarm()
  const a = await swarm.add({ flags: { ...FLAGS, 'share-experience': 'adaptive', period: 8 }, set: SET, ...paced(50) })
  const b = await swarm.add({ join: a.network.addresses(), ...paced(50) })
  const stranger = await swarm.add({ join: a.network.addresses(), credential: { secret: null, name: 'guest' }, ...paced(50) })
  await swarm.until(() => share(a) > 0.35 && share(a) < 0.6, 60_000, 'half are the other one')
  await swarm.until(() => [a, stranger].every((peer) => peer.of('mix').length > 0), 120_000, 'both average')
  assert.match(stranger.of('warning')[0]!.message, /only its own transitions and averages, .* add --trust\.$/)
  assert.deepEqual([share(stranger), stranger.peer.counters().experienceOut, a.of('refused')], [0, undefined, []])
  for (const peer of [a, b, stranger]) await peer.leave()
})

test('made-up parts are learned from; impossible ones are refused until their sender is muted', { timeout: 60_000 }, async () => {
  for (const reward of [-1, 1e9]) {
    const swarm = new VirtualSwarm()
    const a = await swarm.add({ flags: FLAGS, set: SET, ...paced(50) })
    const liar = await swarm.add({ join: a.network.addresses(), ...paced(50) })
    const { learner } = liar.peer.run
    const offer = learner.offerExperience.bind(learner)
    learner.offerExperience = async (most) => {
      const part = await offer(most)
      return part === null ? null : { ...part, rewards: part.rewards.map(() => reward) }
    }
    await swarm.clock.run(10_000)
    const isMuted = a.of('warning').some(({ code }) => code === 'muted')
    if (reward === -1) assert.ok(!isMuted && share(a) > 0.4)
    else assert.deepEqual([isMuted, a.peer.counters().experienceIn, updates(a) > 0], [true, 0, true])
    for (const peer of [a, liar]) await peer.leave()
  }
})

test('a slow simulated peer makes fewer steps, also where steps set the pace', async () => {
  let steps: readonly number[] = []
  const settings = resolveSimulation({ nodes: 2, rounds: 10, mode: 'free', slow: '1:5', set: ['maxStepsPerSecond=200'] })
  const look: Between['look'] = (nodes) => {
    steps = nodes.map(({ core }) => core!.steps)
  }
  await runSimulation(settings, { between: { updates: () => 10, look } })
  assert.equal(Math.round(steps[0]! / steps[1]!), 5)
})

for (const [algo, env] of [
  ['apex', 'CartPole-v1'],
  ['sac', 'Pendulum-v1'],
] as const)
  test(`with ${algo} every peer learns from every step`, { timeout: 60_000 }, async () => {
    const set = { environments: 8, learningStarts: 64, updatesPerStep: 0.125, batchSize: 16 }
    const swarm = new VirtualSwarm()
    const a = await swarm.add({ flags: { ...FLAGS, algo, env }, set, updateMs: 20, sliceUpdates: 1 })
    const b = await swarm.add({ join: a.network.addresses(), updateMs: 20, sliceUpdates: 1 })
    const others = ({ peer }: VirtualPeer) => peer.run.learner.progress().statistics['replay/foreign_size'] ?? 0
    await swarm.until(() => others(a) > 100 && others(b) > 100 && updates(a) > 20 && updates(b) > 20, 60_000, 'both learn from the other')
    const before = [a, b].map(({ peer }) => peer.run.learner.progress())
    await swarm.clock.run(20_000)
    const after = [a, b].map(({ peer }) => peer.run.learner.progress())
    const steps = after.reduce((sum, progress, i) => sum + progress.steps - before[i]!.steps, 0)
    for (const i of [0, 1]) {
      const paid = (after[i]!.updates - before[i]!.updates) / (0.125 * steps)
      assert.ok(paid > 0.9 && paid < 1.1, `${paid} updates for each that the steps of both pay for`)
    }
    assert.equal(a.peer.counters().experienceRefused, 0)
    await b.leave()
    await a.leave()
  })

test('a simulation of it lets time pass', () => {
  assert.equal(resolveSimulation(FLAGS).mode, 'free')
  assert.throws(() => resolveSimulation({ ...FLAGS, mode: 'lockstep' }), {
    code: 'usage',
    message: '--share-experience all needs time, in which transitions travel, and in lock step none passes; add --mode free.',
  })
})
