/** The limits of the design on numbers: as many as that, and what becomes of one more. Each test begins with the limit's name. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Connection } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { MAX_CONNECTIONS, MAX_EXCESS_CONNECTIONS } from '../../src/network/limits.ts'
import { Ledger } from '../../src/peer/gossip/snapshots/exchange/ledger.ts'
import { MAX_OUTCOMES } from '../../src/peer/gossip/snapshots/exchange/limits.ts'
import { exchangeName, type Outcome, Outcomes } from '../../src/peer/gossip/snapshots/exchange/outcomes.ts'
import { MAX_DOWNLOADS_SERVED } from '../../src/peer/joining/limits.ts'
import { HEARTBEAT_BURST, HEARTBEAT_RATE_PER_SECOND, MAX_REMOTE_PEERS } from '../../src/peer/membership/limits.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import type { Network } from '../../src/ports/network.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { encodeHeartbeat } from '../../src/wire/heartbeat.ts'
import { MAX_HEARTBEAT_BYTES, MAX_RESPONSE_BYTES, SKETCH_BUCKETS } from '../../src/wire/limits.ts'
import { heartbeatTopic, STATE_PROTOCOL } from '../../src/wire/protocol.ts'
import { decodeStateResponse, encodeStateRequest, type StateRequest, type StateResponse } from '../../src/wire/state.ts'
import { rawNode } from '../network/raw-node.ts'
import { forever, loopbackSwarm } from '../network/support.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { type VirtualPeer, VirtualSwarm } from '../support/virtual-swarm.ts'

async function stranger(swarm: VirtualSwarm, number: number, to: VirtualPeer): Promise<Network> {
  const network = swarm.hub.join(examplePeerId(number))
  await network.start(forever)
  await swarm.during(network.dial(to.network.addresses()[0]!, forever))
  return network
}

test('heartbeats per sender: sixty at once are taken, one more is refused; then one a second', async () => {
  assert.deepEqual([HEARTBEAT_BURST, HEARTBEAT_RATE_PER_SECOND], [60, 1])
  const swarm = new VirtualSwarm()
  const victim = await swarm.add({ waitForPeers: 9 })
  const network = await stranger(swarm, 66, victim)
  const topic = heartbeatTopic(victim.peer.run.id)
  network.subscribe(topic, MAX_HEARTBEAT_BYTES, () => 'accept')
  await swarm.clock.run(100)
  let sequence = 0
  const say = async () => {
    const numbers = { incarnation: 1, sequence: ++sequence, epoch: 1, version: 1, steps: 1, returnMean: null }
    const flags = {
      learnedSteps: 1,
      roundSteps: 1,
      lostSteps: 0,
      clockMs: 1,
      holding: true,
      leaving: false,
      observing: false,
      addresses: [],
    }
    const bytes = encodeHeartbeat({ ...numbers, ...flags, sketch: new Float32Array(SKETCH_BUCKETS) })
    await network.publish(topic, bytes)
    await swarm.clock.run(10)
  }
  const heard = () => victim.peer.remotes.get(network.id)?.heartbeat?.sequence
  const refused = () => victim.of('refused').map(({ code }) => code)
  for (let i = 0; i < HEARTBEAT_BURST; i++) await say()
  assert.deepEqual([heard(), refused()], [HEARTBEAT_BURST, []])
  await say()
  assert.deepEqual([heard(), refused()], [HEARTBEAT_BURST, ['rate_limited']])
  await swarm.clock.run(1_000)
  await say()
  assert.equal(heard(), HEARTBEAT_BURST + 2)
  await say()
  assert.deepEqual([heard(), refused()], [HEARTBEAT_BURST + 2, ['rate_limited', 'rate_limited']])
  await victim.leave()
  await network.stop()
})

test('exchanges in flight per peer: of two who propose to one peer at once, one exchanges and one hears busy', async () => {
  const swarm = new VirtualSwarm()
  const ids: string[] = []
  const options = { waitForPeers: 60, pace: 'lockStep', view: () => ids } as const
  const asked = await swarm.add({ ...options, flags: { strategy: 'pairwise' } })
  const join = asked.network.addresses()
  const proposers = [await swarm.add({ ...options, join }), await swarm.add({ ...options, join })]
  ids.push(...[asked, ...proposers].map(({ network }) => network.id).sort())
  const counted = (name: string) => proposers.map(({ peer }) => peer.counters()[name])
  await swarm.during(proposers[0]!.peer.round({ partner: asked.network.id }))
  assert.deepEqual(
    [counted('exchanges'), counted('exchangesBusy')],
    [
      [1, 0],
      [0, 0],
    ],
  )
  await swarm.during(Promise.all(proposers.map(({ peer }) => peer.round({ partner: asked.network.id }))))
  assert.deepEqual(
    [counted('exchanges'), counted('exchangesBusy')],
    [
      [2, 0],
      [0, 1],
    ],
  )
  for (const peer of [...proposers, asked]) await peer.leave()
})

test('downloads served at once: two joiners get a copy, the third hears busy until one is done', async () => {
  assert.equal(MAX_DOWNLOADS_SERVED, 2)
  const swarm = new VirtualSwarm()
  const donor = await swarm.add()
  const joiners = [await stranger(swarm, 90, donor), await stranger(swarm, 91, donor), await stranger(swarm, 92, donor)]
  const ask = async (network: Network, request: StateRequest): Promise<StateResponse> => {
    const options = { maxResponseBytes: MAX_RESPONSE_BYTES, timeoutMs: 5_000 }
    return decodeStateResponse(await swarm.during(network.request(donor.network.id, STATE_PROTOCOL, encodeStateRequest(request), options)))
  }
  const [first] = [await ask(joiners[0]!, { kind: 'snapshot' }), await ask(joiners[1]!, { kind: 'snapshot' })]
  assert.ok(first?.kind === 'offer')
  assert.deepEqual(await ask(joiners[2]!, { kind: 'snapshot' }), { kind: 'error', code: 'busy' })
  await ask(joiners[0]!, { kind: 'done', body: first.offer.body })
  assert.equal((await ask(joiners[2]!, { kind: 'snapshot' })).kind, 'offer')
  await donor.leave()
  for (const network of joiners) await network.stop()
})

test('connections: 64 may stand and 16 more come before some are hung up on; the next is told that we are full, until one closes', async (context) => {
  assert.deepEqual([MAX_CONNECTIONS, MAX_EXCESS_CONNECTIONS], [64, 16])
  // No virtual time passes, so links without gossip are not repaired meanwhile.
  const full = loopbackSwarm(310, { clock: new VirtualClock() })
  const [node, last] = [await rawNode(), loopbackSwarm(311)]
  context.after(() => Promise.all([full.stop(), last.stop(), node.stop()]))
  await Promise.all([full.start(forever), last.start(forever)])
  const address = full.addresses()[0]!
  const connections: Connection[] = []
  // libp2p counts INBOUND_CONNECTIONS_PER_SECOND by the date, and that limit must not be the one that refuses.
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() })
  while (connections.length < MAX_CONNECTIONS + MAX_EXCESS_CONNECTIONS) {
    connections.push(await node.dial(multiaddr(address), { force: true }))
    context.mock.timers.tick(1_000)
  }
  // The other side has counted a connection once it answers on it.
  await Promise.all(connections.map((connection) => connection.newStream('/ipfs/id/1.0.0')))
  await assert.rejects(last.dial(address, forever), { code: 'refused', message: /it is full/ })
  await connections[0]!.close()
  // It hears of that a moment later.
  let reached: string | undefined
  for (let tries = 0; reached === undefined && tries < 100; tries++) {
    await sleep(100)
    reached = await last.dial(address, forever).catch(() => undefined)
  }
  assert.equal(reached, full.id)
})

test('pending outcomes: 256 are known; with one more the oldest goes to the ledger and can only be called forgotten', () => {
  assert.equal(MAX_OUTCOMES, 256)
  const ledger = new Ledger(false)
  const outcomes = new Outcomes(ledger)
  const id = (number: number) => ({ incarnation: 1, number })
  const record = (number: number) => {
    const entry = { exchange: exchangeName('a', id(number)), partner: 'a', role: 'responder', applied: true, norm: 3, delta: null } as const
    outcomes.record({ factor: 1, applied: Promise.resolve(), entry, initiator: 'a', id: id(number) } satisfies Outcome)
  }
  for (let number = 1; number <= MAX_OUTCOMES; number++) record(number)
  assert.deepEqual([outcomes.size, ledger.count, outcomes.get('a', id(1))?.factor], [MAX_OUTCOMES, 0, 1])
  record(MAX_OUTCOMES + 1)
  assert.deepEqual([outcomes.size, ledger.count, outcomes.get('a', id(1))], [MAX_OUTCOMES, 1, undefined])
  assert.deepEqual([outcomes.mayHaveDropped('a', id(1)), outcomes.mayHaveDropped('a', id(2))], [true, false])
  assert.equal(outcomes.get('a', id(2))?.factor, 1)
})

test('remote peers remembered: 4,096, and for one more the least recently heard is forgotten', () => {
  assert.equal(MAX_REMOTE_PEERS, 4_096)
  const remotes = new RemotePeers()
  for (let i = 0; i < MAX_REMOTE_PEERS; i++) remotes.hear(`${i}`, i)
  assert.equal(remotes.values().length, MAX_REMOTE_PEERS)
  // The first speaks again, so the second is now the oldest.
  remotes.hear('0', MAX_REMOTE_PEERS)
  remotes.hear('one more', MAX_REMOTE_PEERS + 1)
  assert.equal(remotes.values().length, MAX_REMOTE_PEERS)
  assert.deepEqual([remotes.get('0')?.id, remotes.get('1'), remotes.get('2')?.id], ['0', undefined, '2'])
})
