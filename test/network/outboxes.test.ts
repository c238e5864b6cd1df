/** Snapshots on slow lines, on virtual time: 36.8 kB every 200 ms is what CartPole's preset publishes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Outboxes } from '../../src/network/gossipsub/outboxes.ts'
import { LOAD_WINDOW_MS, OUTBOX_BACKLOG_BYTES } from '../../src/network/limits.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { seededRandom } from '../../src/util/random.ts'

const SNAPSHOT_BYTES = 36_800
const ROUND_MS = 200

/** Neighbours behind one line of so many bytes a second, which carries for all of them in turn. */
function behindOneLine(names: readonly string[], bytesPerSecond: number) {
  const clock = new VirtualClock()
  const queue: { readonly to: string; readonly atMs: number; bytes: number }[] = []
  const arrived: { readonly to: string; readonly atMs: number; readonly ageMs: number }[] = []
  const unarrived = (peer: string) => queue.filter(({ to }) => to === peer).reduce((sum, { bytes }) => sum + bytes, 0)
  const outboxes = new Outboxes(clock, seededRandom('lanes'), (peer) => ({ unarrivedBytes: unarrived(peer), roundTripMs: 20 }))
  const carry = (ms: number) => {
    for (let left = (bytesPerSecond * ms) / 1_000; left > 0 && queue.length > 0;) {
      // As TCP shares a line: a packet of each at a time.
      const packet = queue.shift()!
      const carried = Math.min(left, packet.bytes, 1_400)
      left -= carried
      packet.bytes -= carried
      if (packet.bytes > 0) queue.push(packet)
      else {
        arrived.push({ to: packet.to, atMs: clock.now(), ageMs: clock.now() - packet.atMs })
        outboxes.advanced(packet.to)
      }
    }
  }
  const publish = (bytes: number) => {
    for (const to of outboxes.choose(new Set(names), bytes)) {
      queue.push({ to, atMs: clock.now(), bytes })
      outboxes.sent(to, bytes)
    }
  }
  const run = async (seconds: number) => {
    for (let ms = 0; ms < 1_000 * seconds; ms += 10) {
      if (ms % ROUND_MS === 0) publish(SNAPSHOT_BYTES)
      await clock.run(10)
      carry(10)
    }
  }
  return { clock, outboxes, arrived, publish, run }
}

test('on a line of 1 Mbit/s what arrives is at most two rounds old, and it is used well', async () => {
  const { arrived, run } = behindOneLine(['b'], 125_000)
  await run(60)
  assert.ok(Math.max(...arrived.map(({ ageMs }) => ageMs)) <= 2 * ROUND_MS)
  // One snapshot takes 295 ms, so every other round has one.
  assert.ok(arrived.length >= 145, String(arrived.length))
})

test('where our own line is slow for eight neighbours, each gets fewer snapshots instead of older ones', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
  const { arrived, run } = behindOneLine(names, 125_000)
  await run(60)
  const settled = arrived.filter(({ atMs }) => atMs > 5_000)
  assert.ok(Math.max(...settled.map(({ ageMs }) => ageMs)) <= 4 * ROUND_MS, String(Math.max(...settled.map(({ ageMs }) => ageMs))))
  for (const name of names) assert.ok(settled.filter(({ to }) => to === name).length >= 12, name)
})

