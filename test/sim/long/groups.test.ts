/** What a peer sends and takes in of others does not grow with the swarm, where its founder said how many there would be. Peers go their own way. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { resolveSimulation } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'

/** In the first round nobody has heard of anybody; then come the three of a group. */
const ROUNDS = 4

const FLAGS = { learning: 'off', init: 'independent', dim: 64, period: 1, mode: 'free', 'update-time': '250ms', latency: '5ms-20ms' }

for (const [nodes, groups] of [
  [20, 3],
  [100, 13],
] as const) {
  test(`${nodes} peers stay one swarm, have one exchange a round each, and come together as the law says`, async () => {
    let swarm: readonly SimulatedNode[] = []
    const exchanges = () => swarm.map(({ peer }) => peer!.counters()).map((counts) => counts.exchanges! + counts.exchangesAnswered!)
    let first: readonly number[] = []
    let last: readonly number[] = []
    // Rounds in which a heartbeat gets everywhere: it may wait for two seconds at each peer that passes it on.
    const flags = { ...FLAGS, 'update-time': '8s', nodes, rounds: ROUNDS, expect: nodes }
    const { summary, averaging } = await runSimulation(resolveSimulation(flags), {
      onSwarm: (all) => {
        swarm = all
      },
      onRound: (round) => {
        if (round === 1) first = exchanges()
        if (round !== ROUNDS) return
        last = exchanges()
        for (const { peer } of swarm) assert.equal(peer!.alive, nodes - 1)
      },
    })
    assert.deepEqual([averaging.strategy, averaging.partner], ['pairwise', 'groups'])
    const perRound = last.reduce((sum, count, i) => sum + count - first[i]!, 0) / nodes / (ROUNDS - 1)
    assert.ok(Math.abs(perRound - 1) < 0.05, `${perRound} exchanges of a peer a round`)
    const left = (summary.consensusDistance[ROUNDS]! / summary.consensusDistance[1]!) ** 2
    const law = (groups - 1) / (nodes - 1)
    assert.ok(left > 0.7 * law && left < 1.4 * law, `${left} of the squared distance is left, not ${law}`)
  })
}

test('with broadcast, 24 peers publish as many snapshots together as 8 do', async () => {
  const published = async (nodes: number) => {
    let swarm: readonly SimulatedNode[] = []
    let count = 0
    await runSimulation(resolveSimulation({ ...FLAGS, nodes, rounds: 12, strategy: 'broadcast', expect: 8 }), {
      onSwarm: (all) => {
        swarm = all
      },
      onRound: () => {
        count = swarm.reduce((sum, { peer }) => sum + peer!.counters().published!, 0)
      },
    })
    return count
  }
  assert.deepEqual([await published(8), await published(24)], [96, 96])
})
