/** The creator's `--until` belongs to the run: whole peers, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchUntil } from '../../src/daemon/process/reasons-to-leave.ts'
import { Summariser } from '../../src/daemon/summary/summary.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { readUntil } from '../../src/settings/until.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../support/virtual-swarm.ts'

/** A peer makes 32 steps a second. */
const SET = { layers: 4, environments: 1, rolloutLength: 16, batchSize: 16, epochs: 1 }
const TRUSTED = { updateMs: 500, sliceUpdates: 1, credential: { secret: new Uint8Array(16).fill(7), name: 'a' } }
const GUEST = { credential: { secret: null, name: 'guest' } }

const stepsOf = ({ peer }: VirtualPeer) => peer.run.learner.progress().steps

async function created(flags: object, more: VirtualPeerOptions = {}) {
  const swarm = new VirtualSwarm()
  const all: VirtualPeer[] = []
  const add = async (options: VirtualPeerOptions) => {
    const one = await swarm.add({ ...TRUSTED, ...options })
    const read = options.flags?.until === undefined ? { value: { kind: 'forever' } as const } : readUntil(options.flags.until)
    assert.ok('value' in read)
    const end: { reason?: string; atMs?: number; line?: string | undefined } = {}
    const stop = (reason: string) => {
      const line = new Summariser(one.peer, 'it is off', '').of(peerStatus(one.peer, one.ports, 0), reason)?.lines[1]
      Object.assign(end, { reason, atMs: swarm.clock.now(), line })
      void one.leave()
    }
    watchUntil(read.value, swarm.clock, one.peer, one.keeper, { stop, warn() {}, fail: assert.ifError })
    all.push(one)
    return { ...one, end, stop }
  }
  const first = await add({ set: SET, flags: { algo: 'ppo', preset: 'default', lan: true, cooperation: 'gossip', ...flags }, ...more })
  await swarm.clock.run(5_000)
  const join = (options: VirtualPeerOptions = {}, at: VirtualPeer = first) => add({ join: at.network.addresses(), ...options })
  const close = () => swarm.during(Promise.all(all.map((one) => one.leave())))
  return { swarm, first, add, join, close }
}

const ENDS = [
  [{ until: 'total=2000' }, 'reached 2000 steps in total'],
  [{ until: 'total=2000', cooperation: undefined, outer: 'rounds' }, 'reached 2000 steps in total'],
  [{ until: 'steps=800' }, 'reached 800 steps'],
  [{ until: 'minutes=0.5' }, 'reached 0.5 minutes'],
  [{ until: 'solved', threshold: 5 }, 'solved'],
] as const

for (const [flags, reason] of ENDS)
  test(`trusted joiners end with ${JSON.stringify(flags)}, and a guest does not`, async () => {
    const { swarm, first, join, close } = await created(flags)
    const second = await join()
    const [third, guest] = [await join({}, second), await join(GUEST)]
    await swarm.until(() => [first, second, third].every(({ end }) => end.reason !== undefined), 90_000, 'all end')
    for (const { end } of [first, second, third]) {
      assert.equal(end.reason, reason)
      assert.ok(Math.abs(end.atMs! - first.end.atMs!) < 3_000)
      assert.match(end.line!, /^The run ended after/)
    }
    await swarm.clock.run(5_000)
    assert.equal(guest.end.reason, undefined)
    await close()
  })

test('a joiner ends at the total although the creator has crashed', async () => {
  const { swarm, first, join, close } = await created({ until: 'total=1500' })
  const second = await join()
  await swarm.clock.run(5_000)
  await first.crash()
  await swarm.until(() => second.end.reason !== undefined, 90_000, 'the joiner ends')
  const total = stepsOf(first) + stepsOf(second)
  assert.ok(total >= 1_500 && total < 1_600, `${total}`)
  await close()
})

test("a joiner's own limit is kept, ends nobody else, and is not called the run's end", async () => {
  const { swarm, first, join, close } = await created({ until: 'total=2000' })
  const [short, long] = [await join({ flags: { until: 'steps=200' } }), await join({ flags: { until: 'steps=1600' } })]
  await swarm.until(() => short.end.reason !== undefined, 30_000, 'the short one ends')
  assert.match(short.end.line!, /^This peer has left, because it reached its limit of steps\. The run continues on 2 other peers/)
  await swarm.until(() => long.end.reason !== undefined, 90_000, 'the long one ends')
  assert.deepEqual([first.end.reason, long.end.reason], ['reached 2000 steps in total', 'reached 1600 steps'])
  await close()
})

/** The position of the schedules, as a share of their horizon. */
const shareOf = ({ peer }: VirtualPeer) => peer.run.learner.progress().position!.scheduleAt / peer.run.manifest.algorithm!.horizonSteps

for (const [name, set, until, expected] of [
  ['a larger budget moves the horizon, for trusted joiners too', {}, 'total=8000', 0.25],
  ['a horizon that was given stays', { horizonSteps: 900, horizonCounts: 'total' }, 'total=8000', 2.2],
  ['a finished run that is resumed without a budget gets the schedules of a run without one', {}, undefined, 2_000 / 1_000_000],
] as const)
  test(name, async () => {
    const storage = new MemoryStorage()
    const { swarm, first, add, join, close } = await created(
      { until: 'total=1000', preset: 'modern' },
      { storage, set: { ...SET, ...set } },
    )
    await swarm.until(() => first.end.reason !== undefined, 90_000, 'the first budget ends')
    await swarm.clock.run(5_000)
    const resumed = await add({ storage, resume: { as: 1 }, flags: { resume: true, ...(until && { until }) } })
    const joiner = await join({}, resumed)
    await swarm.until(() => stepsOf(resumed) + stepsOf(joiner) >= 2_000, 90_000, 'a quarter is made')
    for (const one of [resumed, joiner]) assert.ok(Math.abs(shareOf(one) / expected - 1) < 0.1, String(shareOf(one)))
    assert.deepEqual(resumed.peer.run.manifestBytes, first.peer.run.manifestBytes)
    await close()
  })

test('a creator that is stopped and resumed only for its verdict ends nobody, and a larger budget replaces the first', async () => {
  const storage = new MemoryStorage()
  const { swarm, first, add, join, close } = await created({ until: 'total=1500' }, { storage })
  const second = await join()
  await swarm.clock.run(5_000)
  first.stop('interrupted')
  assert.match(first.end.line!, /^This peer has left, because it was stopped\. The run continues on 1 other peer,/)
  for (const until of ['steps=1', 'total=2500']) {
    await swarm.clock.run(5_000)
    assert.equal(second.end.reason, undefined)
    await add({ storage, resume: { as: 1 }, flags: { resume: true, until } })
  }
  await swarm.until(() => second.end.reason !== undefined, 90_000, 'the joiner ends')
  assert.equal(second.end.reason, 'reached 2500 steps in total')
  await close()
})
