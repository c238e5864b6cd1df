/** What a peer remembers of others is bounded: at each limit everything is kept, one more pushes the oldest out. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAX_FRAME_AGE_MS } from '../../src/peer/gossip/snapshots/strategies/limits.ts'
import { Authors } from '../../src/peer/membership/authors.ts'
import { MAX_AUTHORS, MAX_PENDING_FRAMES, SAMPLED_PARTNERS } from '../../src/peer/membership/limits.ts'
import { seededRandom } from '../../src/util/random.ts'
import type { Beacon } from '../../src/wire/beacon.ts'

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
  const authors = new Authors()
  for (let i = 0; i < MAX_PENDING_FRAMES; i++) authors.hold(authors.hear(`${i}`, i), frame(i))
  assert.equal(authors.dropped, 0)
  // A newer one of the same author takes the older one's place.
  authors.hold(authors.hear('5', 100), frame(100))
  assert.equal(authors.dropped, 0)
  authors.hold(authors.hear('one more', 101), frame(101))
  assert.equal(authors.dropped, 1)
  assert.equal(authors.get('0')?.pending, null)
  assert.equal(authors.takePending(101, MAX_FRAME_AGE_MS).length, MAX_PENDING_FRAMES)
})

test('a frame of a minute is mixed, an older one is not', () => {
  const authors = new Authors()
  authors.hold(authors.hear('young', 0), frame(1))
  authors.hold(authors.hear('old', 0), frame(0))
  assert.deepEqual(
    authors.takePending(MAX_FRAME_AGE_MS + 1, MAX_FRAME_AGE_MS).map(({ author }) => author.id),
    ['young'],
  )
  assert.equal(authors.dropped, 1)
})

test('counts and the sorted view follow every change, also where authors are forgotten', () => {
  const authors = new Authors()
  const random = seededRandom('authors')
  const first = authors.hear('first', 0)
  authors.change(first, { state: 'alive' })
  for (let i = 0; i < 3 * MAX_AUTHORS; i++) {
    const author = authors.hear(`peer ${random.below(2 * MAX_AUTHORS)}`, i)
    authors.change(author, { state: random.below(3) === 0 ? 'silent' : 'alive', beacon: { observing: random.below(5) === 0 } as Beacon })
  }
  assert.equal(authors.get('first'), undefined)
  authors.change(first, { state: 'alive' })
  const ids = authors.partners().map(({ id }) => id)
  assert.deepEqual([authors.aliveCount, authors.partnerCount], [authors.alive().length, ids.length])
  assert.deepEqual(authors.viewOf('peer 5x'), [...ids, 'peer 5x'].sort())
  assert.equal(new Set(authors.sample()).size, SAMPLED_PARTNERS)
})

test('an author counts as mixed lately for half a minute', () => {
  const authors = new Authors()
  const [a, b] = [authors.hear('a', 0), authors.hear('b', 0)]
  authors.mixed(a, 0)
  authors.mixed(b, 1_000)
  authors.mixed(a, 20_000)
  assert.deepEqual(authors.mixedLately(31_000), [b, a])
  assert.deepEqual(authors.mixedLately(31_001), [a])
  assert.equal(a.mixes, 2)
})