test('several peers that send to one behind a slow line take turns', async () => {
  for (const senders of [3, 8]) {
    const clock = new VirtualClock()
    const queue: { readonly from: number; readonly atMs: number; bytes: number }[] = []
    const ages: number[] = []
    const unarrived = (i: number) => queue.filter(({ from }) => from === i).reduce((sum, { bytes }) => sum + bytes, 0)
    const outboxes = Array.from(
      { length: senders },
      (_, i) => new Outboxes(clock, seededRandom('lanes', i), () => ({ unarrivedBytes: unarrived(i), roundTripMs: 20 })),
    )
    for (let ms = 0; ms < 120_000; ms += 10) {
      for (const [i, own] of outboxes.entries()) {
        // Their rounds come at moments of their own.
        if ((ms + 30 * i) % ROUND_MS !== 0 || own.choose(new Set(['b']), SNAPSHOT_BYTES).size === 0) continue
        queue.push({ from: i, atMs: ms, bytes: SNAPSHOT_BYTES })
        own.sent('b', SNAPSHOT_BYTES)
      }
      await clock.run(10)
      for (let left = 1_250; left > 0 && queue.length > 0;) {
        const packet = queue.shift()!
        const carried = Math.min(left, packet.bytes)
        left -= carried
        packet.bytes -= carried
        if (packet.bytes > 0) queue.push(packet)
        else {
          outboxes[packet.from]!.advanced('b')
          if (ms > 20_000) ages.push(clock.now() - packet.atMs)
        }
      }
    }
    ages.sort((a, b) => a - b)
    const [median, count] = [ages[ages.length >> 1]!, ages.length]
    assert.ok(median <= 5 * ROUND_MS, `${senders} senders: ${median} ms`)
    assert.ok(count >= 170, `${senders} senders: ${count} of 340`)
  }
})

test('a fast line carries every snapshot to everybody, and one neighbour that stands still keeps nobody from them', async () => {
  const names = ['a', 'b', 'c']
  const fast = behindOneLine(names, 12_500_000)
  await fast.run(10)
  assert.equal(fast.arrived.length, 150)
  const clock = new VirtualClock()
  const stuck = new Set<string>()
  const outboxes = new Outboxes(clock, seededRandom('lanes'), (peer) => ({
    unarrivedBytes: stuck.has(peer) ? SNAPSHOT_BYTES : 0,
    roundTripMs: 20,
  }))
  const got: string[][] = []
  for (let round = 0; round < 5; round++) {
    const chosen = outboxes.choose(new Set(names), SNAPSHOT_BYTES)
    got.push([...chosen].sort())
    for (const peer of chosen) outboxes.sent(peer, SNAPSHOT_BYTES)
    stuck.add('b')
    for (const peer of chosen) outboxes.advanced(peer)
    await clock.run(ROUND_MS)
  }
  assert.deepEqual(got, [
    ['a', 'b', 'c'],
    ['a', 'c'],
    ['a', 'c'],
    ['a', 'c'],
    ['a', 'c'],
  ])
})

test('far away is not slow: what is on its way for less than a round trip holds nothing up', async () => {
  const clock = new VirtualClock()
  let onTheWay = 0
  const outboxes = new Outboxes(clock, seededRandom('lanes'), () => ({ unarrivedBytes: onTheWay * SNAPSHOT_BYTES, roundTripMs: 300 }))
  for (let round = 0; round < 20; round++) {
    assert.equal(outboxes.choose(new Set(['far']), SNAPSHOT_BYTES).size, 1, `round ${round}`)
    outboxes.sent('far', SNAPSHOT_BYTES)
    onTheWay++
    clock.after(300, () => {
      onTheWay--
      outboxes.advanced('far')
    })
    await clock.run(ROUND_MS)
  }
})

test('a machine that is busy now and then has no slow line', async () => {
  const clock = new VirtualClock()
  let onTheWay = 0
  const outboxes = new Outboxes(clock, seededRandom('lanes'), () => ({ unarrivedBytes: onTheWay * SNAPSHOT_BYTES, roundTripMs: 1 }))
  let got = 0
  for (let round = 0; round < 100; round++) {
    if (outboxes.choose(new Set(['busy']), SNAPSHOT_BYTES).size > 0) {
      got++
      onTheWay++
      outboxes.sent('busy', SNAPSHOT_BYTES)
    }
    await clock.run(20)
    // In three of four rounds it looks at once at what came.
    if (round % 4 > 0) {
      onTheWay = 0
      outboxes.advanced('busy')
    }
    await clock.run(ROUND_MS - 20)
  }
  assert.ok(got >= 98, `${got}`)
})

