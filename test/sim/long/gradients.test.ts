/** Whole simulated peers that average gradients: faults at seeded moments, guests, and the choice by the link. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { median } from '../../../scripts/bench/runner/statistics.ts'
import type { PeerStatus } from '../../../src/observe/events.ts'
import { peerStatus } from '../../../src/peer/status.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { resolveSimulation } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import { seededRandom } from '../../../src/util/random.ts'

const SET = ['layers=16', 'rolloutLength=32', 'epochs=2', 'horizonSteps=40000']
const RUN = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', outer: 'rounds', nodes: 4, period: 1, 'update-time': '1s', set: SET }

/** A round is a second. */
async function simulated(flags: object) {
  const nodes: SimulatedNode[] = []
  const seconds: PeerStatus[][] = []
  const warnings: string[] = []
  const { summary } = await runSimulation(resolveSimulation({ ...RUN, ...flags }), {
    onSwarm: (all) => nodes.push(...all),
    onEvent: (event) => 'code' in event && event.code !== 'far_apart' && warnings.push(`${event.node} ${event.code}`),
    onRound: () =>
      seconds.push(nodes.flatMap(({ peer, network, clock }) => (peer ? peerStatus(peer, { network: network!, clock }, 0) : []))),
  })
  const counts = (name: string, second = -1) => seconds.at(second)!.map(({ counters }) => counters[name]!)
  const sizes = (second: number) => seconds.at(second)!.map(({ group }) => group?.peers ?? 1)
  return { summary, seconds, warnings, counts, sizes, end: seconds.at(-1)! }
}

const LAN = { latency: '5ms', rounds: 48 }
// With rollouts this short and the default lambda, the episode length keeps swinging between 200 and 500.
const LEARNING = { ...LAN, rounds: 160, set: [...SET, 'lambda=0.98'] }
const meanLength = (from: PeerStatus, to: PeerStatus) => (to.steps - from.steps) / Math.max(1, to.episodes - from.episodes)

for (const [name, fault, meanwhile] of [
  ['is killed', { do: 'crash', peers: 1 }, [3, 3, 3]],
  ['is paused for 10 s', { do: 'pause', peers: 1 }, [3, 4, 3, 3]],
  ['is cut off with another', { do: 'partition', peers: '1-2' }, [2, 2, 2, 2]],
] as const) {
  for (const seed of [1, 2]) {
    test(`a member ${name}: the others go on, all agree again, and they learn (seed ${seed})`, async () => {
      const scenario = [{ ...fault, at: `${10_000 + seededRandom(name, seed).below(1_000)}ms`, for: '10s' }]
      const { sizes, counts, seconds, end, warnings } = await simulated({ ...LEARNING, seed, scenario })
      assert.deepEqual([sizes(9), sizes(19), sizes(-1)], [[4, 4, 4, 4], meanwhile, [4, 4, 4, 4]])
      assert.ok(counts('groupWaitMs', 19)[0]! - counts('groupWaitMs', 10)[0]! < 3_000)
      // A digest that differed would be followed by a copy.
      assert.deepEqual(counts('groupCopies'), counts('groupCopies', 35))
      assert.ok(meanLength(seconds[144]![0]!, end[0]!) > 350)
      assert.deepEqual(warnings, [])
    })
  }
}

test('a member that is three times slower makes a third of the steps, and nobody waits for it', async () => {
  const runs = []
  for (const seed of [1, 2, 3]) runs.push(await simulated({ ...LEARNING, slow: '1:3', seed }))
  const { end } = runs[0]!
  assert.deepEqual(
    end.map(({ group }) => group!.share.toFixed(1)),
    ['0.3', '0.1', '0.3', '0.3'],
  )
  assert.ok(end.every(({ group }) => group!.times!.waiting < 0.15))
  // About one seed in twelve stays at episodes of 230 steps, so the median counts.
  assert.ok(median(runs.map((run) => meanLength(run.seconds[144]![0]!, run.end[0]!))) > 350)
  assert.match(end[0]!.group!.times!.soonerWithOneMore.toFixed(1), /^1\.[23]$/)
  // These peers start together, so no speed alone is known, and nothing is claimed.
  assert.deepEqual([end[0]!.gain, end[0]!.forecast], [undefined, undefined])
})

test('with a policy lag, all-reduces that fit into the time of collecting cost nothing', async () => {
  const iterations = async (lag: number) => {
    const { counts } = await simulated({ nodes: 2, latency: '30ms', rounds: 30, set: [...SET, `policyLag=${lag}`] })
    return counts('groupIterations', 29)[0]! - counts('groupIterations', 9)[0]!
  }
  assert.deepEqual([(await iterations(0)) < 34, await iterations(1)], [true, 40])
})

test('throttled members keep steady shares', async () => {
  const { seconds } = await simulated({
    ...LAN,
    rounds: 200,
    'update-time': '1ms',
    set: [...SET, 'maxStepsPerSecond=256'],
  })
  assert.deepEqual(new Set(seconds.slice(-50).flatMap((all) => all.map(({ group }) => Math.round(1 / group!.share)))), new Set([4]))
})

test('a peer behind a slow link stays out and says so; all members add what it brings alike', async () => {
  const { end, sizes, counts, warnings } = await simulated({
    ...LAN,
    rounds: 25,
    scenario: [{ at: '0s', do: 'latency', peers: 2, latency: '200ms' }],
  })
  assert.deepEqual(sizes(-1), [3, 3, 1, 3])
  assert.match(end[2]!.cooperation!, /and no gradients, because gradients would take too long/)
  assert.deepEqual(warnings, ['2 stays_out'])
  assert.ok(end[0]!.peers.find(({ id }) => id === end[2]!.peer)!.mixes > 10)
  assert.deepEqual(counts('groupCopies'), counts('groupCopies', 15))
})

test('peers change to parameter averaging when their link gets slow, and back when it is fast again', async () => {
  const scenario = [{ at: '8s', do: 'latency', latency: '150ms', for: '60s' }]
  const { seconds } = await simulated({ ...LAN, nodes: 2, rounds: 210, scenario, set: [...SET, 'environments=1'] })
  assert.deepEqual(
    [7, 65, 210].map((second) => seconds[second]![0]!.way),
    ['gradients', 'averaging', 'gradients'],
  )
})

test('more than sixteen peers form several groups', async () => {
  const { sizes } = await simulated({
    nodes: 19,
    latency: '1ms',
    rounds: 7,
    'update-time': '20s',
    set: ['layers=2', 'rolloutLength=4', 'epochs=1'],
  })
  assert.deepEqual(
    sizes(-1).sort((a, b) => a - b),
    [3, 3, 3, ...Array(16).fill(16)],
  )
})

for (const algo of ['ppo', 'a2c']) {
  test(`${algo} in lock step: all hold the same bits, each makes one peer's steps in a round, and the run repeats`, async () => {
    const flags = {
      algo,
      preset: 'default',
      rounds: 2,
      period: 1,
      set: ['environments=8', 'rolloutLength=8', ...(algo === 'ppo' ? ['batchSize=64', 'epochs=1'] : [])],
    }
    const { summary, end } = await simulated(flags)
    assert.deepEqual(summary.consensusDistance, [0, 0, 0])
    assert.deepEqual(
      end.map(({ steps, updates }) => [steps, updates]),
      Array(4).fill([128, 8]),
    )
    assert.deepEqual((await simulated(flags)).summary, summary)
  })
}
