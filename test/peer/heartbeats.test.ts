/** When heartbeats of a run for many go out, and when their absence counts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Heartbeats, type HeartbeatsOptions } from '../../src/peer/membership/heartbeats.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

/** A peer without jitter whose rounds take so long, and that has just heard so many others. */
function setting(roundMs: number, others: number, hasSlowHeartbeats = true) {
  const [clock, remotes, stopping] = [new VirtualClock(), new RemotePeers(), new AbortController()]
  const sentAtMs: number[] = []
  const heartbeats = new Heartbeats({
    ...{ clock, remotes, signal: stopping.signal, hasSlowHeartbeats, random: { uniform: () => 0.5 }, run: { id: 'run' } },
    ...{ network: { publish: async () => sentAtMs.push(clock.now()) }, onPublished() {}, onState() {}, onFailure: assert.ifError },
    ownRounds: () => Math.floor(clock.now() / roundMs),
  } as unknown as HeartbeatsOptions)
  heartbeats.next = async () => new Uint8Array(0)
  const hear = (i: number) => remotes.change(remotes.hear(`peer ${i}`, clock.now()), { state: 'alive' })
  for (let i = 0; i < others; i++) hear(i)
  void heartbeats.run()
  return { clock, remotes, sentAtMs, hear, stop: () => stopping.abort() }
}

test('a newcomer that goes on hearing of others sends its second heartbeat when the whole swarm has had its turn', async () => {
  const { clock, sentAtMs, hear, stop } = setting(1_000, 0)
  // Ten heartbeats a second, of 299 others.
  for (let i = 0; i < 299; i++) {
    hear(i)
    await clock.run(100)
  }
  await clock.run(35_000)
  stop()
  assert.deepEqual(sentAtMs, [0, 30_000, 60_000])
})

for (const [what, roundMs, others, hasSlowHeartbeats, apartMs] of [
  ['quick rounds of 40 peers', 200, 39, true, 4_000],
  ['rounds of 5 s of 40 peers', 5_000, 39, true, 10_000],
  ['rounds of an hour of 40 peers', 3_600_000, 39, true, 15_000],
  ['rounds of an hour of 3 peers', 3_600_000, 2, true, 2_000],
  ['rounds of an hour in a run that released peers can join', 3_600_000, 39, false, 2_000],
] as const) {
  test(`with ${what} heartbeats are ${apartMs} ms apart`, async () => {
    const { clock, sentAtMs, stop } = setting(roundMs, others, hasSlowHeartbeats)
    await clock.run(2.5 * apartMs)
    stop()
    assert.deepEqual(sentAtMs, [0, apartMs, 2 * apartMs])
  })
}

test('a quick peer waits for three heartbeats of the slowest before it calls any silent', async () => {
  const { clock, remotes, stop } = setting(200, 39)
  await clock.run(45_000)
  assert.equal(remotes.aliveCount, 39)
  await clock.run(4_000)
  assert.equal(remotes.aliveCount, 0)
  stop()
})
