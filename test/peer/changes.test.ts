/** The parts of the gossip of changes, with answers by hand. long/changes.test.ts has whole peers. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pieceStart, weightOf } from '../../src/average/changes.ts'
import { againstGroup } from '../../src/cooperation/choose.ts'
import { arrayMaths } from '../../src/engines/wasm/kernels/arrays.ts'
import { plain } from '../../src/engines/wasm/kernels/plain.ts'
import { sizesAlone, sizesInGossip } from '../../src/learn/sizes/sizes.ts'
import { Blocks } from '../../src/peer/gossip/changes/blocks.ts'
import { messagesMs } from '../../src/peer/gossip/changes/divider.ts'
import { nextAllowance } from '../../src/peer/gossip/changes/forwarding.ts'
import { Inbox } from '../../src/peer/gossip/changes/inbox.ts'
import { RewardEvidence } from '../../src/peer/gossip/changes/rewards.ts'
import { Traffic } from '../../src/peer/gossip/changes/traffic.ts'
import { openChange, withChange } from '../../src/peer/gossip/gate/change.ts'
import { bounded, differenceOf, faded, medianOf, usualOf, withCritics } from '../../src/peer/gossip/statistics.ts'
import { paceAfter } from '../../src/peer/membership/totals.ts'
import { seededRandom } from '../../src/util/random.ts'
import { decodeChange, encodeChange } from '../../src/wire/change.ts'

const CRITIC = {
  slices: ['hidden', 'value/kernel', 'value/bias'].map((name, offset) => ({ name, offset, length: 1, shape: [1] })),
  criticNormaliser: 0,
}

const moments = (count: number, mean: number, variance: number) => ({
  count,
  mean: Float64Array.of(mean),
  m2: Float64Array.of(count * variance),
})

test('a round is so long that messages take a tenth of the CPU time that the peer gets', () => {
  const roundMs = (cpuMs: number, queuedMs: number) => messagesMs(7, 10_000, { ms: 1_000, messages: 10, cpuMs, queuedMs })
  assert.deepEqual([roundMs(0, 0), roundMs(15, 0), roundMs(15, 500)], [140, 105, 210])
  assert.deepEqual([roundMs(1, 0), roundMs(900, 0), roundMs(20, 1_000)], [70, 280, 700], 'a measurement is believed within bounds')
  assert.equal(messagesMs(1, 10_000, { ms: 1_000, messages: 10, cpuMs: 30, queuedMs: 0 }), 60, 'a pair counts its own message too')
})

test('the weight is the root of 2 N over N, and at most 1', () => {
  assert.deepEqual([weightOf(1), weightOf(8), weightOf(32)], [1, 0.5, 0.25])
  assert.deepEqual(
    [0.5, 4, 100].map((iterations) => weightOf(8, iterations)),
    [0.5, 0.25, 0.125],
  )
})

test('critics are compared in units of return, and their difference is in the larger units', () => {
  const replica = (parameters: number[], mean: number, deviation: number) => ({
    parameters: Float32Array.from(parameters),
    normalisers: [moments(1, 0, 0), moments(4, mean, deviation * deviation)],
  })
  // Both critics give 8 h + 12.
  const mine = replica([1, 4, 1], 10, 2)
  assert.deepEqual([...differenceOf(CRITIC, replica([3, 2, 0], 12, 4), mine)], [2, 0, 0])
  assert.deepEqual([...differenceOf(CRITIC, replica([1, 1, 0], 12, 1_024), mine)], [0, 1_016 / 1_024, 0])
})

test("a guest's statistics have a bounded effect", () => {
  const [usual, last] = [moments(10, 1, 4), moments(10, 0, 0)]
  assert.deepEqual(bounded(moments(1e9, 1e30, 1e30), usual, last), moments(10, 7, 36))
  assert.deepEqual(bounded(moments(5, 2, 3), usual, last), moments(5, 2, 3))
  assert.deepEqual(bounded(moments(5, 2, 3), usual), moments(1, 2, 3), 'they come gradually')
  assert.deepEqual(faded([moments(10, 2, 4)]), [moments(9, 2, 4)], 'and go gradually')
  assert.deepEqual(bounded(moments(5, 2, 0), moments(10, 1, 0), last), moments(5, 2, 0), 'an input that is constant here may name a level')
  assert.deepEqual(usualOf(moments(2, 9, 9), [moments(8, 1, 4), moments(1e9, -1e9, 0)]), moments(8, 1, 4))
  const [own, liar] = [moments(1, 1, 4), moments(1, 1e30, 0)]
  assert.deepEqual(medianOf(own, [liar]), own)
  assert.deepEqual(medianOf(own, [liar, moments(1, 2, 3)]), moments(1, 2, 3))
})

test('peers that have no samples yet do not pull the mean reward to 0', () => {
  const [none, some] = [moments(0, 0, 0), moments(8, -5, 4)]
  const guests = [none, none, some].map((each) => ({ normalisers: [each], isGuest: true }))
  assert.deepEqual(withCritics(CRITIC, [none], [some], guests), [moments(1, -5, 4)])
  assert.deepEqual(withCritics(CRITIC, [none], [none], guests), [none])
})

test('a critic that is huge in tiny units hardly pulls, and a near one is averaged', () => {
  const pulled = (theirs: number) => {
    const blocks = new Blocks(CRITIC)
    const inbox = new Inbox(blocks, new Float32Array(3), seededRandom(1))
    const normalisers = [moments(8, 1, 0), moments(8, 0, 0)]
    const round = { critic: { parameters: new Float32Array(2), normalisers }, peers: 2, taken: new Set<string>() }
    const paused = { bits: 1, first: 0, count: 0, blocks: new Uint8Array(0), incarnation: 1, sequence: 1, version: 1 } as const
    const change = { ...paused, piece: new Float32Array(0), critic: Float32Array.of(theirs, theirs), normalisers }
    inbox.takeChange('a', inbox.guard.senderOf('a', false), change, round)
    return inbox.pending[1]!
  }
  assert.equal(pulled(0.5), 0.25)
  assert.ok(pulled(65_504) < 1e-4)
})

test('a rollout is divided down to its floor, as far as workers, shards and the link allow', () => {
  const rule = { perRoot: 1.6, minibatches: 2, most: { fragment: 65_536, minibatch: 65_536 }, keepsMinibatch: false }
  const run = { environments: 8, agents: 1, fragment: 256, minibatch: 1_024, traceSteps: Infinity, isRecurrent: false, rule }
  const rollout = (peers: number, { leastSteps = 0, leastEach = 1, shards = 1 } = {}) =>
    sizesInGossip(run, { environments: 8, shards }, 1e6, { peers, leastSteps }, leastEach).rollout
  assert.deepEqual(
    [1, 2, 8, 16, 1_000].map((peers) => rollout(peers)),
    [2_048, 1_024, 256, 128, 80],
  )
  assert.deepEqual(
    [{ leastSteps: 512 }, { leastSteps: 1e6 }, { leastEach: 8 }, { shards: 2 }].map((most) => rollout(64, most)),
    [512, 2_048, 640, 160],
  )
  assert.equal(sizesInGossip({ ...run, rule: null }, { environments: 8, shards: 1 }, 1e6, { peers: 64, leastSteps: 0 }, 1).rollout, 256)
  const entry = { ...run, environments: 1, fragment: 512, minibatch: 64, traceSteps: 10, rule: null }
  assert.equal(sizesInGossip(entry, { environments: 1, shards: 1 }, 1e6, { peers: 8, leastSteps: 0, shortens: true }, 1).rollout, 256)
  // With `shrink`, a rollout that is at its floor keeps its minibatches.
  assert.equal(sizesAlone(run, { environments: 8, shards: 1 }, 0, 8).minibatch, 64)
})

test('peers form a group unless gossip is sooner', () => {
  const facts = { steps: 2_048, updates: 8, exchanges: 9, values: 10_000, ownMs: 4_000, othersMs: [4_000], overlap: 0 }
  const against = (latencyMs: number, gossips: boolean) => againstGroup({ ...facts, gossips, link: { latencyMs, msPerByte: 0 } })
  assert.deepEqual([against(1, true), against(15, true), against(30, true), against(100, false)], [null, null, 'slow_exchange', null])
})

test('a block has its mean magnitude as its scale, and the kernels give the bytes and sums of plain TypeScript', () => {
  const random = seededRandom(1)
  const through = (maths: typeof plain, values: Float32Array, bits: 1 | 2) => {
    const bytes = new Uint8Array(Math.ceil(values.length / 64) * (1 + 8 * bits))
    const sum = new Float32Array(values.length)
    maths.roundBlocks(values, bits, bytes)
    maths.addBlocks(sum, bits, bytes)
    return { bytes, sum: [...sum] }
  }
  assert.deepEqual(through(arrayMaths(), Float32Array.of(1, -4, 1, -2), 1).sum, [2, -2, 2, -2])
  assert.deepEqual(through(arrayMaths(), Float32Array.of(1, -4, 1, -2), 2).sum, [1.125, -3.75, 1.125, -1.125])
  for (const bits of [1, 2] as const)
    for (const length of [1, 63, 64, 65, 2_048, 5_000])
      for (const size of [0, 1e-20, 1e-3, 1e9]) {
        const values = new Float32Array(length).map(() => size * (random.uniform() - 0.5))
        assert.deepEqual(through(arrayMaths(), values, bits), through(plain, values, bits))
      }
})

const SIZE = 1_100
const blocks = new Blocks({
  slices: [
    { name: 'a', offset: 0, length: 100, shape: [100] },
    { name: 'b', offset: 100, length: 1_000, shape: [1_000] },
  ],
})
const filled = (value: number, length = SIZE) => new Float32Array(length).fill(value)
const changeOf = (values: Float32Array, piece = filled(0, 0)) => ({
  ...blocks.round(values, { bits: 1, first: 0, count: blocks.count }),
  incarnation: 1,
  sequence: 1,
  version: 1,
  piece,
  critic: filled(0, 0),
  normalisers: [],
})

test("a part of the blocks continues at the first one, and a sender's pieces cover all parameters", () => {
  const sum = blocks.add(filled(0), blocks.round(filled(1), { bits: 1, first: 17, count: 2 }))
  assert.deepEqual(sum, filled(1).fill(0, 64, 1_060))
  assert.deepEqual(blocks.within(filled(1), { bits: 1, first: 17, count: 2 }), sum)
  const tenths = Array.from({ length: 21 }, (_, sequence) => Math.floor(pieceStart('a', sequence, 1_000) / 100))
  assert.equal(new Set(tenths).size, 10)
})

test('an overtaken change counts once, and one that is very late, cut or of another model does not', () => {
  let last = withChange(null, { incarnation: 2, sequence: 20 })
  const taken = [20, 19, 19, 22, 21, 20, 14, 100, 99].map((sequence) => {
    const next = withChange(last, { incarnation: 2, sequence })
    last = next ?? last
    return Number(next !== null)
  })
  assert.deepEqual(taken, [0, 1, 0, 1, 1, 0, 0, 1, 1])
  assert.equal(withChange(last, { incarnation: 1, sequence: 101 }), null)
  const change = changeOf(filled(1), filled(0.5, 9))
  const opened = (bytes: Uint8Array) => openChange(bytes, blocks, { parameterCount: SIZE, normaliserSizes: [] })
  assert.deepEqual(opened(encodeChange(change)), change)
  assert.equal(opened(encodeChange(change).subarray(0, 60)), null)
  assert.throws(() => decodeChange(encodeChange(change).subarray(0, 60)), { code: 'bad_change' })
  for (const fault of [
    { first: 18 },
    { piece: filled(0, SIZE + 1) },
    { piece: filled(Number.NaN, 1) },
    { critic: filled(0, 1) },
    { normalisers: [moments(1, 1, 1)] },
  ])
    assert.equal(opened(encodeChange({ ...change, ...fault })), null)
})

/** A replica of zeros, whose changes are taken to have the size 0.02. */
function receiver() {
  const inbox = new Inbox(blocks, filled(0), seededRandom(1))
  const round = { peers: 4, taken: new Set<string>(), critic: { parameters: filled(0, 0), normalisers: [] } }
  const take = (id: string, change: ReturnType<typeof changeOf>, isGuest = true) =>
    inbox.takeChange(id, inbox.guard.senderOf(id, isGuest), change, round)
  return { inbox, take, moved: () => Number(arrayMaths().largest(inbox.replica).toFixed(2)) }
}

