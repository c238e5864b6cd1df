/** An environment that finishes no episode any more, in a real daemon: the error comes once, and nothing then says that the run goes on. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { TestDaemon } from '../support/daemon.ts'

const DEADLINE_MS = 60_000

test('a run that its environment ended is not said to go on', async (context) => {
  const daemon = TestDaemon.spawn(context, ['start', '--env', join(import.meta.dirname, '../support/breaking-env.ts')])
  const error = await daemon.event('error', DEADLINE_MS)
  assert.match(error.message, /is given up because it failed 101 times in a row, at last because it threw "the door is stuck"/)
  assert.equal((await daemon.ended).code, 1)
  const told = daemon.events.slice(daemon.events.indexOf(error) + 1)
  assert.deepEqual(
    told.filter(({ event }) => event !== 'stopped' && event !== 'stats').map(({ event }) => event),
    ['checkpoint', 'summary'],
    'only the summary and the last checkpoint follow',
  )
  assert.doesNotMatch(daemon.log.join('\n'), /goes on|continues/)
})
