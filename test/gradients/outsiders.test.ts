/** A run that may have a group, with peers that are in none, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mostBeside } from '../../src/peer/gossip/beside.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

const SMALL = ['layers=4', 'environments=2', 'rolloutLength=16', 'batchSize=16', 'epochs=1']
const RUN = { env: 'Pendulum-v1', algo: 'ppo', outer: 'rounds', period: 2, set: SMALL }
const PACE = { updateMs: 500, sliceUpdates: 1 }
const INVITED = { ...PACE, credential: { secret: new Uint8Array(16).fill(7), name: null } }

test('beside a group an outsider has one vote of all, within twice the own move, and less the farther it is from the members', () => {
  assert.deepEqual(
    [1, 3, 9].map((norm) => mostBeside([norm], 6, 1)),
    [1 / 8, 2 / 8, 1 / 8],
  )
  assert.equal(mostBeside([1e9], 2, 0), 0)
})

test('a lone peer learns exactly as in a run without groups', async () => {
  const learned = async (outer: string) => {
    const swarm = new VirtualSwarm()
    const { peer } = await swarm.add({ ...PACE, flags: { ...RUN, outer } })
    await swarm.clock.run(10_000)
    return peer.run.learner.saveState({ replay: false })
  }
  assert.deepEqual(await learned('rounds'), await learned('none'))
})

test('a guest and a peer without gradient averaging average with a group, and say why; the released fields stay', async () => {
  const swarm = new VirtualSwarm()
  const first = await swarm.add({ ...INVITED, flags: RUN })
  const join = first.network.addresses()
  const peers = [first, await swarm.add({ ...INVITED, join })]
  peers.push(await swarm.add({ ...INVITED, join, set: { averageGradients: 'false' } }))
  peers.push(await swarm.add({ ...PACE, join, credential: { secret: null, name: null } }))
  await swarm.clock.run(15_000)
  const statuses = peers.map(({ peer, network }) => peerStatus(peer, { network, clock: swarm.clock }, 0))
  assert.deepEqual(
    statuses.map(({ way, reason }) => `${way} ${reason}`),
    ['gradients fast_link', 'gradients fast_link', 'averaging group_off', 'averaging untrusted'],
  )
  for (const { peers: others } of statuses) {
    assert.equal(others.filter(({ mixes, refused }) => mixes > 3 && refused === 0).length, 3)
  }
  assert.equal(first.peer.counters().groupMissed, 0)
  for (const peer of peers) await peer.leave()
})