test('an absurd change is bounded at twice the usual size, and at eight times for a trusted sender', () => {
  const moved = [true, false].map((isGuest) => {
    const { take, moved } = receiver()
    take('a', changeOf(filled(1e30)), isGuest)
    return moved()
  })
  assert.deepEqual(moved, [0.04, 0.16])
})

test("a guest's piece moves a value only a little, until most senders are far", () => {
  const { take, moved } = receiver()
  const piece = (value: number) => changeOf(filled(0), filled(value, 5))
  take('b', piece(0))
  take('a', piece(8))
  assert.equal(moved(), 0.01)
  take('c', piece(8))
  assert.equal(moved(), 4)
  const withOneGuest = receiver()
  withOneGuest.take('a', piece(8))
  assert.equal(withOneGuest.moved(), 0.04)
})

test('a guest that pushes one way or opposes is left out; a large or trusted sender is not', () => {
  const { inbox, take } = receiver()
  const random = seededRandom(2)
  const noisy = (mean: number, size = 0.02) => filled(0).map(() => size * (mean + 2 * random.uniform() - 1))
  const taken: Record<string, number> = {}
  for (let round = 0; round < 40; round++) {
    const sideways = filled(0.02).fill(-0.02, SIZE / 2)
    const sent = {
      a: noisy(0.3),
      b: noisy(0.3),
      c: noisy(0.3),
      large: noisy(0.3, 0.06),
      pushes: sideways,
      trusted: sideways,
      opposes: noisy(-0.3),
    }
    for (const [id, values] of Object.entries(sent))
      if (take(id, changeOf(values), id !== 'trusted') && round >= 20) taken[id] = (taken[id] ?? 0) + 1
    inbox.guard.next(noisy(0.3), Object.keys(sent))
  }
  assert.deepEqual(taken, { a: 20, b: 20, c: 20, large: 20, trusted: 20 })
})

