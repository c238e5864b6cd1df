/** What `train` prints into a file or a pipe. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Display } from '../../src/library/train/display.ts'
import type { Statistics } from '../../src/library/train/options.ts'

test('the first return is printed at once, and further lines every five seconds', (context) => {
  const display = new Display(true, null)
  const printedAt: number[] = []
  let seconds = 0
  const write = context.mock.method(process.stderr, 'write', () => printedAt.push(seconds) > 0)
  for (seconds = 1; seconds <= 12; seconds++) {
    const now = { seconds, steps: 10 * seconds, returnMean: seconds < 2 ? null : 1, successRate: null, info: {}, peers: 0 }
    display.progress(now as Statistics, null)
  }
  write.mock.restore()
  assert.deepEqual(printedAt, [2, 7, 12])
})

test('the final evaluation after Ctrl-C does not lower the speed of the last line', (context) => {
  const display = new Display(true, null)
  const write = context.mock.method(process.stderr, 'write', () => true)
  for (const seconds of [1, 2, 3, 4]) {
    const now = { seconds, steps: 100 * Math.min(seconds, 2), returnMean: null, successRate: null, info: {}, peers: 0 }
    display.progress(now as Statistics, null)
  }
  display.close()
  write.mock.restore()
  assert.equal(write.mock.calls.at(-1)?.arguments[0], '200 steps, 100/s\n')
})
