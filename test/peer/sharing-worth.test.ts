/** `--share-experience auto` while a run goes on. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SharingWindow, SharingWorth } from '../../src/peer/sharing/worth.ts'

const PAYING: SharingWindow = { ownSteps: 1_000, othersSteps: 1_000, collecting: 0.9, asked: true }
const LATE: SharingWindow = { ...PAYING, othersSteps: 50, asked: false }

/** Windows like this one until the peer decides otherwise; null: it does not. */
function changesAfter(worth: SharingWorth, window: SharingWindow): number | null {
  const before = worth.against
  for (let windows = 1; windows <= 1_000; windows++) {
    worth.judge(window)
    if (worth.against !== before) return windows
  }
  return null
}

test('a peer goes on while others save it time, also where so many collect that updates are all that is left', () => {
  assert.equal(changesAfter(new SharingWorth(), PAYING), null)
  // Alone it would take 0.1 x 20 + 0.9 times as long.
  assert.equal(changesAfter(new SharingWorth(), { ...PAYING, othersSteps: 19_000, collecting: 0.1 }), null)
  assert.equal(changesAfter(new SharingWorth(), { ...PAYING, ownSteps: 0, collecting: 0.01 }), null)
})

test('over a line that brings too little it tries ever more seldom, and at once where another peer does', () => {
  const worth = new SharingWorth()
  assert.deepEqual(
    Array.from({ length: 11 }, () => changesAfter(worth, LATE)),
    [3, 12, 3, 24, 3, 48, 3, 96, 3, 180, 3],
  )
  assert.equal(worth.against, 'late_rollouts')
  assert.equal(changesAfter(worth, { ...LATE, asked: true }), 1)
})

test('where updates take the time it tries again only when steps have become slow', () => {
  const worth = new SharingWorth()
  assert.equal(changesAfter(worth, { ...PAYING, collecting: 0.05 }), 3)
  assert.equal(worth.against, 'slow_updates')
  assert.equal(changesAfter(worth, { ...LATE, collecting: 0.1 }), null)
  assert.equal(changesAfter(worth, LATE), 1)
})
