/** What a peer remembers of others is bounded: at each limit everything is kept, one more pushes the oldest out. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_FRAME_AGE_MS } from '../../src/peer/gossip/snapshots/strategies/limits.ts'
import { MAX_PENDING_FRAMES, MAX_REMOTE_PEERS, SAMPLED_PARTNERS } from '../../src/peer/membership/limits.ts'
import { RemotePeers } from '../../src/peer/membership/remote-peers.ts'
import { seededRandom } from '../../src/util/random.ts'
import type { Heartbeat } from '../../src/wire/heartbeat.ts'

const frame = (receivedAtMs: number) => ({
  parameters: new Float32Array(1),
  moments: null,
  normalisers: [],
  version: 1,
  epoch: 1,
  bytes: 4,
  receivedAtMs,
})

test('so many frames wait to be mixed; one more pushes the oldest out and is counted', () => {
  const remotes = new RemotePeers()
  for (let i = 0; i < MAX_PENDING_FRAMES; i++) remotes.hold(remotes.hear(`${i}`, i), frame(i))
  assert.equal(remotes.dropped, 0)
  // A newer one of the same sender takes the older one's place.
  remotes.hold(remotes.hear('5', 100), frame(100))
  assert.equal(remotes.dropped, 0)
  remotes.hold(remotes.hear('one more', 101), frame(101))
  assert.equal(remotes.dropped, 1)
  assert.equal(remotes.get('0')?.pending, null)
  assert.equal(remotes.takePending(101, MAX_FRAME_AGE_MS).length, MAX_PENDING_FRAMES)
})

test('a frame of a minute is mixed, an older one is not', () => {
  const remotes = new RemotePeers()
  remotes.hold(remotes.hear('young', 0), frame(1))
  remotes.hold(remotes.hear('old', 0), frame(0))
  assert.deepEqual(
    remotes.takePending(MAX_FRAME_AGE_MS + 1, MAX_FRAME_AGE_MS).map(({ author }) => author.id),
    ['young'],
  )
  assert.equal(remotes.dropped, 1)
})

test('counts and the sorted view follow every change, also where peers are forgotten', () => {
  const remotes = new RemotePeers()
  const random = seededRandom('remotes')
  const first = remotes.hear('first', 0)
  remotes.change(first, { state: 'alive' })
  for (let i = 0; i < 3 * MAX_REMOTE_PEERS; i++) {
    const remote = remotes.hear(`peer ${random.below(2 * MAX_REMOTE_PEERS)}`, i)
    remotes.change(remote, {
      state: random.below(3) === 0 ? 'silent' : 'alive',
      heartbeat: { observing: random.below(5) === 0 } as Heartbeat,
    })
  }
  assert.equal(remotes.get('first'), undefined)
  remotes.change(first, { state: 'alive' })
  const ids = remotes.partners().map(({ id }) => id)
  assert.deepEqual([remotes.aliveCount, remotes.partnerCount], [remotes.alive().length, ids.length])
  assert.deepEqual(remotes.viewOf('peer 5x'), [...ids, 'peer 5x'].sort())
  assert.equal(new Set(remotes.sample()).size, SAMPLED_PARTNERS)
})

test('a peer counts as mixed lately for half a minute', () => {
  const remotes = new RemotePeers()
  const [a, b] = [remotes.hear('a', 0), remotes.hear('b', 0)]
  remotes.mixed(a, 0)
  remotes.mixed(b, 1_000)
  remotes.mixed(a, 20_000)
  assert.deepEqual(remotes.mixedLately(31_000), [b, a])
  assert.deepEqual(remotes.mixedLately(31_001), [a])
  assert.equal(a.mixes, 2)
})
