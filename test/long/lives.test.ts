/** Swarms go through sleeps, kills, stale resumes and partitions. test/learning/lives.test.ts draws many more histories. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadOwnModule } from '../../src/envs/loading/own-module.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { decodeCheckpoint } from '../../src/store/checkpoint-file.ts'
import { checkLife, drawLife, type Life } from '../support/lives.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

// In history 84, peers that share their replay rejoin. In history 97, one of two honest guests pushes one way for a while.
for (const seed of [0, 1, 3, 9, 84, 97]) test(`the drawn history ${seed}`, async () => void (await checkLife(drawLife(seed))))

async function caughtUp(steps: Life['steps'], more: Partial<Life> = {}) {
  const { events } = await checkLife({ seed: 1, way: 'gossip', nodes: 2, steps, seconds: 25, ...more })
  return events.flatMap((event) => (event.event === 'caught_up' ? event.node : []))
}

test("a sleeper takes the others' replica unless their changes have waited for it, and two parts that both learned average", async () => {
  const [pause, partition] = ['pause', 'partition'].map((kind) => ({ at: 2, do: kind, peers: 1, for: '20s' }))
  assert.deepEqual(await caughtUp([pause!, partition!]), [1])
  assert.deepEqual(await caughtUp([pause!]), [])
  assert.deepEqual(await caughtUp([partition!]), [])
})

test('a paused virtual machine takes the replica of the peer that trained on', async () => {
  assert.deepEqual(await caughtUp([{ at: 4, do: 'freeze', peers: 1, for: '60s' }], { seconds: 65 }), [1])
})

test('peers that restart average with one that has trained alone, whichever part has learned more', async () => {
  for (const peers of [[0], [0, 1]]) {
    const steps = [
      { at: 4, do: 'partition', peers, for: '40s' },
      { at: 40, do: 'checkpoint', peers },
      { at: 41, do: 'crash', peers },
      { at: 42, do: 'resume', peers },
    ]
    assert.deepEqual(await caughtUp(steps, { nodes: 3, seconds: 45 }), [])
  }
})

test("the steps that a peer loses in a crash stay in every peer's total", async () => {
  const steps = [
    { at: 1, do: 'checkpoint', peers: 1 },
    { at: 40, do: 'crash', peers: 1 },
    { at: 41, do: 'resume', peers: 1 },
  ]
  const { totals, made } = await checkLife({ seed: 1, way: 'gossip', nodes: 2, steps, seconds: 41 })
  // Two heartbeats of two seconds each may be missing, where the crash has lost 39 seconds.
  assert.ok(Math.min(...totals) >= made - 6 * 32, `${totals} of ${made}`)
})

test('an old checkpoint that resumes first gives way to the newest, and inherited statistics stay', async () => {
  const steps = [
    { at: 1, do: 'checkpoint', peers: 0 },
    { at: 20, do: 'checkpoint', peers: 1 },
    { at: 21, do: 'crash', peers: [0, 1] },
    { at: 22, do: 'resume', peers: 0 },
    { at: 25, do: 'resume', peers: 1 },
  ]
  assert.deepEqual(await caughtUp(steps, { isTrained: true }), [0])
})

/** A peer that has hardly trained resumes alone, and then the creator, which has trained on. */
async function staleFirst(secret: Uint8Array | null, prepare = (_: MemoryStorage) => {}) {
  const swarm = new VirtualSwarm()
  const own = {
    storage: new MemoryStorage(),
    credential: { secret: new Uint8Array(16).fill(1), name: null },
    updateMs: 100,
    sliceUpdates: 1,
  }
  const other = { ...own, storage: new MemoryStorage(), credential: { secret, name: null } }
  const creator = await swarm.add(own)
  const joiner = await swarm.add({ ...other, join: creator.network.addresses() })
  await swarm.clock.run(3_000)
  await joiner.leave()
  await swarm.clock.run(60_000)
  await creator.leave()
  const stale = await swarm.add({ ...other, resume: { as: 2 } })
  prepare(other.storage)
  const trained = await swarm.add({ ...own, resume: { as: 1 } })
  await swarm.clock.run(20_000)
  return { swarm, stale, trained, storage: other.storage }
}

test('a replica is replaced only once it is saved, however many attempts that takes', async () => {
  const { swarm, stale, trained, storage } = await staleFirst(new Uint8Array(16).fill(1), (storage) => {
    const write = storage.write.bind(storage)
    let failures = 2
    storage.write = (name, bytes) =>
      name.startsWith('replaced/') && failures-- > 0 ? Promise.reject(new Error('full')) : write(name, bytes)
  })
  await swarm.until(() => stale.of('caught_up').length > 0, 60_000, 'it catches up')
  const { kept, before } = stale.of('caught_up')[0]!
  assert.equal(decodeCheckpoint((await storage.read(kept))!).facts.version, before)
  assert.deepEqual([stale.peer.counters().catchUpsFailed, trained.of('caught_up')], [2, []])
})

test('a peer that is not trusted replaces nothing by being ahead', async () => {
  const { swarm, stale } = await staleFirst(null)
  await swarm.until(() => stale.of('mix').length > 5, 60_000, 'it averages')
  assert.deepEqual(stale.of('caught_up'), [])
})

test("a success rate is met by the swarm's episodes before any peer has a hundred", async () => {
  const { id } = await loadOwnModule(`${import.meta.dirname}/../support/sorter.ts`, {})
  const swarm = new VirtualSwarm()
  const flags = { until: 'success=0.15' }
  const first = await swarm.add({ flags: { ...flags, env: id, cooperation: 'gossip' }, set: { layers: 8 }, stepsPerSecond: 30 })
  await swarm.add({ flags, join: first.network.addresses(), stepsPerSecond: 30 })
  let episodes = 0
  first.peer.succeeded.on(() => {
    episodes ||= first.peer.run.learner.progress().episodes
  })
  await swarm.until(() => episodes > 0, 60_000, 'the rate is met')
  assert.ok(episodes > 30 && episodes < 80, String(episodes))
})
