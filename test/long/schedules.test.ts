/** Schedules end when the run ends, however its peers cooperate. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchUntil } from '../../src/daemon/process/reasons-to-leave.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../support/virtual-swarm.ts'

const SET = { layers: 4, environments: 1, rolloutLength: 16, batchSize: 16, epochs: 1, learningRate: 1e-3, finalLearningRate: 1e-9 }
const PACE = { updateMs: 500, sliceUpdates: 1 }
const progressOf = ({ peer }: VirtualPeer) => peer.run.learner.progress()
const scheduleLeft = (peer: VirtualPeer) => progressOf(peer).statistics['train/learning_rate']! / SET.learningRate

async function three(until: string, { flags, set, ...more }: VirtualPeerOptions, third: VirtualPeerOptions = {}) {
  const swarm = new VirtualSwarm()
  const run = { flags: { env: 'MountainCar-v0', algo: 'ppo', until, ...flags }, set: { ...SET, rateRule: 'none', ...set } }
  const first = await swarm.add({ ...PACE, ...run, ...more })
  const joining = { ...PACE, join: first.network.addresses(), flags: { until, set: flags?.set }, credential: more.credential }
  const peers = [first, await swarm.add(joining), await swarm.add({ ...joining, ...third })]
  const wait = async (isDone: () => boolean) => {
    await swarm.clock.run(300_000, isDone)
    assert.ok(isDone())
  }
  const leave = async () => {
    for (const peer of peers) await peer.leave()
  }
  return { swarm, first, peers, wait, leave }
}

const WAYS = {
  gradients: { outer: 'rounds' },
  averaging: { 'share-experience': 'none', outer: 'none' },
}

for (const [way, flags] of Object.entries(WAYS)) {
  for (const [until, horizonSteps, horizonCounts] of [
    ['steps', 1_200, 'peer'],
    ['total', 3_600, 'total'],
  ] as const) {
    test(`${way}: three peers are halfway at half of ${until}, and at the end when they stop`, async () => {
      const { first, peers, wait, leave } = await three(`${until}=${horizonSteps}`, { flags, set: { horizonSteps, horizonCounts } })
      const made = () => (until === 'steps' ? [first] : peers).reduce((sum, peer) => sum + progressOf(peer).steps, 0) / horizonSteps
      await wait(() => made() >= 0.5)
      for (const left of peers.map(scheduleLeft)) assert.ok(Math.abs(left - 0.5) < 0.08, `${left}`)
      await wait(() => peers.every((peer) => progressOf(peer).holding))
      for (const left of peers.map(scheduleLeft)) assert.ok(left < 0.06, `${left}`)
      assert.ok(made() >= 1 && made() < 1.08, `${made()}`)
      await leave()
    })
  }
}

test('a horizon that is given alone counts what the replica learned from', async () => {
  const { first, wait, leave } = await three('steps=1200', { flags: WAYS.gradients, set: { horizonSteps: 1_200 } })
  await wait(() => progressOf(first).steps >= 600)
  assert.ok(scheduleLeft(first) < 0.06)
  await leave()
})

test("a total leaves out a guest's steps, and keeps those of a trusted peer across a resume", async () => {
  const [storage, credential] = [new MemoryStorage(), { secret: new Uint8Array(16).fill(7), name: 'a' }]
  const guest = { credential: { secret: null, name: 'guest' } }
  const { swarm, first, peers, wait, leave } = await three(
    'total=1000',
    { flags: { ...WAYS.averaging, lan: true }, storage, credential },
    guest,
  )
  await wait(() => progressOf(first).steps > 0 && progressOf(first).holding)
  const { steps } = progressOf(first)
  assert.ok(steps + progressOf(peers[1]!).steps >= 1_000 && steps < 650, `${steps}`)
  await leave()
  const resumed = await swarm.add({ ...PACE, storage, credential, resume: { as: 1 }, flags: { until: 'total=1300' } })
  await wait(() => progressOf(resumed).steps > steps && progressOf(resumed).holding)
  assert.ok(Math.abs(progressOf(resumed).steps - steps - 300) < 80)
  const { trustedSteps, steps: withClaims } = resumed.peer.ledger.describe()
  assert.equal(trustedSteps, progressOf(resumed).totalSteps)
  // The guest trained on after the creator had last heard it.
  assert.ok(Math.abs(withClaims - trustedSteps - progressOf(peers[2]!).steps) < 80, `${withClaims}`)
  await resumed.leave()
})

test("a slow guest's rate is annealed with the creator's total", async () => {
  const swarm = new VirtualSwarm()
  const flags = { env: 'MountainCar-v0', algo: 'ppo', until: 'total=1200', ...WAYS.averaging, lan: true }
  const set = { ...SET, rateRule: 'none', horizonSteps: 1_200, horizonCounts: 'total' }
  const first = await swarm.add({ ...PACE, flags, set, credential: { secret: new Uint8Array(16).fill(7), name: 'a' } })
  const join = first.network.addresses()
  const guest = await swarm.add({ ...PACE, updateMs: 4 * PACE.updateMs, join, credential: { secret: null, name: 'guest' } })
  await swarm.clock.run(300_000, () => progressOf(first).steps >= 1_000)
  assert.ok(Math.abs(scheduleLeft(guest) - scheduleLeft(first)) < 0.15, `${scheduleLeft(guest)} and ${scheduleLeft(first)}`)
  for (const peer of [first, guest]) await peer.leave()
})

test('after a member crashed and lost steps, the swarm shows the total at which the run ends', async () => {
  const storage = new MemoryStorage()
  const { swarm, first, peers, wait } = await three('total=3000', { flags: WAYS.gradients }, { storage })
  await wait(() => progressOf(peers[2]!).steps >= 500)
  await peers[2]!.crash()
  const resumed = await swarm.add({ ...PACE, storage, resume: { as: 3 }, flags: { until: 'total=3000' } })
  const running = [first, peers[1]!, resumed]
  await wait(() => running.every((peer) => progressOf(peer).holding))
  assert.ok(running.reduce((sum, peer) => sum + progressOf(peer).steps, 0) < 2_800, 'steps were lost')
  for (const { peer } of running) assert.ok(peer.stats.swarm().steps >= 3_000, `${peer.stats.swarm().steps}`)
  await swarm.clock.run(3_000)
  // The crashed peer's only checkpoint was that of its start.
  const made = [...running, peers[2]!].reduce((sum, peer) => sum + progressOf(peer).steps, 0)
  // A peer hears of the other two every 2 s, in which they make 128 steps, and it ends its own rollout of 16. So the run may overshoot by
  // about 150 steps, all of which the ledger counts.
  for (const { peer } of running) assert.ok(peer.stats.swarm().steps === made && made < 3_150, `${peer.stats.swarm().steps} of ${made}`)
  for (const peer of running) await peer.leave()
})

const TIMED = { env: 'Acrobot-v1', algo: 'impala', until: 'minutes=2' }
const TIMED_SET = { layers: 4, environments: 1, learningRate: 1e-3, finalLearningRate: 1e-9, rateRule: 'none' }
const assertLeft = (peer: VirtualPeer, left: number) => assert.ok(Math.abs(scheduleLeft(peer) - left) < 0.03, `${scheduleLeft(peer)}`)
const pass = (swarm: VirtualSwarm, ms: number) => swarm.during(swarm.clock.sleep(ms))

/** The reasons to stop and the warnings of `--until minutes`, as they come. */
function endsOf(swarm: VirtualSwarm, { peer, keeper }: VirtualPeer, minutes: number): string[] {
  const told: string[] = []
  const tell = (word: string) => void told.push(word)
  watchUntil({ kind: 'minutes', minutes }, swarm.clock, peer, keeper, { stop: tell, warn: tell, fail: assert.ifError })
  return told
}

