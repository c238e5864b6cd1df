import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watchLine } from '../../src/daemon/line-warning.ts'
import type { PeerEvent } from '../../src/observe/events.ts'
import type { Load } from '../../src/ports/network.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

test('a line that is slower than the run is told of once, when it is measured', async () => {
  const clock = new VirtualClock()
  const told: PeerEvent[] = []
  let load: Load | null = null
  watchLine({ load: () => load }, clock, (event) => told.push(event))
  await clock.run(60_000)
  load = { ms: 60_000, wantedBytes: 10_000_000, sentBytes: 9_000_000 }
  await clock.run(60_000)
  assert.deepEqual(told, [])
  load = { ms: 60_000, wantedBytes: 11_040_000, sentBytes: 7_000_000 }
  await clock.run(600_000)
  const message =
    'This run has 662 MB of snapshots to send in an hour, and the connection carries 420 MB: stale snapshots are dropped and only the latest is sent. A run created with --codec int8 or a longer --period sends less.'
  assert.deepEqual(told, [{ event: 'warning', code: 'slow_line', message }])
})
