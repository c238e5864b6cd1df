/** Trusted peers keep each other's best policies, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KeptPolicies } from '../../src/peer/policies/kept.ts'
import { FETCH_PERIOD_MS, FIRST_FETCH_MS, HANDOVER_MS } from '../../src/peer/policies/limits.ts'
import { SwarmPolicies } from '../../src/peer/policies/policies.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { type Checkpoint, decodeCheckpoint } from '../../src/store/checkpoint-file.ts'
import { loadRoster, policyName, rivalName } from '../../src/store/swarm-policies.ts'
import { encodeCredential } from '../../src/wire/credential.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

const secret = new Uint8Array(16).fill(7)
const roster = { name: null, peers: [] }
const SLOW = { updateMs: 2_000, sliceUpdates: 1, set: { minPeriodMs: 2_000 } }

/** Three peers of a run with normalisers; the last has no secret. `change` is applied to what a peer serves. */
async function three() {
  const swarm = new VirtualSwarm()
  const add = async (name: string, own: Uint8Array | null, first?: VirtualPeer) => {
    const how =
      first === undefined
        ? { set: { ...SLOW.set, layers: 8 }, wrappers: [{ id: 'normaliseObservations', options: {} }] }
        : { join: first.network.addresses() }
    const member = await swarm.add({ ...SLOW, ...how, credential: { secret: own, name } })
    const { peer, ports, keeper } = member
    const served = { change: (checkpoint: Checkpoint) => checkpoint }
    const policies = new SwarmPolicies({
      peer,
      ports,
      secret: own,
      roster,
      keeper: { ofReplica: (...what) => served.change(keeper.ofReplica(...what)) },
    })
    policies.start()
    const keptOf = async ({ network }: VirtualPeer) => {
      const bytes = await ports.storage.read(policyName(peer.run.id, network.id))
      return bytes === null ? null : decodeCheckpoint(bytes)
    }
    return { ...member, id: member.network.id, served, policies, keptOf }
  }
  const a = await add('a', secret)
  const [b, guest] = [await add('b', secret, a), await add('guest', null, a)]
  await swarm.clock.run(5_000)
  return { swarm, a, b, guest }
}

test('policies are fetched early, every minute and when either peer stops, among trusted peers only', async () => {
  const { swarm, a, b, guest } = await three()
  const known = async () => (await loadRoster(a.ports.storage, a.peer.run.id)).peers
  assert.deepEqual(await known(), [{ id: b.id, name: 'b', addresses: b.network.addresses(), fetchedAtUnixSeconds: null }])
  await swarm.clock.run(FIRST_FETCH_MS)
  const first = (await a.keptOf(b))!
  await swarm.clock.run(FETCH_PERIOD_MS)
  const early = (await a.keptOf(b))!
  assert.ok(early.facts.version > first.facts.version)
  assert.deepEqual(Object.keys(early.state).sort(), [0, 1, 2, 3, 4].map((part) => `normaliser/0/${part}`).concat('parameters'))
  assert.deepEqual([await a.keptOf(guest), await guest.keptOf(a)], [null, null])

  await swarm.clock.run(10_000)
  await swarm.during(Promise.all([a.peer.training.pause(), b.peer.training.pause()]))
  await swarm.during(Promise.all([b.policies.stop(), b.peer.stop()]))
  const [ofA, ofB] = await swarm.during(Promise.all([a.peer.run.learner.snapshot(), b.peer.run.learner.snapshot()]))
  assert.ok(ofB.version > early.facts.version)
  assert.deepEqual([(await a.keptOf(b))!.state.parameters, (await b.keptOf(a))!.state.parameters], [ofB.parameters, ofA.parameters])
  await b.leave()
  await swarm.clock.run(100)
  assert.deepEqual(await swarm.during(a.policies.fetchAll()), { [b.id]: 'it does not answer' })
  assert.ok((await known())[0]!.fetchedAtUnixSeconds !== null)
})