test("with minutes the schedule and the end follow the run's time, which stands while no peer is up", async () => {
  const [swarm, storage] = [new VirtualSwarm(), new MemoryStorage()]
  const first = await swarm.add({ ...PACE, flags: TIMED, set: TIMED_SET, storage })
  await pass(swarm, 30_000)
  assertLeft(first, 0.75)
  await first.leave()
  await pass(swarm, 300_000)
  const resumed = await swarm.add({ ...PACE, storage, resume: { as: 1 }, flags: { resume: true } })
  const [ofRun, shorter] = [endsOf(swarm, resumed, 2), endsOf(swarm, resumed, 1)]
  await pass(swarm, 58_000)
  assertLeft(resumed, 0.27)
  assert.deepEqual([ofRun, shorter], [[], []])
  await pass(swarm, 30_000)
  assert.deepEqual([ofRun, shorter], [[], ['reached 1 minutes']])
  await pass(swarm, 4_000)
  assertLeft(resumed, 0)
  const late = endsOf(swarm, resumed, 2)
  await pass(swarm, 10)
  assert.deepEqual([ofRun, late], [['reached 2 minutes'], ['time_is_up', 'reached 2 minutes']])
  await resumed.leave()
})

test("a late and a restarted peer take the run's time from the others, and a guest's time moves nobody", async () => {
  const [swarm, storage] = [new VirtualSwarm(), new MemoryStorage()]
  const credential = { secret: new Uint8Array(16).fill(7), name: 'a' }
  const first = await swarm.add({ ...PACE, flags: { ...TIMED, lan: true }, set: TIMED_SET, credential })
  await pass(swarm, 30_000)
  const join = first.network.addresses()
  const late = await swarm.add({ ...PACE, join, storage, credential })
  const guest = await swarm.add({ ...PACE, join, credential: { secret: null, name: 'guest' } })
  await pass(swarm, 1_000)
  for (const peer of [late, guest]) assertLeft(peer, scheduleLeft(first))
  await late.crash()
  Object.defineProperty(guest.peer.runClock, 'elapsedMs', { value: 1e9 })
  await pass(swarm, 40_000)
  const restarted = await swarm.add({ ...PACE, storage, credential, resume: { as: 2 }, flags: { resume: true } })
  await pass(swarm, 6_000)
  for (const peer of [first, restarted]) assertLeft(peer, 1 - swarm.clock.now() / 120_000)
  for (const peer of [first, restarted, guest]) await peer.leave()
})