test('heartbeats pass a snapshot, until a line has not moved for long', () => {
  let unarrivedBytes = SNAPSHOT_BYTES
  const outboxes = new Outboxes(new VirtualClock(), seededRandom('lanes'), () => ({ unarrivedBytes, roundTripMs: 20 }))
  outboxes.sent('b', SNAPSHOT_BYTES)
  assert.equal(outboxes.choose(new Set(['b']), 1_000).size, 1)
  unarrivedBytes += OUTBOX_BACKLOG_BYTES + 1
  assert.equal(outboxes.choose(new Set(['b']), 1_000).size, 0)
})

test('what a gap of the network swallowed does not count on the line that comes after it', async () => {
  const clock = new VirtualClock()
  let unarrivedBytes = 0
  const outboxes = new Outboxes(clock, seededRandom('lanes'), () => ({ unarrivedBytes, roundTripMs: 20 }))
  for (let round = 0; round < 3; round++) {
    outboxes.sent('b', SNAPSHOT_BYTES)
    unarrivedBytes += SNAPSHOT_BYTES
    await clock.run(ROUND_MS)
  }
  await clock.run(35_000)
  assert.ok(outboxes.isBehind('b'))
  unarrivedBytes = 0
  outboxes.renewed('b')
  assert.deepEqual(outboxes.choose(new Set(['b']), SNAPSHOT_BYTES), new Set(['b']))
})

test('what there was to send and what was sent is known after a minute', async () => {
  const { outboxes, run } = behindOneLine(['b'], 62_500)
  await run(LOAD_WINDOW_MS / 1_000 - 1)
  assert.equal(outboxes.load, null)
  await run(LOAD_WINDOW_MS / 1_000 + 2)
  const { ms, wantedBytes, sentBytes } = outboxes.load!
  assert.ok(Math.abs((1_000 * wantedBytes) / ms - 184_000) < 4_000, `${(1_000 * wantedBytes) / ms}`)
  assert.ok(sentBytes / wantedBytes > 0.2 && sentBytes / wantedBytes < 0.4, `${sentBytes / wantedBytes}`)
})

test('browser tabs share a part of the line in turns, a daemon beside them gets every snapshot, and heartbeats wait for no turn', async () => {
  const clock = new VirtualClock()
  const tabs = new Set(Array.from({ length: 25 }, (_, i) => `tab ${i}`))
  const outboxes = new Outboxes(
    clock,
    seededRandom('lanes'),
    () => ({ unarrivedBytes: 0, roundTripMs: 1 }),
    () => tabs,
  )
  const got = new Map<string, number>()
  for (let round = 0; round < 10 * 60; round++) {
    for (const peer of outboxes.choose(new Set([...tabs, 'daemon']), SNAPSHOT_BYTES)) {
      got.set(peer, (got.get(peer) ?? 0) + 1)
      outboxes.sent(peer, SNAPSHOT_BYTES)
      outboxes.advanced(peer)
      assert.equal(outboxes.isBehind(peer, 1_000), false)
    }
    await clock.run(100)
  }
  assert.equal(got.get('daemon'), 600)
  // 4,000 bytes a millisecond for 25 tabs are 4.3 snapshots a second for each.
  for (const tab of tabs) assert.ok(Math.abs(got.get(tab)! - 60 * 4.3) < 10, `${got.get(tab)}`)
})

test("an acknowledgement that waits in a forwarder's queue is no congestion of this peer's link", async () => {
  const { clock, outboxes, publish } = behindOneLine(['hub'], 0)
  publish(SNAPSHOT_BYTES)
  await clock.run(400)
  assert.equal(outboxes.isCongested, true)
  outboxes.isForwarder = (peer) => peer === 'hub'
  assert.equal(outboxes.isCongested, false)
  await clock.run(1_200)
  assert.equal(outboxes.isCongested, true)
})