test("a guest's messages count in full at an honest pace, and in proportion to the time when they come faster", () => {
  const moved = (apartMs: number) => {
    const { inbox, take } = receiver()
    for (let i = 1; i <= 110; i++) {
      inbox.guard.senderOf('a', true).arrive(1_000 + i * apartMs, 10)
      take('a', changeOf(filled(1 / 64)))
    }
    return Math.round(64 * inbox.replica[0]!)
  }
  // Ten messages may come at once, and a tenth of the time earns a tenth of each further one.
  assert.deepEqual([moved(10), moved(1)], [110, 21])
})

const reported = (reward: number, variance: number, input = 0) => [
  moments(9, reward, variance),
  moments(9, 0, 1),
  moments(9, 0, 1),
  moments(9, input, 1),
]

/** Returns a function that compares one message with this peer's last 100 steps, and says whether the rewards differ. */
function comparer(episodeSteps: number, theirSteps = 100) {
  const evidence = new RewardEvidence()
  let steps = 0
  return (theirs: ReturnType<typeof reported>, own = reported(-5, 1), hasSamePolicy = true) => {
    steps += 100
    evidence.count({ steps, episodes: Math.floor(steps / episodeSteps) }, theirSteps)
    evidence.observe(CRITIC, theirs, own, hasSamePolicy)
    return evidence.differs
  }
}

