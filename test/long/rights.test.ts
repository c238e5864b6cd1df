/** Every kind of message, between a run's creator and a guest or a trusted peer, before and after both resume: whole peers, on virtual time. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { maxBodyBytes } from '../../src/peer/joining/adopt.ts'
import { askForOffer } from '../../src/peer/joining/download.ts'
import type { MessageKind } from '../../src/peer/membership/trusted.ts'
import { SwarmPolicies } from '../../src/peer/policies/policies.ts'
import { BEST, POLICY_PROTOCOL } from '../../src/peer/policies/protocol.ts'
import { Search } from '../../src/peer/search/search.ts'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { saveAddresses } from '../../src/store/addresses.ts'
import { encodeNews } from '../../src/wire/ledger/encoding.ts'
import { ledgerOf } from '../../src/wire/ledger/merge.ts'
import { ledgerTopic, returnsTopic, STATE_PROTOCOL } from '../../src/wire/protocol.ts'
import { MEMBER, SEARCH_PROTOCOL } from '../../src/wire/search/messages.ts'
import { encodeStateRequest } from '../../src/wire/state.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../support/virtual-swarm.ts'

const secret = new Uint8Array(16).fill(7)
const SMALL = ['layers=4', 'environments=2', 'rolloutLength=16']
const PPO = { algo: 'ppo', period: 2, set: [...SMALL, 'batchSize=16', 'epochs=1', 'horizonSteps=5120'] }
const RUNS = {
  sampled: { algo: 'impala', 'share-experience': 0.2, period: 2, set: SMALL },
  pooled: {
    algo: 'apex',
    period: 2,
    set: [...SMALL, 'learningStarts=32', 'batchSize=16', 'updatesPerStep=0.0625'],
    'share-experience': 'adaptive',
  },
  gradients: { ...PPO, env: 'Pendulum-v1', outer: 'rounds' },
  search: { algo: 'ppo', set: PPO.set, search: true },
  timed: { algo: 'impala', set: [...SMALL, 'horizonSeconds=600'] },
}

type Member = VirtualPeer & { readonly policies: SwarmPolicies }
/** Whether the message got through. */
type Probe = (owner: Member, other: Member) => boolean | Promise<boolean>

const counted =
  (name: string): Probe =>
  (owner) =>
    owner.peer.counters()[name]! > 0
const offers =
  (protocol: string, request: (owner: Member) => Uint8Array): Probe =>
  (owner, { ports }) =>
    askForOffer(
      { ...ports, protocol },
      owner.network.id,
      request(owner),
      8 * maxBodyBytes(owner.peer.run),
      new AbortController().signal,
    ).then(
      () => true,
      (error) => (error.code === 'refused' ? false : Promise.reject(error)),
    )
const movesClock: Probe = async (owner, other) => {
  const claimedMs = owner.peer.runClock!.elapsedMs + 100_000
  Object.defineProperty(other.peer.runClock, 'elapsedMs', { value: claimedMs })
  await owner.ports.clock.sleep(31_000)
  return owner.peer.runClock!.elapsedMs >= claimedMs
}
const givesReturns: Probe = async (owner, other) => {
  await other.network.publish(returnsTopic(owner.peer.run.id), new Uint8Array(24))
  await owner.ports.clock.sleep(100)
  return owner.peer.remotes.get(other.network.id)!.returns !== null
}
const givesSteps: Probe = async (owner, other) => {
  const known = () => owner.peer.ledger.held().ledger.trusted.byPeer.departed?.steps ?? 0
  const [steps, { ledger }] = [known() + 1, other.peer.ledger.held()]
  const entry = (ledger.trusted.byPeer[other.network.id] ?? ledger.guests.byPeer[other.network.id])!
  const news = encodeNews({ entry, terms: null, endsWithRun: false, ledger: ledgerOf('trusted', { departed: { steps } }) })
  await other.network.publish(ledgerTopic(owner.peer.run.id), news)
  await owner.ports.clock.sleep(100)
  return known() === steps
}
const membersOf = (owner: Member, of: Member) =>
  owner.peer
    .way(Search)!
    .status()
    .search.members.filter(({ peer }) => peer === of.network.id)

/** What the other peer does, in which run. Guests can do only what is `open`. Replicas and manifests are given at a start: see the tests, and peer/private-manifest. Only daemons have a sample: see e2e/private. */
const TABLE: Record<
  Exclude<MessageKind, `${string}replica` | 'private manifest' | 'sample'> | 'open',
  readonly [string, keyof typeof RUNS, Probe][]