test('a peer serves its last policy beside its best one, until the two have been compared', async () => {
  const { swarm, a, b } = await three()
  const early = await swarm.during(b.peer.run.learner.snapshot())
  await swarm.clock.run(10_000)
  await swarm.during(Promise.all([a.peer.training.pause(), b.peer.training.pause()]))
  const { version } = await swarm.during(b.peer.run.learner.snapshot())
  assert.ok(version > early.version)
  const served = async (lastVersion?: number) => {
    await swarm.during(b.keeper.saveBest({ replica: structuredClone(early), steps: 1 }, { mean: 1_000, episodes: 20, lastVersion }))
    await swarm.clock.run(2 * FETCH_PERIOD_MS)
    const { facts } = (await a.keptOf(b))!
    return [facts.version, facts.hasRival && decodeCheckpoint((await a.ports.storage.read(rivalName(facts.run, b.id)))!).facts.version]
  }
  assert.deepEqual(await served(), [version, early.version])
  assert.deepEqual(await served(version), [early.version, undefined])
})

test('a peer that is not running proves the secret when it asks; without it, it is refused', async () => {
  const { swarm, a } = await three()
  const { run } = a.peer
  const visit = async (number: number, own: Uint8Array | null) => {
    const network = swarm.hub.join(examplePeerId(number))
    const { signal } = new AbortController()
    await swarm.during(network.start(signal))
    const kept = new KeptPolicies({
      ...{ ports: { network, clock: swarm.clock, storage: new MemoryStorage() }, run: run.id, shape: run, signal },
      roster: { ...roster, peers: [{ id: a.id, name: 'a', addresses: [...a.network.addresses()], fetchedAtUnixSeconds: null }] },
      credential: encodeCredential({ incarnation: 0, trustsAll: true, name: null }, { run: run.id, sender: network.id, secret: own }),
    })
    return (await swarm.during(kept.fetch([a.id])))[a.id]
  }
  const refused = 'it does not trust this peer'
  assert.deepEqual([await visit(7, secret), await visit(8, new Uint8Array(16)), await visit(9, null)], [null, refused, refused])
})

test('a policy that does not fit, or never comes, costs one fetch and leaves the kept one', async () => {
  const { swarm, a, b } = await three()
  assert.deepEqual(await swarm.during(a.policies.fetchAll()), { [b.id]: null })
  await swarm.clock.run(FIRST_FETCH_MS)
  const good = await a.keptOf(b)
  const withParameters = (change: (parameters: Float32Array) => Float32Array) => (checkpoint: Checkpoint) => ({
    ...checkpoint,
    state: { ...checkpoint.state, parameters: change(checkpoint.state.parameters as Float32Array) },
  })
  const cases: readonly (readonly [typeof b.served.change, RegExp])[] = [
    [withParameters((parameters) => parameters.fill(Number.NaN, 3, 4)), /not finite/],
    [withParameters((parameters) => parameters.slice(1)), /do not fit/],
    [withParameters(() => new Float32Array(400_000)), /needs at most/],
    [(checkpoint) => ({ ...checkpoint, manifestBytes: checkpoint.manifestBytes.subarray(1) }), /another run/],
  ]
  for (const [change, problem] of cases) {
    b.served.change = change
    await swarm.clock.run(3_000)
    assert.match((await swarm.during(a.policies.fetchAll()))[b.id]!, problem)
    assert.deepEqual(await a.keptOf(b), good)
  }
  b.peer.recentSnapshot = () => new Promise(() => undefined)
  await swarm.clock.run(3_000)
  assert.deepEqual(await swarm.during(a.policies.fetchAll()), { [b.id]: 'it does not answer' })
  const beganMs = swarm.clock.now()
  await swarm.during(a.policies.stop())
  assert.equal(swarm.clock.now() - beganMs, HANDOVER_MS)
})