test('a wrong sign is evidence after four episodes of the slower peer, and also where no episode ends', () => {
  const messages = (compare: ReturnType<typeof comparer>) => 1 + Array.from({ length: 999 }).findIndex(() => compare(reported(5, 1)))
  // The evidence takes 2 + (4 / 3)² = 3.78 episodes. A message in which none ends counts as a hundredth of one.
  assert.deepEqual([comparer(20), comparer(1_000), comparer(1_000, 50), comparer(Infinity)].map(messages), [1, 40, 70, 378])
})

test('episodes that each shift all their rewards are hardly ever evidence, even with one environment on each side', () => {
  const [compare, random] = [comparer(1_000), seededRandom(4)]
  let leftOut = 0
  for (let episode = 0; episode < 1_000; episode++) {
    const [theirs, own] = [0, 1].map(() => reported(30 * (random.uniform() + random.uniform()), 1))
    for (let i = 0; i < 10; i++) leftOut += Number(compare(theirs!, own))
  }
  assert.ok(leftOut < 100, `${leftOut} of 10,000`)
})

test('rewards are evidence only with the same policy and like observations, and the evidence ends', () => {
  const compare = comparer(20)
  const after = (theirs: ReturnType<typeof reported>, hasSamePolicy = true) =>
    Array.from({ length: 20 }, () => compare(theirs, reported(-5, 1), hasSamePolicy)).at(-1)
  assert.equal(after(reported(5, 1)), true)
  assert.equal(after(reported(-4.5, 1)), false)
  assert.equal(after(reported(5, 1), false), false)
  assert.equal(after(reported(5, 1, 3)), false, 'another level')
  assert.equal(after(reported(5, 1_000)), false, 'a rare reward')
})

