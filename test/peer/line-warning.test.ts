import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchLine } from '../../src/daemon/warnings/slow-link.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import type { Load } from '../../src/ports/network.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

test('a line that is slower than the run is told of once, when it is measured', async () => {
  const clock = new VirtualClock()
  const told: PeerEvent[] = []
  let load: Load | null = null
  watchLine(
    { load: () => load },
    clock,
    () => 5,
    (event) => told.push(event),
  )
  await clock.run(60_000)
  load = { ms: 60_000, wantedBytes: 10_000_000, sentBytes: 9_000_000 }
  await clock.run(60_000)
  assert.deepEqual(told, [])
  load = { ms: 60_000, wantedBytes: 11_040_000, sentBytes: 7_000_000 }
  await clock.run(600_000)
  const message =
    'This peer has 662 MB to send in an hour, of which 420 MB are sent and the rest is dropped. The connection is too slow, or other peers are too busy to read; longer rounds send less, as with --set minPeriodMs=2000, but the run may then need more steps.'
  assert.deepEqual(told, [{ event: 'warning', code: 'slow_line', message }])
})

test('a busy CPU is not called a slow connection', () => {
  const told: PeerEvent[] = []
  const load = () => ({ ms: 60_000, wantedBytes: 2e7, sentBytes: 1e7 })
  watchLine(
    { load },
    new VirtualClock(),
    () => 340,
    (event) => told.push(event),
  )
  assert.match(JSON.stringify(told), /CPU is so busy that messages wait 340 ms/)
  assert.doesNotMatch(JSON.stringify(told), /connection|minPeriodMs/)
})
