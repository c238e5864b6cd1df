/** The swarms that friends have: one open port, home connections, and one or two guests. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clip, continuous, episodic, normal, readings } from '../../scripts/bench/small/task.ts'
import { TASKS } from '../../scripts/bench/small/tasks.ts'
import { singleOut, withLevels, withWrongSign } from '../../scripts/bench/worth/last-peer.ts'
import { planHere } from '../../src/cli/compare/task.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { evaluatorFor, replicaOf } from '../../src/sim/compare/cell.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { encodeForwarding } from '../../src/wire/forwarding.ts'
import { forwardingProtocol } from '../../src/wire/protocol.ts'

const maxEpisodeSteps = TASKS.Lamps!.maxEpisodeSteps ?? 2_000
registerEnv('Lamps', { make: withWrongSign(TASKS.Lamps!).make, maxEpisodeSteps })
registerEnv('Levels', { make: withLevels(TASKS.Lamps!).make, maxEpisodeSteps })

/** Each long episode has its own price, which is observed and shifts every reward. */
const days = episodic(readings(4), continuous(4), (random) => {
  const price = normal(random)
  let shown = [0, 0, 0]
  return {
    look: () => [...shown, price],
    act(_first, _step, all) {
      let cost = 0
      for (let i = 0; i < 4; i++) cost += (all[i]! - 0.7 * shown[i % 3]!) ** 2
      shown = shown.map((value) => clip(0.8 * value + 0.4 * normal(random)))
      return 3 * price - cost
    },
  }
})
registerEnv('Days', { make: days, maxEpisodeSteps: 1_000 })

type Prepare = (nodes: readonly SimulatedNode[]) => void

/** The peers after so many virtual `seconds`, in each of which a peer makes `rate` steps. */
async function swarm(nodes: number, rate: number, seconds: number, more: Record<string, string>, prepare?: Prepare, env = 'Lamps') {
  const flags = { mode: 'free', cooperation: 'gossip', 'set.maxStepsPerSecond': String(rate), ...more }
  const cell = { algo: 'ppo', env, nodes, seed: 11, episodes: 8, greedy: true, whole: true, threshold: null, flags } as const
  const plan = await planHere({ ...cell, steps: 1e6, evalEvery: 1e6 })
  const evaluate = await evaluatorFor(plan, { ...cell, steps: 1e6, evalEvery: 1e6, seed: 0 })
  const over = new AbortController()
  const warnings: { node: number; code: string; message: string }[] = []
  const describe = (node: SimulatedNode) => ({
    id: node.id,
    greedy: evaluate(replicaOf(node), 0),
    published: node.peer!.counters().published!,
    bytes: node.bytesOut,
    heard: node.peer!.remotes.values().map(({ mixes, refusals }) => ({ taken: mixes, leftOut: refusals.get('left_out') ?? 0 })),
  })
  let peers: ReturnType<typeof describe>[] = []
  await runSimulation(plan.settings, {
    signal: over.signal,
    onEvent: (event) => event.event === 'warning' && warnings.push(event),
    onSwarm(all) {
      prepare?.(all)
      all[0]!.clock.after(1_000 * seconds, () => {
        peers = all.map(describe)
        over.abort()
      })
    },
  })
  return { peers, warnings }
}

test('in a star, the creator keeps publishing, all peers learn, and one warning names the creator', async () => {
  const { peers, warnings } = await swarm(8, 250, 20, { unreachable: '7', bandwidth: '5Mbit/s', latency: '20ms', 'set.minPeriodMs': '200' })
  const most = Math.max(...peers.map(({ published }) => published))
  // One peer alone returns about -150.
  for (const { greedy, published } of peers) assert.ok(greedy > -70 && published > 0.7 * most, `${greedy}, ${published} of ${most}`)
  const ofFriend = warnings.filter(({ node }) => node === 3)
  assert.deepEqual(
    ofFriend.map(({ code, message }) => [code, message.includes(peers[0]!.id)]),
    [['slow_forwarder', true]],
  )
})