test("a paused peer's stale rewards are not compared with a sender's", () => {
  const { guard } = receiver().inbox
  const sender = guard.senderOf('a', true)
  const isComparedAfter = (change: Float32Array | null) => {
    for (let round = 0; round < 30; round++) {
      guard.next(round % 5 === 0 ? change : null, ['a'])
      if (round % 5 === 0) guard.admits(sender, filled(0.01), true)
    }
    return guard.hasSamePolicy(sender, 0.02)
  }
  assert.deepEqual([isComparedAfter(filled(0.01)), isComparedAfter(null)], [true, false])
})

/** A receiver whose own changes point up. `rounds` has each guest push by its given amount, and counts the admitted messages of guest `a`. */
function pushedReceiver() {
  const { inbox, take } = receiver()
  const random = seededRandom(3)
  const noisy = (mean: number) => filled(0).map(() => 0.02 * (mean + 2 * random.uniform() - 1))
  return function rounds(count: number, pushes: Record<string, number>): number {
    let admitted = 0
    for (let round = 0; round < count; round++) {
      inbox.guard.next(noisy(0.2), Object.keys(pushes))
      for (const [id, push] of Object.entries(pushes)) if (take(id, changeOf(noisy(push))) && id === 'a') admitted++
    }
    return admitted
  }
}

test("however hard a guest pushes against the run's progress, it undoes only a little of it", () => {
  const undone = (strength: number) => {
    const { inbox, take } = receiver()
    const random = seededRandom(5)
    const noisy = (mean: number) => filled(0).map(() => 0.02 * (mean + 2 * random.uniform() - 1))
    const height = () => inbox.replica.reduce((sum, value) => sum + value) / SIZE / 0.02
    const honest = [...'bcdefgh']
    let lost = 0
    // The honest senders first all move up, and then send only noise, so that the guest opposes none of their recent steps.
    for (let round = -200; round < 100; round++) {
      const rise = round < -150 ? 0.3 : 0
      inbox.guard.next(noisy(rise), ['a', ...honest])
      for (const id of honest) take(id, changeOf(noisy(rise)))
      const before = height()
      take('a', changeOf(noisy(round < 0 ? rise : -strength)))
      if (round >= 0) lost += before - height()
    }
    return lost
  }
  // In all, the guest tries to undo 100 times its strength, and the progress is 135.
  const losses = [0.01, 0.02, 0.04, 0.08, 0.16, 0.32].map(undone)
  assert.ok(Math.max(...losses) < 1, String(losses))
})

