/** Boosted gossip: its formulas by hand, and whole peers on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Agreement, boostOf } from '../../src/average/boost.ts'
import { againstGroup } from '../../src/cooperation/choose.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { sizesAlone, sizesInGossip } from '../../src/learn/sizes/sizes.ts'
import { bounded, differenceOf, medianOf } from '../../src/peer/averaging/statistics.ts'
import { InlineLearner } from '../../src/platform/inline/learner.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { machineOf, settingsOfFlags } from '../support/machine.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

const RUN = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', set: ['layers=8', 'horizonSteps=100000', 'horizonCounts=total'] }
const PACE = { updateMs: 4_000, sliceUpdates: 1 }
const CRITIC = {
  slices: ['hidden', 'value/kernel', 'value/bias'].map((name, offset) => ({ name, offset, length: 1, shape: [1] })),
  criticNormaliser: 0,
}

const moments = (count: number, mean: number, variance: number) => ({
  count,
  mean: Float64Array.of(mean),
  m2: Float64Array.of(count * variance),
})

test('the boost is 1 alone and among peers that agree, and the root of 2 N - 1 among independent ones', () => {
  assert.deepEqual([boostOf(1, 0), boostOf(8, 1), boostOf(5, 0), boostOf(5, -1), boostOf(5, 0.25)], [1, 1, 3, 3, 2])
  const agreement = new Agreement(CRITIC.slices)
  agreement.observe(Float32Array.of(1, 2, 0), Float32Array.of(3, -1, 5))
  assert.deepEqual([...agreement.cosines], [1, -1, 0])
})

test('critics are compared in units of return, and their difference is in the larger units', () => {
  const replica = (parameters: number[], mean: number, deviation: number) => ({
    parameters: Float32Array.from(parameters),
    normalisers: [moments(1, 0, 0), moments(4, mean, deviation * deviation)],
  })
  // Both critics give 8 h + 12.
  const mine = replica([1, 4, 1], 10, 2)
  assert.deepEqual([...differenceOf(CRITIC, replica([3, 2, 0], 12, 4), mine)], [2, 0, 0])
  assert.deepEqual([...differenceOf(CRITIC, replica([1, 1, 0], 12, 1_024), mine)], [0, 1_016 / 1_024, 0])
})

test("a guest's statistics have a bounded effect", () => {
  assert.deepEqual(bounded(moments(1e9, 1e30, 1e30), moments(10, 1, 4)), moments(10, 7, 36))
  assert.deepEqual(bounded(moments(5, 2, 3), moments(10, 1, 4)), moments(5, 2, 3))
  const [own, liar] = [moments(1, 1, 4), moments(1, 1e30, 0)]
  assert.deepEqual(medianOf(own, [liar]), own)
  assert.deepEqual(medianOf(own, [liar, moments(1, 2, 3)]), moments(1, 2, 3))
})

test('a rollout is divided down to its floor, as far as workers, shards and the link allow', () => {
  const rule = { perRoot: 1.6, minibatches: 2, most: { fragment: 65_536, minibatch: 65_536 }, keepsMinibatch: false }
  const run = { environments: 8, agents: 1, fragment: 256, minibatch: 1_024, traceSteps: Infinity, isRecurrent: false, rule }
  const rollout = (peers: number, { leastSteps = 0, leastEach = 1, shards = 1 } = {}) =>
    sizesInGossip(run, { environments: 8, shards }, 1e6, { peers, leastSteps }, leastEach).rollout
  assert.deepEqual(
    [1, 2, 8, 16, 1_000].map((peers) => rollout(peers)),
    [2_048, 1_024, 256, 128, 80],
  )
  assert.deepEqual(
    [{ leastSteps: 512 }, { leastSteps: 1e6 }, { leastEach: 8 }, { shards: 2 }].map((most) => rollout(64, most)),
    [512, 2_048, 640, 160],
  )
  assert.equal(sizesInGossip({ ...run, rule: null }, { environments: 8, shards: 1 }, 1e6, { peers: 64, leastSteps: 0 }, 1).rollout, 256)
  // With `shrink`, a rollout that is at its floor keeps its minibatches.
  assert.equal(sizesAlone(run, { environments: 8, shards: 1 }, 0, 8).minibatch, 64)
})

test('environments that wait side by side all stay in use, because fewer would be slower', async () => {
  const steps = async (more: object) => {
    const machine = machineOf({ environments: 8, ...more })
    const core = await createLearner({ ...settingsOfFlags(RUN), machine })
    core.setDivision({ peers: 4, leastSteps: 0 })
    core.update()
    return core.steps
  }
  assert.deepEqual([await steps({}), await steps({ step: { waitsTogether: true } })], [2 * 64, 8 * 40])
})

test('peers form a group only if it reaches the same return sooner than gossip', () => {
  const facts = { steps: 2_048, updates: 8, exchanges: 9, values: 10_000, ownMs: 4_000, othersMs: [4_000], overlap: 0 }
  const against = (latencyMs: number, gossips: boolean) => againstGroup({ ...facts, gossips, link: { latencyMs, msPerByte: 0 } })
  assert.deepEqual([against(1, true), against(100, true), against(100, false)], [null, 'slow_exchange', null])
})

test("general defaults get the rule; presets and the user's own averaging settings do not", async () => {
  const boost = async (flags: object, set = {}) => {
    const { peer, leave } = await new VirtualSwarm().add({ ...PACE, flags: { ...RUN, ...flags }, set })
    await leave()
    return peer.run.manifest.averaging.boost
  }
  for (const flags of [{}, { cooperation: 'gossip' }, { strategy: 'pairwise' }, { expect: 32 }, { period: 8 }])
    assert.equal(await boost(flags), true)
  for (const flags of [{ preset: 'default' }, { period: 16 }, { codec: 'int8' }, { outer: 'nesterov' }, { partner: 'ring' }])
    assert.equal(await boost(flags), undefined)
  for (const set of [{ rateRule: 'none' }, { shrink: 2 }]) assert.equal(await boost({}, set), undefined)
})

test('a simulated learner takes an averaging step after the iteration that is under way, and its snapshots show the step at once', async () => {
  const [core, twin] = [await createLearner(settingsOfFlags(RUN)), await createLearner(settingsOfFlags(RUN))]
  const clock = new VirtualClock()
  const learner = new InlineLearner(core, clock, { ...PACE, isSimulated: true })
  const before = (await learner.snapshot()).parameters.slice()
  const delta = before.map(() => 0.25)
  await learner.run()
  await learner.mix(delta)
  assert.deepEqual(
    (await learner.snapshot()).parameters,
    before.map((value) => value + 0.25),
  )
  await clock.run(PACE.updateMs + 1)
  twin.update()
  twin.mix(delta)
  assert.deepEqual(core.saveState({ replay: false }), twin.saveState({ replay: false }))
})

/** The steps that each peer makes in a round, over the next `ms`. */
async function stepsPerRound(swarm: VirtualSwarm, peers: VirtualPeer[], ms: number) {
  const counts = () => peers.map(({ peer }) => [peer.run.learner.progress().steps, peer.counters().rounds!] as const)
  const before = counts()
  await swarm.clock.run(ms)
  return counts().map(([steps, rounds], i) => (steps - before[i]![0]) / (rounds - before[i]![1]))
}

