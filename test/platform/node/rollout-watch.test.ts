import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MAILBOX_WORDS, STEPPING } from '../../../src/platform/node/learner/learner-protocol.ts'
import { RolloutWatch } from '../../../src/platform/node/learner/rollout-watch.ts'

/** Environments, four at a time, on a clock of their own. */
function setup() {
  const mailbox = new Int32Array(MAILBOX_WORDS)
  const told: (readonly [ms: number, steps: number])[] = []
  let nowMs = 0
  const watch = new RolloutWatch(mailbox, () => nowMs)
  watch.onProgress = (steps) => told.push([nowMs, steps])
  watch.begun(0)
  /** A step of all, one after the other, each of which takes `ms`. */
  const step = (ms: number) => {
    watch.begin()
    assert.equal(mailbox[STEPPING]! & 1, 1)
    for (let row = 0; row < 4; row++) {
      nowMs += ms
      const before = mailbox[STEPPING]
      watch.stepped()
      assert.notEqual(mailbox[STEPPING], before)
    }
    watch.end(4)
    assert.equal(mailbox[STEPPING]! & 1, 0)
  }
  return { told, watch, step }
}

test('a rollout tells every second how many steps it has made, and none that is over sooner does', () => {
  const { told, watch, step } = setup()
  for (let update = 1; update <= 4; update++) {
    for (let i = 0; i < 5; i++) step(40)
    watch.begun(update * 800)
  }
  assert.deepEqual(told, [])
  for (let i = 0; i < 20; i++) step(50)
  assert.deepEqual(told, [
    [4_200, 20],
    [5_200, 40],
    [6_200, 60],
    [7_200, 80],
  ])
})

test('where a step takes a second, each one is told', () => {
  const { told, step } = setup()
  step(1_000)
  step(1_000)
  assert.deepEqual(told, [
    [4_000, 4],
    [5_000, 5],
    [6_000, 6],
    [7_000, 7],
    [8_000, 8],
  ])
})
