/** Heartbeats that carry our own signature: of another who has our key, or our own that come back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Heartbeats, type HeartbeatsOptions } from '../../src/peer/membership/heartbeats.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import { encodeHeartbeat } from '../../src/wire/heartbeat.ts'
import { SKETCH_BUCKETS } from '../../src/wire/limits.ts'

const heartbeat = (incarnation: number, sequence: number) =>
  encodeHeartbeat({
    ...{ incarnation, sequence, epoch: 1, version: 1, steps: 1, returnMean: null },
    ...{ learnedSteps: 1, roundSteps: 1, lostSteps: 0, clockMs: 1 },
    ...{ sketch: new Float32Array(SKETCH_BUCKETS), holding: false, leaving: false, observing: false, addresses: [] },
  })

test('one that began later has taken our place; what we said before, and noise, has not', () => {
  let usurped = 0
  const remotes = new RemotePeers()
  const options = { network: { id: 'me' }, clock: { now: () => 0 }, remotes, incarnation: 10, onIdentityTaken: () => usurped++ }
  const heartbeats = new Heartbeats(options as unknown as HeartbeatsOptions)
  for (const [bytes, expected] of [
    [heartbeat(9, 1_000), 0],
    [heartbeat(10, 0), 0],
    [Uint8Array.of(1, 2, 3), 0],
    [heartbeat(10, 1), 1],
    [heartbeat(11, 1), 2],
  ] as const) {
    assert.equal(heartbeats.receive('me', bytes), 'ignore')
    assert.equal(usurped, expected)
  }
  assert.deepEqual(remotes.values(), [])
})