for (const strategy of ['broadcast', 'pairwise'])
  test(`${strategy}: four peers make a quarter of the rollout in each round, and one that is left alone makes all of it`, async () => {
    const swarm = new VirtualSwarm()
    const peers = [await swarm.add({ ...PACE, flags: { ...RUN, cooperation: 'gossip', strategy } })]
    const { network, peer } = peers[0]!
    while (peers.length < 4) peers.push(await swarm.add({ ...PACE, join: network.addresses() }))
    await swarm.clock.run(20_000)
    assert.deepEqual(await stepsPerRound(swarm, peers, 5_000), [128, 128, 128, 128])
    for (const other of peers.slice(1)) await other.crash()
    await swarm.clock.run(30_000)
    const { steps, updates } = peer.run.learner.progress()
    assert.equal((await swarm.during(peer.run.learner.reach(updates + 1))).steps - steps, 512)
    await peers[0]!.leave()
  })

test('a peer whose updates change nothing still follows the others', async () => {
  const swarm = new VirtualSwarm()
  const set = [...RUN.set, 'learningRate=1e-9', 'finalLearningRate=1e-9', 'wrappers=normaliseObservations']
  const first = await swarm.add({ ...PACE, flags: { ...RUN, set, cooperation: 'gossip' } })
  const second = await swarm.add({ ...PACE, join: first.network.addresses() })
  const parameters = async () => (await swarm.during(first.peer.run.learner.snapshot())).parameters.slice()
  for (let push = 0; push < 3; push++) {
    await swarm.clock.run(20_000)
    const before = await parameters()
    await swarm.during(second.peer.run.learner.mix(before.map(() => 0.01)))
    await swarm.clock.run(20_000)
    const moved = (await parameters())[0]! - before[0]!
    assert.ok(moved > 0.003, `push ${push} moved it by ${moved}`)
  }
  for (const each of [first, second]) await each.leave()
})