test('a guest that is briefly left out beside two others is admitted again when those leave', () => {
  const rounds = pushedReceiver()
  rounds(100, { a: 0.2, b: 0.2, c: 0.2 })
  assert.ok(Array.from({ length: 60 }).some(() => rounds(1, { a: -0.2, b: 0.2, c: 0.2 }) === 0))
  assert.equal(rounds(50, { a: 0.2 }), 50)
})

test("an only guest's disagreement with this peer is no evidence", () => {
  assert.equal(pushedReceiver()(200, { a: -0.3 }), 200)
})

test("a guest's steps are shortened while they keep being longer than the others'", () => {
  const { inbox, take } = receiver()
  for (const id of ['a', 'b']) take(id, changeOf(filled(1 / 64)))
  take('long', changeOf(filled(2 / 64)))
  assert.ok(Math.abs(64 * inbox.replica[0]! - 2 - 2 * 0.65 ** 3) < 1e-5)
})

test("a guest's long steps stay shortened while the replicas are twenty steps apart", () => {
  const { inbox, take } = receiver()
  for (const id of ['a', 'b']) take(id, changeOf(filled(1 / 64)))
  for (const id of ['a', 'b']) inbox.guard.senderOf(id, true).piece = 20 / 64
  take('long', changeOf(filled(2 / 64)))
  assert.ok(Math.abs(64 * inbox.replica[0]! - 2 - 2 * 0.65 ** 3) < 1e-5)
})

test('with less room a peer sends one bit, then a part of the blocks, and then makes longer rounds', () => {
  const contents = { blocks: 1_000, pieceValues: 500, otherBytes: 0 }
  // At first, each of ten receivers gets 25 bytes a millisecond.
  const forms = [720, 400, 200, 10].map((ms) => Object.values(new Traffic().plan(contents, 10, ms)))
  assert.deepEqual(forms, [
    [2, 1],
    [1, 1],
    [1, 0.5],
    [1, 0.25],
  ])
  const traffic = new Traffic()
  const leastRoundMs = Array.from({ length: 200 }, (_, round) => {
    if (round < 10) traffic.congested()
    traffic.plan(contents, 10, 1)
    return traffic.leastRoundMs
  })
  assert.ok(leastRoundMs[9]! > 1_000)
  assert.equal(leastRoundMs[199], 25_000 / 3_000)
})

test("a forwarder's allowance falls below what its link has carried, unless only a few neighbours miss copies", () => {
  const neighbour = (sentBytes: number) => ({ publishers: new Set(['a', 'b']), wantedBytes: 40_000, sentBytes })
  const after = (allowed: number, ...sent: number[]) => nextAllowance(allowed, sent.map(neighbour), 2_000)
  assert.deepEqual([after(Infinity, 20_000, 20_000), after(20, 0, 40_000, 40_000), after(20)], [4, 21, Infinity])
})

test("a peer's speed follows from its own clock, however its heartbeats arrive", () => {
  const last = { state: 'alive', pace: { atMs: 1_000, steps: 0, tookMs: 0 }, heartbeat: { incarnation: 1, steps: 0 } }
  const pace = paceAfter(last as never, { incarnation: 1, steps: 400, clockMs: 3_000 } as never)
  assert.deepEqual(pace, { atMs: 3_000, steps: 400, tookMs: 2_000 })
})
