/** Rounds with a common start between whole peers, on virtual time. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { serialize } from 'node:v8'
import { squaredDistance, sumOfSquares } from '../../../src/average/distance.ts'
import { CLIP_FACTOR } from '../../../src/average/limits.ts'
import { CommonRounds } from '../../../src/peer/rounds/rounds.ts'
import { peerStatus } from '../../../src/peer/status.ts'
import type { RoundStart, RoundWork } from '../../../src/ports/learner.ts'
import { perfectWires, type Wires } from '../../../src/sim/network/wires.ts'
import type { SimulatedNode } from '../../../src/sim/node.ts'
import { resolveSimulation } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import { sha256Hex } from '../../../src/util/sha256.ts'
import { type VirtualPeer, type VirtualPeerOptions, VirtualSwarm } from '../../support/virtual-swarm.ts'

const ITERATION_MS = 100
const SMALL = ['layers=4', 'environments=2', 'rolloutLength=16', 'batchSize=16', 'epochs=1', 'averageGradients=false']
const RUN = { env: 'Pendulum-v1', algo: 'ppo', outer: 'rounds', period: 2, set: SMALL }
const PACE = { updateMs: ITERATION_MS, sliceUpdates: 1 }
const INVITED = { credential: { secret: new Uint8Array(16).fill(7), name: null } }

interface Member extends VirtualPeer {
  /** What its learner was given and gave, in order. */
  readonly calls: ({ start: RoundStart } | { work: RoundWork } | { mix: Float32Array })[]
  count(name: string): number
  /** Digest of all that its last round began with; null before the first. */
  bits(): string | null
}

async function member(swarm: VirtualSwarm, options: VirtualPeerOptions): Promise<Member> {
  const added = await swarm.add({ ...PACE, ...options, set: { ...options.set, averageGradients: 'false' } })
  const { learner } = added.peer.run
  const { takeStart, mix } = learner
  const iterate = learner.iterate.bind(learner)
  const calls: Member['calls'] = []
  let bits: string | null = null
  Object.assign(learner, {
    takeStart(start: RoundStart) {
      calls.push({ start })
      bits = sha256Hex(serialize(start))
      return takeStart(start)
    },
    mix: (delta: Float32Array) => calls.push({ mix: delta.slice() }) && mix(delta),
    async iterate(iterations: number) {
      const work = await iterate(iterations)
      if (work !== null && iterations > 0) calls.push({ work })
      return work
    },
  })
  return { ...added, calls, bits: () => bits, count: (name) => added.peer.counters()[name]! }
}

/** `others`: how each joiner differs. Returns once all have taken some rounds together. */
async function group(swarm: VirtualSwarm, others: readonly VirtualPeerOptions[], first: VirtualPeerOptions = {}): Promise<Member[]> {
  const members = [await member(swarm, { flags: RUN, ...first })]
  for (const options of others)
    members.push(await member(swarm, { join: members.map(({ network }) => network.addresses()[0]!), ...options }))
  await agreed(swarm, members)
  return members
}

const lastStart = ({ calls }: Member) => calls.findLast((call) => 'start' in call)?.start

/** Until all begin five further rounds with the same bits. */
async function agreed(swarm: VirtualSwarm, members: readonly Member[], limitMs = 10_000): Promise<void> {
  const seen = new Set(members.map(lastStart))
  const before = seen.size
  const isSame = () => members.every((one) => one.bits() !== null && one.bits() === members[0]!.bits())
  await swarm.until(() => isSame() && seen.add(lastStart(members[0]!)).size >= before + 5, limitMs, 'all begin with the same bits')
}

/** Wires of 5 ms on which everything is lost while `drops` says so. */
function dropping(drops: (from: number, to: number) => boolean): Wires {
  const wires = perfectWires(5)
  return {
    ...wires,
    gossip: (from, to, bytes) => (drops(from, to) ? [] : wires.gossip(from, to, bytes)),
    stream: (from, to) => (drops(from, to) ? 'stall' : 5),
  }
}

test('with perfect rounds all peers hold the same parameters, normalisers and schedules after each, and again on a second run', async () => {
  const simulate = async () => {
    let rounds = 0
    const { summary } = await runSimulation(resolveSimulation({ ...RUN, nodes: 3, rounds: 6 }), {
      between: {
        updates: () => 1,
        look(nodes) {
          const [first, ...others] = nodes.map((node) => ({
            parameters: node.replica(new Float32Array(node.run!.parameterCount)),
            normalisers: node.core!.normalisers(),
            steps: node.core!.scheduleSteps,
          }))
          assert.ok(first!.normalisers.all[0]!.count > 0)
          for (const other of others) assert.deepEqual(other, first)
          rounds = nodes[0]!.peer!.counters().commonRounds!
        },
      },
    })
    assert.ok(rounds >= 6)
    return summary.digest
  }
  assert.equal(await simulate(), await simulate())
})

