/** Schedules end when the run ends, however its peers cooperate. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decode } from 'cborg'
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
  rounds: { outer: 'rounds', set: ['averageGradients=false'] },
  rollouts: { 'share-experience': 'all' },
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
      // What the first release, which refuses unknown fields, reads.
      const { protocol, algorithm } = decode(first.peer.run.manifestBytes)
      assert.deepEqual(
        [protocol, Object.keys(algorithm)],
        [
          [1, 0],
          ['id', 'horizonSteps', 'hyperparameters'],
        ],
      )
      await leave()
    })
  }
}

test('a horizon that is given alone counts what the replica learned from', async () => {
  const { first, wait, leave } = await three('steps=1200', { flags: WAYS.rounds, set: { horizonSteps: 1_200 } })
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
  assert.equal(resumed.peer.swarm().steps, progressOf(resumed).totalSteps)
  await resumed.leave()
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
  for (const { peer } of running) assert.ok(peer.swarm().steps >= 3_000 && peer.swarm().steps < 3_100, `${peer.swarm().steps}`)
  for (const peer of running) await peer.leave()
})