> = {
  open: [
    ['gives heartbeats', 'sampled', (owner) => owner.peer.alive === 1],
    ['claims a name', 'sampled', (owner, other) => owner.peer.membership.names().has(other.network.id)],
    ['gets heartbeats', 'sampled', (_, other) => other.peer.alive === 1],
    ['gives parameters', 'sampled', (owner) => owner.of('mix').length > 0],
    ['gets parameters', 'sampled', (_, other) => other.of('mix').length > 0],
    ['gets the replica', 'sampled', offers(STATE_PROTOCOL, () => encodeStateRequest({ kind: 'snapshot' }))],
  ],
  experience: [
    ['gives', 'sampled', counted('experienceIn')],
    ['gets', 'sampled', counted('experienceOut')],
    ['gives', 'pooled', counted('experienceIn')],
    ['gets', 'pooled', counted('experienceOut')],
  ],
  group: [
    ['gives', 'gradients', counted('groupIterations')],
    ['gets', 'gradients', (owner, other) => counted('groupIterations')(other, owner)],
  ],
  policy: [
    ['gives', 'sampled', async (owner, other) => (await owner.policies.fetchAll())[other.network.id] === null],
    ['gets', 'sampled', offers(POLICY_PROTOCOL, () => Uint8Array.of(BEST))],
  ],
  member: [
    ['gives', 'search', (owner, other) => membersOf(owner, other).length > 0],
    ['gets', 'search', offers(SEARCH_PROTOCOL, (owner) => Uint8Array.of(MEMBER, membersOf(owner, owner)[0]!.member))],
    ["takes the place of the creator's", 'search', (owner) => membersOf(owner, owner).length < 4],
  ],
  returns: [['gives', 'sampled', givesReturns]],
  totals: [['gives', 'timed', givesSteps]],
  time: [['gives', 'timed', movesClock]],
  name: [
    ['gives', 'sampled', (owner, other) => owner.peer.trusted.nameOf(other.network.id) !== null],
    ['gets', 'sampled', (owner, other) => other.peer.membership.names().has(owner.network.id)],
  ],
}

/** Starts a peer, each time with the same data folder. */
function machine(swarm: VirtualSwarm, own: Uint8Array | null): (options: VirtualPeerOptions) => Promise<Member> {
  const storage = new MemoryStorage()
  return async (options) => {
    const added = await swarm.add({ updateMs: 200, sliceUpdates: 1, storage, credential: { secret: own, name: 'lab' }, ...options })
    const policies = new SwarmPolicies({ ...added, secret: own, roster: { name: null, peers: [] } })
    policies.start()
    return { ...added, policies, leave: () => swarm.during(policies.stop()).then(added.leave) }
  }
}

for (const [run, flags] of Object.entries(RUNS)) {
  for (const isTrusted of [false, true]) {
    test(`${run}: what a ${isTrusted ? 'trusted peer' : 'guest'} gives and gets, before and after a resume`, async () => {
      const swarm = new VirtualSwarm()
      const [first, second] = [machine(swarm, secret), machine(swarm, isTrusted ? secret : null)]
      let owner = await first({ flags })
      let other = await second({ join: owner.network.addresses() })
      const check = async (when: string) => {
        assert.deepEqual([owner.peer.trusted.scope, other.peer.trusted.scope], ['invited', isTrusted ? 'invited' : 'none'], when)
        // The guest offers and asks for everything, so only the creator's checks stop it.
        if (!isTrusted) other.peer.trusted.may = () => true
        await swarm.clock.run(10_000)
        for (const [kind, rows] of Object.entries(TABLE)) {
          for (const [what, , probe] of rows.filter((row) => row[1] === run))
            assert.equal(
              await swarm.during(Promise.resolve(probe(owner, other))),
              isTrusted || kind === 'open',
              `${kind}: ${what}, ${when}`,
            )
        }
      }
      await check('before')
      await owner.leave()
      await swarm.clock.run(4_000)
      owner = await first({ resume: { as: 1 } })
      assert.equal(owner.of('joined').length > 0, isTrusted && run !== 'search', 'replica: gives')
      await other.leave()
      other = await second({ resume: { as: 2 } })
      await check('after')
      for (const peer of [owner, other]) await peer.leave()
    })
  }
}

test('requested replicas: an invited observer follows no guest, and a guest catches up only with the peer that it joined', async () => {
  const swarm = new VirtualSwarm()
  const owner = await machine(swarm, secret)({ flags: RUNS.sampled })
  const join = owner.network.addresses()
  const start = machine(swarm, null)
  let guest = await start({ join })
  const another = await machine(swarm, null)({ join })
  await saveAddresses(guest.ports.storage, owner.peer.run.id, another.network.addresses())
  const observer = await machine(swarm, secret)({ join, flags: { observe: true } })
  const sourcesAtResume = async () => {
    await guest.leave()
    await swarm.clock.run(15_000)
    guest = await start({ resume: { as: 2 } })
    return guest.of('joined').map(({ from }) => from)
  }
  assert.deepEqual(await sourcesAtResume(), [owner.network.id])
  await owner.leave()
  assert.deepEqual(await sourcesAtResume(), [])
  assert.deepEqual(
    [owner, another].map(({ network }) => observer.peer.remotes.get(network.id)!.mixes > 0),
    [true, false],
  )
  for (const peer of [guest, another, observer]) await peer.leave()
})