for (const algo of ['a2c', 'impala'])
  test(`with ${algo} a round has a period of updates, and a slow peer makes fewer`, async () => {
    const swarm = new VirtualSwarm()
    const flags = { algo, outer: 'rounds', period: 10, set: ['layers=4', 'environments=1'] }
    const members = await group(swarm, [{ updateMs: 20 }], { flags, updateMs: 10 })
    await swarm.clock.run(1_000)
    const [fast, slow] = members.map(({ calls }) => calls.findLast((call) => 'work' in call)!.work.steps)
    assert.deepEqual([fast, slow], [50, 25])
  })

test('a lone peer learns exactly as in a run without rounds', async () => {
  const learned = async (outer: string) => {
    const swarm = new VirtualSwarm()
    const { peer } = await swarm.add({ ...PACE, flags: { ...RUN, outer } })
    await swarm.clock.run(20 * ITERATION_MS)
    return peer.run.learner.saveState({ replay: false })
  }
  assert.deepEqual(await learned('rounds'), await learned('none'))
})

test('joiners fall into step, a slow one does less, nobody waits long, and the status says so', async () => {
  const swarm = new VirtualSwarm()
  const members = await group(swarm, [{}, { updateMs: 3 * ITERATION_MS }])
  await swarm.clock.run(3_000)
  const read = (one: Member) => ({
    ...Object.fromEntries(['commonRounds', 'commonWaitMs', 'commonLate', 'published'].map((name) => [name, one.count(name)])),
    steps: one.peer.run.learner.progress().steps,
  })
  const before: Record<string, number>[] = members.map(read)
  await swarm.clock.run(4_000)
  const made = members.map((one, i) => Object.fromEntries(Object.entries(read(one)).map(([name, now]) => [name, now - before[i]![name]!])))
  for (const { commonRounds, commonWaitMs, commonLate, published } of made) {
    assert.ok(commonRounds! >= 20 && commonWaitMs! < 4_000 / 5, `${commonRounds} rounds, ${commonWaitMs} ms`)
    assert.deepEqual([commonLate, published], [0, 0])
  }
  const share = made[2]!.steps! / made[0]!.steps!
  assert.ok(share > 0.25 && share < 0.4, String(share))
  const { peer, network } = members[0]!
  const status = peerStatus(peer, { network, clock: swarm.clock }, 0)
  assert.deepEqual([status.way, status.rounds?.peers], ['rounds', 3])
  assert.match(status.cooperation!, /^3 trusted peers take one common step after each iteration, .* \(r = \d\.\d of 3\)/)
  assert.ok(status.peers.every(({ mixes }) => mixes > 0))
})

test('with latency, loss, a slow peer and one that is replaced, nearly all rounds are common and nobody waits a fifth of its time', async () => {
  const rough = { latency: '20ms', loss: 0.05, slow: '1:3', scenario: [{ at: '2s', do: 'crash', peers: 2, for: '1s' }] }
  const set = [...SMALL, 'environments=1', 'lambda=0.5']
  const settings = resolveSimulation({ ...RUN, ...rough, set, nodes: 5, rounds: 50, 'update-time': '100ms' })
  let counters: readonly Readonly<Record<string, number>>[] = []
  const look = (nodes: readonly SimulatedNode[]) => {
    counters = nodes.map(({ peer }) => peer?.counters() ?? {})
  }
  const { faults } = await runSimulation(settings, { between: { updates: () => 2, look } })
  assert.equal(faults.length, 1)
  for (const [i, { commonRounds, commonMissed, commonWaitMs }] of counters.entries()) {
    // Joining takes seconds where requests are lost.
    assert.ok(commonRounds! > (i === 2 ? 3 : 25) && commonMissed! < (4 * commonRounds!) / 10, `${commonRounds}, ${commonMissed}`)
    assert.ok(commonWaitMs! < 10_000 / 5)
  }
})

test('a peer that pauses, leaves or crashes costs one deadline at most, and the last one is as fast as alone', async () => {
  const swarm = new VirtualSwarm()
  const [first, ...others] = await group(swarm, [{}, {}])
  const costs = async (what: () => Promise<void>) => {
    const missed = first!.count('commonMissed')
    await what()
    await swarm.clock.run(1_500)
    return first!.count('commonMissed') - missed
  }
  assert.ok((await costs(() => others[0]!.peer.pause())) <= 1)
  await others[0]!.peer.resume()
  await agreed(swarm, [first!, ...others])
  assert.ok((await costs(() => others[0]!.leave())) <= 1)
  assert.ok((await costs(() => others[1]!.crash())) <= 1)
  const { learner } = first!.peer.run
  const { steps } = learner.progress()
  await swarm.clock.run(10 * ITERATION_MS)
  assert.equal(learner.progress().steps - steps, 10 * 32)
  assert.deepEqual(first!.peer.way(CommonRounds)!.otherMembers(), [])
})

