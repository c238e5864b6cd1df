/** What a peer of a run that was founded for many costs, and how soon others notice that it is gone, whatever the size of the swarm. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_SENDERS_PER_ADDRESS } from '../../../src/peer/gossip/gate/limits.ts'
import { KEPT_CONNECTIONS } from '../../../src/sim/limits.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { resolveSimulation } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'

/**
 * Seconds: when all know each other; how long is measured, which is two heartbeats of 60 peers; and in which one that then crashes is
 * missed.
 */
const FROM = 5
const WINDOW = 12
const NOTICED = 8

/** Bytes that a peer sends in the window, and how many of the others have noticed the crash after NOTICED. */
async function observe(nodes: number): Promise<{ readonly bytes: number; readonly noticed: number }> {
  let swarm: readonly SimulatedNode[] = []
  const sent = () => swarm.reduce((sum, { bytesOut }) => sum + bytesOut, 0) / nodes
  let bytes = 0
  let noticed = 0
  const crashed = nodes - 1
  const scenario = [{ at: `${FROM + WINDOW}s`, do: 'crash', peers: crashed }]
  const flags = { learning: 'off', dim: 1_000, period: 1, 'update-time': '1s', latency: '20ms-60ms', scenario }
  await runSimulation(resolveSimulation({ ...flags, nodes, expect: nodes, rounds: FROM + WINDOW + NOTICED }), {
    onSwarm: (all) => {
      swarm = all
    },
    onRound: (round) => {
      if (round === FROM) bytes = -sent()
      if (round === FROM + WINDOW + NOTICED) noticed = swarm.filter(({ peer }) => peer?.alive === nodes - 2).length
      if (round !== FROM + WINDOW - 1) return
      bytes += sent()
      for (const { peer } of swarm) assert.equal(peer!.alive, nodes - 1)
    },
  })
  return { bytes, noticed }
}

test('a peer sends at most twice as much with 60 peers as with 20, and a crash is noticed by all within seconds', async () => {
  const [few, many] = [await observe(20), await observe(60)]
  assert.ok(few.bytes > 0 && many.bytes < 2 * few.bytes, `${many.bytes} bytes with 60 peers, ${few.bytes} with 20`)
  assert.deepEqual([few.noticed, many.noticed], [19, 59])
})

test('among public addresses every peer hears of all, and averages with more of them than it has neighbours', async () => {
  const nodes = 32
  const partners = new Set<string>()
  const refused: string[] = []
  let swarm: readonly SimulatedNode[] = []
  const flags = { learning: 'off', dim: 10, period: 1, 'update-time': '250ms', latency: '20ms' }
  await runSimulation(resolveSimulation({ ...flags, nodes, expect: nodes, rounds: 60 }), {
    onSwarm: (all) => {
      swarm = all
      // Nothing is sent there: the network is in memory.
      const homes = new Map(all.map(({ id, index }) => [id, `/ip4/${20 + index}.1.1.1/tcp/1`]))
      for (const { network } of all) {
        const peers = network!.peers.bind(network)
        network!.peers = () => peers().map((peer) => ({ ...peer, observed: homes.get(peer.id)! }))
      }
    },
    onEvent: (event) => {
      if (event.event === 'refused') refused.push(event.code)
      if (event.event === 'mix' && event.node === 0) partners.add(event.with)
    },
    onRound: (round) => {
      if (round === 60) for (const { peer } of swarm) assert.equal(peer!.alive, nodes - 1)
    },
  })
  assert.deepEqual(refused, [])
  assert.ok(partners.size > KEPT_CONNECTIONS + MAX_SENDERS_PER_ADDRESS, `${partners.size} partners`)
})
