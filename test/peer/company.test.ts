/** A peer that should have others says so when it is alone, and is introduced to one by hand. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meet } from '../../src/daemon/control/meeting.ts'
import { ALONE_MS } from '../../src/daemon/limits.ts'
import { watchCompany } from '../../src/daemon/warnings/company.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import type { PeerPorts } from '../../src/peer/run/run.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { VirtualSwarm } from '../support/virtual-swarm.ts'

/** What is told while the number of others changes as `story` says, after each ALONE_MS. */
async function told(known: number, ...story: readonly number[]): Promise<readonly string[]> {
  const clock = new VirtualClock()
  const messages: string[] = []
  let [alive = 0] = story
  let tell = (_: PeerEvent) => {}
  const on = (listener: (event: PeerEvent) => void) => {
    tell = listener
    return () => {}
  }
  const emit = (event: PeerEvent) => event.event === 'warning' && messages.push(event.message.split(',')[0]!)
  const end = watchCompany({ alive: () => alive, known, dataDir: '/data/run', clock, on, emit })
  for (const next of story) {
    alive = next
    tell({ event: 'peer', id: 'x', state: next > 0 ? 'alive' : 'silent' })
    tell({ event: 'peer', id: 'y', state: 'left' })
    await clock.run(ALONE_MS + 1)
  }
  end()
  return messages
}

test('a peer that lost everybody, or finds nobody again, is told of once; a run founded to be alone is not', async () => {
  const lost = 'All other peers of this run have left or are out of reach'
  const missing = 'None of the peers that were in this run before answers'
  assert.deepEqual(await told(0, 0, 0), [])
  assert.deepEqual(await told(0, 0, 2, 1, 0, 0), [lost])
  assert.deepEqual(await told(3, 0, 0), [missing])
  assert.deepEqual(await told(3, 0, 1, 0), [missing, lost])
  assert.deepEqual(await told(3, 1, 1), [])
})

test('running peers of one run meet by an address; one of another run is named and hung up on', async () => {
  const swarm = new VirtualSwarm()
  const first = await swarm.add({ waitForPeers: 9 })
  const other = await swarm.add({ waitForPeers: 9 })
  const ports = { network: first.network, clock: swarm.clock } as unknown as PeerPorts
  const [address] = other.network.addresses()
  await assert.rejects(swarm.during(meet(first.peer.run, ports, address)), {
    code: 'other_run',
    message: `The peer at ${address} takes part in another run, so the two have nothing to average; to leave this run for that one, stop this peer and paste the join command that the other one printed.`,
  })
  assert.deepEqual(first.network.peers(), [])
  const member = await swarm.add({ join: first.network.addresses(), waitForPeers: 9 })
  assert.deepEqual(await swarm.during(meet(first.peer.run, ports, member.network.addresses()[0])), { peer: member.network.id })
})