test('a second open port shares the forwarding', async () => {
  const mostBytes = async (unreachable: string) => Math.max(...(await swarm(8, 25, 30, { unreachable })).peers.map(({ bytes }) => bytes))
  const [one, two] = [await mostBytes('7'), await mostBytes('6')]
  assert.ok(two < 0.7 * one, `${two} for ${one}`)
})

test("a forwarder's claim of a slow link slows only the peers that trust it", async () => {
  const claim: Prepare = (all) => {
    const answer = encodeForwarding({ peers: all.map(({ id }) => id), bytesPerMs: 0.2 })
    all[0]!.network!.serve(forwardingProtocol(all[0]!.run!.id), 1_000, async () => answer)
  }
  const [, trusting, guest] = (await swarm(3, 100, 30, { unreachable: '2', guests: '1' }, claim)).peers
  assert.ok(guest!.published > 3 * trusting!.published, `${guest!.published} and ${trusting!.published}`)
})

test('an only guest whose rewards have the wrong sign is soon left out, and both peers are told why', async () => {
  const { peers, warnings } = await swarm(2, 50, 90, { guests: '1' }, (all) => singleOut(all[1]!))
  // Rewards are evidence only from four episodes on (REWARDS in changes/limits.ts), or honest guests with long episodes would be left out,
  // as in the next test. A message here holds about 63 steps and an episode has 50, so three messages are too few.
  assert.ok(peers[0]!.heard[0]!.taken <= 4, JSON.stringify(peers[0]!.heard))
  assert.deepEqual(warnings.map(({ node, code, message }) => [node, code, message.includes(peers[1 - node]!.id)]).sort(), [
    [0, 'guest_left_out', true],
    [1, 'own_changes_left_out', true],
  ])
  assert.match(warnings.find(({ node }) => node === 0)!.message, /reward of a step is \d\S* there and -\d\S* here/)
  // Without the guard, the creator returns about -290.
  assert.ok(peers[0]!.greedy > -200, String(peers[0]!.greedy))
  assert.equal((await swarm(2, 50, 90, { guests: '1' })).peers[0]!.heard[0]!.leftOut, 0)
})

test('an honest guest keeps its changes where long episodes shift their rewards', async () => {
  const budget = { 'set.horizonSteps': '12000', 'set.horizonCounts': 'peer' }
  const { peers, warnings } = await swarm(2, 200, 60, { guests: '1', 'update-time': '1ms', ...budget }, undefined, 'Days')
  const { taken, leftOut } = peers[0]!.heard[0]!
  assert.ok(taken > 20 && leftOut < 0.05 * taken, `${taken} and ${leftOut}`)
  assert.deepEqual(warnings, [])
})

test('a faulty guest is told that the fault is its own, and accuses nobody', async () => {
  const scenario = JSON.stringify([{ at: '0s', do: 'crash', peers: 3, for: '5s' }])
  const joinsFaulty: Prepare = (all) => all[0]!.clock.after(8_000, () => singleOut(all[3]!))
  const { warnings } = await swarm(4, 100, 60, { guests: '1', scenario }, joinsFaulty)
  assert.deepEqual(warnings.map(({ node, code }) => `${node} ${code}`).sort(), [
    ...[0, 1, 2].map((node) => `${node} guest_left_out`),
    '3 own_changes_left_out',
  ])
})

test('a guest whose environment is mended is taken again, and finds its way back to the replica', async () => {
  const faultyFor40s: Prepare = ([creator, guest]) => creator!.clock.after(40_000, singleOut(guest!))
  const [creator, guest] = (await swarm(2, 100, 120, { guests: '1' }, faultyFor40s)).peers
  const { taken, leftOut } = creator!.heard[0]!
  assert.ok(leftOut > 10 && taken > leftOut, JSON.stringify(creator!.heard))
  assert.ok(Math.abs(guest!.greedy / creator!.greedy - 1) < 0.1, `${guest!.greedy} and ${creator!.greedy}`)
})