test('a peer that is cut off in silence costs one deadline, and catches up without pulling the others back', async () => {
  let isCut = false
  const swarm = new VirtualSwarm(() => dropping((from, to) => isCut && (from === 2 || to === 2)))
  const members = await group(swarm, [{}, {}])
  const [first, , cut] = members as [Member, Member, Member]
  const missed = first.count('commonMissed')
  isCut = true
  await swarm.clock.run(1_500)
  assert.equal(first.count('commonMissed') - missed, 1)
  assert.ok(cut.calls.findLast((call) => 'work' in call)!.work.scheduleSteps < lastStart(first)!.scheduleSteps - 200)
  isCut = false
  const since = first.calls.length
  await agreed(swarm, members)
  const schedules = first.calls.slice(since).flatMap((call) => ('start' in call ? [call.start.scheduleSteps] : []))
  assert.ok(schedules.every((steps, i) => i === 0 || steps > schedules[i - 1]!))
})

test('a change that only some peers received leaves a difference, which heals', async () => {
  let isLost = false
  const swarm = new VirtualSwarm(() => dropping((from, to) => isLost && from === 2 && to === 1))
  const members = await group(swarm, [{}, {}])
  const starts = () => members[1]!.calls.filter((call) => 'start' in call).length
  // The statuses for this round have arrived by then.
  await swarm.clock.run(10)
  const before = starts()
  isLost = true
  await swarm.until(() => starts() > before, 1_000, 'a round ends without the change of the third')
  assert.notDeepEqual(lastStart(members[1]!)!.parameters, lastStart(members[0]!)!.parameters)
  isLost = false
  await agreed(swarm, members, 15 * ITERATION_MS)
})

test('an untrusted peer is averaged with, is never waited for, and moves a replica no further than the clip of own updates allows', async () => {
  const swarm = new VirtualSwarm()
  const members = await group(swarm, [INVITED, INVITED], INVITED)
  const [first] = members as [Member]
  const outsider = await swarm.add({ ...PACE, join: first.network.addresses(), credential: { secret: null, name: null } })
  await swarm.clock.run(3_000)
  const missed = first.count('commonMissed')
  await swarm.clock.run(6_000)
  assert.ok(outsider.of('mix').length > 20 && first.of('mix').some((mix) => mix.with === outsider.network.id))
  for (const one of [...members, outsider]) assert.deepEqual([one.peer.authors.refused(), one.of('warning')], [{}, []])
  assert.deepEqual([first.count('commonMissed'), outsider.peer.counters().commonRounds], [missed, 0])

  const since = first.calls.length
  const { learner } = outsider.peer.run
  await learner.mix(new Float32Array(first.peer.run.parameterCount).fill(0.01))
  await swarm.clock.run(2_000)
  const calls = first.calls.slice(since)
  const longest = Math.max(...first.calls.map((call) => ('work' in call ? squaredDistance(call.work.start, call.work.end) : 0)))
  // Two iterations in a period of 200 ms, three at most; one vote of four.
  const most = (CLIP_FACTOR * Math.sqrt(3 * longest)) / 4
  let expected = null as Float32Array | null
  let mixes = 0
  for (const call of calls) {
    if ('start' in call) expected = call.start.parameters
    else if ('work' in call) assert.deepEqual(call.work.start, expected ?? call.work.start, 'a mix is part of the start, not of the change')
    else {
      expected = expected?.map((value, i) => value + call.mix[i]!) ?? null
      assert.ok(Math.sqrt(sumOfSquares(call.mix)) <= most)
      mixes++
    }
  }
  assert.ok(mixes > 3)
})

test('the changes of a large model arrive too', async () => {
  const swarm = new VirtualSwarm()
  const large = { ...RUN, set: [...SMALL, 'layers=64,64,64,64,64,64,64,64,64', 'rolloutLength=2', 'batchSize=4'] }
  const [first] = await group(swarm, [INVITED], { ...INVITED, flags: large })
  assert.ok(4 * first!.peer.run.parameterCount > 2 ** 18)
})

test('on a link that is too slow for their iterations peers soon average, at full speed, and say why', async () => {
  const swarm = new VirtualSwarm(() => perfectWires(100))
  const first = await member(swarm, { flags: RUN, updateMs: 10, set: { rolloutLength: 2, batchSize: 4 } })
  const members = [first, await member(swarm, { join: first.network.addresses(), updateMs: 10 })]
  const texts = () => members.map(({ peer, network }) => peerStatus(peer, { network, clock: swarm.clock }, 0).cooperation).join()
  await swarm.until(() => members.some(({ peer }) => peer.cooperation().reason === 'slow_link'), 20_000, 'one gives up')
  assert.match(texts(), /this peer averages for now: the other peers' changes take too long to arrive/)
  await swarm.clock.run(1_000)
  const { learner } = first.peer.run
  const [{ steps }, published] = [learner.progress(), first.count('published')]
  await swarm.clock.run(1_000)
  assert.equal(learner.progress().steps - steps, 100 * 4)
  assert.ok(first.count('published') > published)
})