test('a guest that is three times slower takes a smaller part of the rollout, and averages with a group', async () => {
  const swarm = new VirtualSwarm()
  const invited = { ...PACE, credential: { secret: new Uint8Array(16).fill(7), name: null } }
  const first = await swarm.add({ ...invited, flags: { ...RUN, outer: 'rounds' } })
  const join = first.network.addresses()
  const second = await swarm.add({ ...invited, join })
  const guest = await swarm.add({ ...PACE, updateMs: 12_000, join, credential: { secret: null, name: null } })
  await swarm.clock.run(50_000)
  const copies = first.peer.counters().groupCopies! + second.peer.counters().groupCopies!
  const [steps] = await stepsPerRound(swarm, [guest], 20_000)
  assert.ok(Math.abs(steps! - 512 / 7) < 20, `${steps}`)
  assert.equal(first.peer.cooperation().way, 'gradients')
  assert.equal(first.peer.counters().groupCopies! + second.peer.counters().groupCopies!, copies)
  assert.ok(first.of('mix').filter((mix) => mix.with === guest.network.id).length > 10)
  for (const peer of [first, second, guest]) await peer.leave()
})

async function simulated(flags: object) {
  const set = ['layers=16', 'horizonSteps=25000', 'horizonCounts=total']
  const settings = resolveSimulation({ ...RUN, set, cooperation: 'gossip', mode: 'free', 'update-time': '1s', ...flags })
  const muted: number[] = []
  const means: number[] = []
  const { summary } = await runSimulation(settings, {
    onEvent: (event) => void (event.event === 'warning' && event.code === 'muted' && muted.push(event.node)),
    between: { updates: () => 8, look: ([first]) => void means.push(first!.learner!.progress().returnMean!) },
  })
  return { summary, muted, means }
}

test('eight peers learn more than one, and when seven vanish at once, the return of the last does not collapse', async () => {
  const alone = await simulated({ nodes: 1, rounds: 3 })
  const { means, muted } = await simulated({ nodes: 8, rounds: 3, scenario: [{ at: '8s', do: 'crash', peers: '1-7' }] })
  assert.ok(means[0]! > 2 * alone.means[0]! && means[1]! > means[0]! && means[2]! > means[1]!, `${means} against ${alone.means}`)
  assert.deepEqual(muted, [])
})

test('every honest peer mutes an attacker that flips signs, and no other peer', async () => {
  const { muted } = await simulated({ nodes: 5, rounds: 1, hostile: '1:sign-flip' })
  assert.deepEqual(muted.filter((node) => node < 4).sort(), [0, 1, 2, 3])
})