test('a guest on another level, which an input names, is worth what a trusted peer is', async () => {
  const beside = (guests: string) => swarm(2, 200, 60, { guests }, (all) => singleOut(all[1]!), 'Levels')
  const [trusted, { peers, warnings }] = [await beside('0'), await beside('1')]
  assert.deepEqual([warnings, peers[0]!.heard[0]!.leftOut], [[], 0])
  assert.ok(peers[0]!.greedy > 1.2 * trusted.peers[0]!.greedy, `${peers[0]!.greedy} and ${trusted.peers[0]!.greedy}`)
})

test('slow guests take all changes of a creator that is 30 times faster', async () => {
  const [creator, guest] = (await swarm(5, 250, 60, { guests: '4', slow: '4:30' })).peers
  const ofCreator = guest!.heard.reduce((a, b) => (a.taken > b.taken ? a : b))
  assert.deepEqual([ofCreator.leftOut, ofCreator.taken >= creator!.published - 1], [0, true])
  assert.ok(guest!.greedy > 1.2 * creator!.greedy, `${guest!.greedy} and ${creator!.greedy}`)
})

test('paused guests are not judged', async () => {
  const pause: Prepare = (all) => all[0]!.clock.after(5_000, () => all.slice(1).map(({ learner }) => learner!.hold()))
  const { peers, warnings } = await swarm(5, 100, 60, { guests: '4' }, pause)
  assert.deepEqual(warnings, [])
  assert.ok(peers[0]!.heard.every(({ taken, leftOut }) => taken > 20 && leftOut === 0))
})

test('an honest only guest that joins a solved run keeps its changes', async () => {
  const scenario = JSON.stringify([{ at: '0s', do: 'crash', peers: 1, for: '60s' }])
  const { peers } = await swarm(2, 500, 75, { guests: '1', scenario }, undefined, 'CartPole-v1')
  const { taken, leftOut } = peers[0]!.heard[0]!
  assert.ok(taken > 100 && leftOut === 0, `${taken} and ${leftOut}`)
})

test("two guests' wrong statistics do not make the honest peers' replicas differ, or keep them from learning", async () => {
  const honest = (await swarm(10, 50, 60, { hostile: '2:statistics' })).peers.slice(0, 8).map(({ greedy }) => greedy)
  // One peer alone returns about -160.
  assert.ok(Math.min(...honest) > -100 && Math.max(...honest) - Math.min(...honest) < 10, String(honest))
})

for (const times of [10, 30])
  test(`beside a guest that is ${times} times slower, honest guests keep their changes`, async () => {
    const { heard } = (await swarm(3, 100, 60, { guests: '2', slow: `1:${times}` })).peers[0]!
    for (const { taken, leftOut } of heard) assert.ok(taken > 0 && leftOut <= 0.05 * (taken + leftOut), JSON.stringify(heard))
  })

test('the quota of an address holds for guests, and not for trusted peers', async () => {
  const oneNetwork: Prepare = ([first]) => {
    const peers = first!.network!.peers.bind(first!.network)
    // These addresses are only labels, from the range for documentation.
    first!.network!.peers = () => peers().map((peer, i) => ({ ...peer, observed: `/ip6/2001:db8::${i + 1}/tcp/4001` }))
  }
  const senders = async (guests: string) =>
    (await swarm(6, 50, 10, { guests }, oneNetwork)).peers[0]!.heard.filter(({ taken }) => taken > 5).length
  assert.deepEqual([await senders('0'), await senders('5')], [5, 4])
})

test('a simulation outlasts a power cut of all its peers', async () => {
  const scenario = ['checkpoint', 'crash', 'resume'].map((kind, i) => ({ at: `${i + 1}s`, do: kind, peers: '0-1' }))
  const flags = { env: 'Lamps', nodes: 2, rounds: 20, cooperation: 'gossip', set: ['maxStepsPerSecond=200'], scenario }
  let last = 0
  await runSimulation(resolveSimulation(flags), {
    between: {
      updates: () => 8,
      look([first]) {
        last = first!.clock.now()
      },
    },
  })
  assert.ok(last > 10_000, String(last))
})
