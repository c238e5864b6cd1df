/** How slow, simulated peers form groups. Alone, an iteration takes each of them 32 s. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { GradientAveraging } from '../../src/peer/gradients/gradients.ts'
import { peerStatus } from '../../src/peer/status.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { freeSwarm } from '../../src/sim/free.ts'
import { resolveSimulation } from '../../src/sim/options.ts'

const SET = ['layers=2', 'environments=1', 'rolloutLength=96', 'batchSize=96', 'epochs=1', 'maxStepsPerSecond=3']

async function swarmOf(count: number, scenario: object[] = [], more = {}) {
  const flags = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', outer: 'rounds', 'update-time': '1ms', latency: '5ms', set: SET }
  const settings = resolveSimulation({ ...flags, ...more, nodes: count, seed: 1, scenario })
  const clock = new VirtualClock()
  const { nodes } = await freeSwarm({
    ...{ clock, settings, seed: 1, between: null, emit() {}, onFault() {} },
    makeCore: (ofLearner) => createLearner(ofLearner),
  })
  const after = async (seconds: number) => {
    await clock.run(1_000 * seconds)
    const statuses = nodes.flatMap(({ peer, network }) => (peer ? peerStatus(peer, { network: network!, clock }, 0) : []))
    return { statuses, sizes: statuses.map(({ group }) => group?.peers ?? 1) }
  }
  return { nodes, after }
}

test('paced peers are one group before any has made a rollout, and show their true gain', async () => {
  const { after } = await swarmOf(4)
  assert.deepEqual((await after(6)).sizes, [4, 4, 4, 4])
  for (const { group, steps } of (await after(32)).statuses) {
    assert.equal(steps, 96)
    assert.deepEqual([group!.speedup!.factor.toFixed(1), group!.times!.waiting.toFixed(2)], ['4.0', '0.00'])
  }
})

test('late peers hear of a group during its iteration, and enter together at its end', async () => {
  const { after } = await swarmOf(5, [{ at: '0s', do: 'crash', peers: '2-4', for: '22s' }])
  // The pair's iterations take 16 s, and the second ends about 35 s after the start.
  assert.deepEqual((await after(30)).sizes, [2, 2, 1, 1, 1])
  assert.deepEqual((await after(8)).sizes, [5, 5, 5, 5, 5])
})

test('a group with long iterations leaves within a minute once gossip would be sooner', async () => {
  const recipe = { outer: undefined, cooperation: 'auto', set: ['layers=128,128', 'horizonSteps=40000', 'maxStepsPerSecond=16'] }
  const { after } = await swarmOf(4, [{ at: '20s', do: 'latency', latency: '600ms' }], recipe)
  assert.deepEqual((await after(19)).sizes, [4, 4, 4, 4])
  assert.deepEqual((await after(61)).sizes, [1, 1, 1, 1])
})

test('24 peers are in two groups within 6 s', async () => {
  const { after } = await swarmOf(24)
  assert.deepEqual(
    (await after(6)).sizes.toSorted((a, b) => a - b),
    [...Array(8).fill(8), ...Array(16).fill(16)],
  )
})

test('a member that claims to need a day for an iteration, and then stalls, is given up by our own speed', async () => {
  const { nodes, after } = await swarmOf(2)
  await after(10)
  Object.defineProperty(nodes[1]!.peer!.way(GradientAveraging)!, 'iterationMs', { value: 86_400_000 })
  nodes[1]!.learner!.inGroup = () => new Promise(() => {})
  // The deadline is twice four iterations alone, from the end of the next rollout.
  assert.equal((await after(60)).sizes[0], 2)
  assert.equal((await after(256)).statuses[0]!.counters.groupMissed, 1)
})
