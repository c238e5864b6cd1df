/** When a running peer stops sharing transitions, and when it retries. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SharingBackoff } from '../../src/peer/sharing/backoff.ts'

type SharingWindow = Parameters<SharingBackoff['judge']>[0]

const PAYING: SharingWindow = { ownSteps: 1_000, othersSteps: 1_000, collecting: 0.9, asked: true }
const LATE: SharingWindow = { ...PAYING, othersSteps: 50, asked: false }

/** Windows like this one until the peer decides otherwise; null: it does not. */
function changesAfter(backoff: SharingBackoff, window: SharingWindow): number | null {
  const before = backoff.against
  for (let windows = 1; windows <= 1_000; windows++) {
    backoff.judge(window)
    if (backoff.against !== before) return windows
  }
  return null
}

test('a peer goes on while others save it time, also where so many collect that updates are all that is left', () => {
  assert.equal(changesAfter(new SharingBackoff(), PAYING), null)
  // Alone it would take 0.1 x 20 + 0.9 times as long.
  assert.equal(changesAfter(new SharingBackoff(), { ...PAYING, othersSteps: 19_000, collecting: 0.1 }), null)
  assert.equal(changesAfter(new SharingBackoff(), { ...PAYING, ownSteps: 0, collecting: 0.01 }), null)
})

test('over a line that brings too little it tries ever more seldom, and at once where another peer does', () => {
  const backoff = new SharingBackoff()
  assert.deepEqual(
    Array.from({ length: 11 }, () => changesAfter(backoff, LATE)),
    [3, 12, 3, 24, 3, 48, 3, 96, 3, 180, 3],
  )
  assert.equal(backoff.against, 'late_rollouts')
  assert.equal(changesAfter(backoff, { ...LATE, asked: true }), 1)
})

test('where updates take the time it tries again only when steps have become slow', () => {
  const backoff = new SharingBackoff()
  assert.equal(changesAfter(backoff, { ...PAYING, collecting: 0.05 }), 3)
  assert.equal(backoff.against, 'slow_updates')
  assert.equal(changesAfter(backoff, { ...LATE, collecting: 0.1 }), null)
  assert.equal(changesAfter(backoff, LATE), 1)
})