test('the members of a group anneal by the clock with one learning rate, and keep equal bits', async () => {
  const { swarm, first, peers, wait, leave } = await three('minutes=2', { flags: WAYS.gradients, set: { horizonSeconds: 120 } })
  await wait(() => peers.every(({ peer }) => peer.counters().groupIterations! > 5))
  const copies = () => peers.map(({ peer }) => peer.counters().groupCopies)
  const before = copies()
  await wait(() => swarm.clock.now() >= 60_000)
  await wait(() => new Set(peers.map(scheduleLeft)).size === 1)
  assertLeft(first, 0.5)
  assert.deepEqual(copies(), before, 'a member whose digest differs would copy the state of the others')
  assert.ok(peers.every(({ peer }) => peer.counters().groupIterations! > 50))
  await leave()
})

test('a deterministic peer that resumes a run with minutes does not follow the clock', async () => {
  const [swarm, storage] = [new VirtualSwarm(), new MemoryStorage()]
  const first = await swarm.add({ ...PACE, flags: TIMED, set: TIMED_SET, storage })
  await pass(swarm, 30_000)
  await first.leave()
  const resumed = await swarm.add({ ...PACE, storage, resume: { as: 1 }, flags: { resume: true, deterministic: true } })
  await pass(swarm, 60_000)
  assertLeft(resumed, 0.75)
  await resumed.leave()
})

test('without a budget the learning rate stays above its final value', async () => {
  const swarm = new VirtualSwarm()
  const set = { ...SET, horizonSteps: 160, horizonOpen: 'true' }
  const peer = await swarm.add({ ...PACE, flags: { env: 'MountainCar-v0', algo: 'ppo' }, set })
  await swarm.clock.run(300_000, () => progressOf(peer).steps >= 1_600)
  // 0.5 / sqrt(4 * 10 - 1)
  assert.ok(Math.abs(scheduleLeft(peer) - 0.08) < 0.002, `${scheduleLeft(peer)}`)
  await peer.leave()
})

test('a last checkpoint has the time at which the peer left, however long ago its last update began', async () => {
  const [swarm, storage] = [new VirtualSwarm(), new MemoryStorage()]
  const slow = { ...PACE, updateMs: 20_000, storage }
  const first = await swarm.add({ ...slow, flags: TIMED, set: TIMED_SET })
  await pass(swarm, 35_000)
  await first.leave()
  const resumed = await swarm.add({ ...slow, resume: { as: 1 }, flags: { resume: true } })
  assert.ok(resumed.peer.runClock!.elapsedMs >= 35_000, `${resumed.peer.runClock!.elapsedMs}`)
  await resumed.leave()
})
