/** The gossip of changes among whole peers on virtual time. peer/changes.test.ts has its parts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cooperationText } from '../../src/cooperation/texts.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { InlineLearner } from '../../src/platform/inline/learner.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { decodeManifest, encodeManifest } from '../../src/wire/manifest.ts'
import { machineOf, settingsOfFlags } from '../support/machine.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

const RUN = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', set: ['layers=8', 'horizonSteps=100000', 'horizonCounts=total'] }
const PACE = { updateMs: 4_000, sliceUpdates: 1 }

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

test("every PPO run gets the rule, and one with the user's own averaging settings says what it gives up", async () => {
  const rule = async (flags: object, set = {}) => {
    const { peer, leave } = await new VirtualSwarm().add({ ...PACE, flags: { ...RUN, ...flags }, set })
    await leave()
    const { rule } = decodeManifest(encodeManifest(peer.run.manifest)).averaging
    return (
      rule === 'changes' ||
      /with the given (\w+), peers send whole/.exec(cooperationText(peer.run.cooperation, { algorithm: 'ppo', steps: 0 }))?.[1]
    )
  }
  for (const flags of [{}, { cooperation: 'gossip' }, { strategy: 'broadcast' }, { expect: 32 }, { period: 8 }])
    assert.equal(await rule(flags), true)
  assert.equal(await rule({}, { layers: '256,256' }), true)
  for (const flags of [{ preset: 'default' }, { preset: 'classic' }, { env: 'ConnectFour-v0', preset: 'default' }])
    assert.equal(await rule(flags), true)
  assert.equal(await rule({ preset: 'default' }, { rolloutLength: 50 }), true)
  for (const flags of [{ strategy: 'pairwise' }, { period: 16 }, { codec: 'int8' }, { outer: 'nesterov' }, { partner: 'ring' }])
    assert.equal(await rule(flags), Object.keys(flags)[0])
  for (const set of [{ rateRule: 'none' }, { shrink: 2 }]) assert.equal(await rule({}, set), Object.keys(set)[0])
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

for (const flags of [{ cooperation: 'gossip' }, { outer: 'none', expect: 32 }])
  test(`${JSON.stringify(flags)}: four peers make a quarter of the rollout in each round, and one that is left alone makes all of it`, async () => {
    const swarm = new VirtualSwarm()
    const peers = [await swarm.add({ ...PACE, flags: { ...RUN, ...flags } })]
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
  /** After each round, the number of the last peer's messages that each peer has taken. */
  const ofLast: number[][] = []
  let nodes: readonly SimulatedNode[] = []
  let last = { rollouts: 0, leftOut: [] as number[][], mixes: 0, published: 0 }
  const { summary } = await runSimulation(settings, {
    onEvent: (event) => void (event.event === 'warning' && event.code === 'muted' && muted.push(event.node)),
    onSwarm: (all) => {
      nodes = all
    },
    onRound: () => {
      const remotes = nodes.map(({ peer }) => nodes.map(({ id }) => peer?.remotes.get(id)))
      const leftOut = remotes.map((all) => all.map((one) => (one?.refusals.get('left_out') ?? 0) / (one?.change?.sequence ?? 1)))
      ofLast.push(remotes.map((all) => all.at(-1)?.mixes ?? 0))
      const rollouts = nodes.reduce((sum, { core }) => sum + core!.rolloutFraction!, 0)
      last = { rollouts, leftOut, mixes: remotes[0]![1]?.mixes ?? 0, published: nodes[1]?.peer?.counters().published ?? 0 }
    },
    between: { updates: () => 8, look: ([first]) => void means.push(first!.learner!.progress().returnMean!) },
  })
  return { summary, muted, means, ofLast, ...last }
}

test('eight peers learn more than one, and when seven vanish at once, the return of the last does not collapse', async () => {
  const gains = []
  for (const seed of [1, 2, 3]) {
    const alone = await simulated({ nodes: 1, rounds: 3, seed })
    const { means, muted } = await simulated({ nodes: 8, rounds: 3, seed, scenario: [{ at: '8s', do: 'crash', peers: '1-7' }] })
    assert.ok(means[1]! > means[0]! && means[2]! > means[1]!, String(means))
    assert.deepEqual(muted, [])
    gains.push(means[0]! / alone.means[0]!)
  }
  assert.ok(gains.reduce((sum, gain) => sum + gain) / gains.length > 2, String(gains))
})

