/** The one test of the quick tier with real processes: two daemons on loopback join, average and exit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestDaemon } from './support/daemon.ts'

/** For two cores with much else to do; a quiet machine needs a few seconds. */
const DEADLINE_MS = 90_000

test("a second daemon starts from the first one's weights, both average, and both exit with code 0", async (context) => {
  const first = TestDaemon.spawn(context, ['start', '--seed', '1'])
  const listening = await first.event('listening', DEADLINE_MS)
  const second = TestDaemon.spawn(context, ['join', listening.addresses[0]!])
  const { peer } = await second.event('listening', DEADLINE_MS)
  const joined = await second.event('joined', DEADLINE_MS)
  const served = await first.event('served', DEADLINE_MS, (event) => event.peer === peer)
  assert.deepEqual([joined.from, joined.digest], [listening.peer, served.digest])

  await first.event('mix', DEADLINE_MS, (mix) => mix.with === peer)
  await second.event('mix', DEADLINE_MS, (mix) => mix.with === listening.peer)
  assert.deepEqual(await Promise.all([first.terminate(), second.terminate()]), [0, 0])
})