for (const kind of ['sign-flip', 'sybil', 'stale-replay'])
  test(`every honest peer leaves out most changes of an attacker (${kind}), and none of the other peers`, async () => {
    const { leftOut, ofLast, published, muted } = await simulated({ nodes: 5, rounds: 2, hostile: `1:${kind}` })
    const honest = leftOut.slice(0, 4)
    // One peer may need a third of this short run to gather its evidence. So each must leave out 70 % only in the second half.
    const late = ofLast.at(-1)!.map((taken, i) => taken - ofLast.at(-2)![i]!)
    assert.ok(Math.max(...late) < 0.3 * (published / 2), `${late} of ${published} / 2`)
    for (const shares of honest) assert.ok(shares[4]! > 0.5 && Math.max(...shares.slice(0, 4)) === 0, String(shares))
    assert.ok(honest.reduce((sum, shares) => sum + shares[4]!, 0) / 4 > 0.7, String(honest))
    assert.deepEqual(muted, [])
  })

test('every honest peer mutes an attacker whose messages are malformed, and no other peer', async () => {
  const { muted } = await simulated({ nodes: 5, rounds: 1, hostile: '1:nan' })
  assert.deepEqual(muted.sort(), [0, 1, 2, 3])
})

test('24 peers that were expected collect about one rollout together', async () => {
  const set = ['layers=8', 'epochs=8', 'horizonSteps=400000', 'horizonCounts=total', 'lambda=0.9']
  const { rollouts } = await simulated({ nodes: 24, expect: 24, cooperation: undefined, mode: 'lockstep', rounds: 12, set })
  assert.ok(rollouts > 0.7 && rollouts <= 1.5, String(rollouts))
})

test('on a slow link a peer sends less, so that nearly all of its changes still arrive', async () => {
  const run = { nodes: 4, rounds: 3, set: ['horizonSteps=25000', 'horizonCounts=total'] }
  const fast = await simulated(run)
  const slow = await simulated({ ...run, bandwidth: '200kbit/s' })
  assert.ok(slow.summary.bytes < 0.5 * fast.summary.bytes, `${slow.summary.bytes} against ${fast.summary.bytes}`)
  assert.ok(slow.published > 30 && slow.mixes >= slow.published - 3, `${slow.mixes} of ${slow.published}`)
})

test('a few values that are far apart are repaired while the peers learn', async () => {
  const swarm = new VirtualSwarm()
  const peers = [await swarm.add({ ...PACE, flags: { ...RUN, cooperation: 'gossip' } })]
  while (peers.length < 4) peers.push(await swarm.add({ ...PACE, join: peers[0]!.network.addresses() }))
  await swarm.clock.run(10_000)
  const learners = peers.map(({ peer }) => peer.run.learner)
  for (const learner of learners.slice(2)) await learner.mix(new Float32Array(peers[0]!.peer.run.parameterCount).fill(4, 0, 2))
  await swarm.clock.run(60_000)
  const values = await Promise.all(learners.map(async (learner) => (await learner.snapshot()).parameters[0]!))
  assert.ok(Math.max(...values) - Math.min(...values) < 0.1, String(values))
  for (const peer of peers) await peer.leave()
})

test('a paused peer saves the changes that it has added', async () => {
  const swarm = new VirtualSwarm()
  const flags = { ...RUN, cooperation: 'gossip' }
  const creator = await swarm.add({ ...PACE, flags })
  const guest = await swarm.add({ ...PACE, join: creator.network.addresses(), flags: { trust: false }, storage: new MemoryStorage() })
  await guest.peer.run.learner.hold()
  const savesAfter = async (ms: number) => {
    await swarm.clock.run(ms)
    const before = guest.of('checkpoint').length
    await guest.keeper.checkpoint()
    return guest.of('checkpoint').length - before
  }
  assert.deepEqual([await savesAfter(10_000), await savesAfter(10_000), await savesAfter(0)], [1, 1, 0])
  for (const peer of [creator, guest]) await peer.leave()
})

test('replicas that have stopped learning become equal, also from far apart', async () => {
  const swarm = new VirtualSwarm()
  const peers = [await swarm.add({ ...PACE, flags: { ...RUN, cooperation: 'gossip' }, set: { wrappers: 'normaliseObservations' } })]
  while (peers.length < 4) peers.push(await swarm.add({ ...PACE, join: peers[0]!.network.addresses() }))
  await swarm.clock.run(10_000)
  const learners = peers.map(({ peer }) => peer.run.learner)
  for (const learner of learners) await learner.hold()
  await swarm.clock.run(1_000)
  for (const learner of learners.slice(2)) await learner.mix(new Float32Array(peers[0]!.peer.run.parameterCount).fill(1))
  await swarm.clock.run(60_000)
  const [first, ...others] = await Promise.all(learners.map(async (learner) => (await learner.snapshot()).parameters))
  // Half of a difference in the last bit may round to nothing.
  for (const other of others) assert.ok(other.every((value, i) => Math.abs(value - first![i]!) <= 2e-7 * Math.max(1, Math.abs(value))))
  for (const peer of peers) await peer.leave()
})
