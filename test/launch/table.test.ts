/** The table that a launcher shows. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { HostRow } from '../../src/ports/hosts.ts'
import { LIVE_PERIOD_MS, PLAIN_PERIOD_MS } from '../../src/session/limits.ts'
import { textPresenter } from '../../src/session/presenter.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { fakeIo, listening, status } from '../cli/fake.ts'

const ROWS: readonly HostRow[] = [
  { name: 'a', id: '12D3KooWone', state: 'running' },
  { name: 'b-1', id: '12D3KooWtwo', state: 'running' },
  { name: 'b-2', id: null, state: 'failed' },
]
const TABLE = [
  'PEER       STATE     STEPS  RETURN',
  'this peer  running  12,000    42.0',
  'a          running       1    2.00',
  'b-1        joining       -       -',
  'b-2        failed        -       -',
].join('\n')

function shown(terminal: boolean, quiet = false) {
  const [io, clock] = [fakeIo({ terminal, env: { NO_COLOR: '1' } }), new VirtualClock()]
  const options = { quiet, program: 'grapevine', status: () => status, launched: () => ROWS, greeting: () => [], afterwards: '' }
  const presenter = textPresenter(io, clock, options)
  presenter.event(listening)
  return { written: io.written, clock, presenter }
}

test('on a terminal the table is redrawn in place, and news of a host goes above it', async () => {
  const { written, clock, presenter } = shown(true)
  await clock.run(LIVE_PERIOD_MS)
  const live = written.out.slice('\r\u001b[2K'.length)
  assert.ok(live.startsWith(`${TABLE}\n12.0k steps`), live)
  written.out = ''
  presenter.event({ event: 'peer', id: '12D3KooWone', state: 'alive' })
  presenter.event({ event: 'host', host: 'c', state: 'failed', peers: [], message: 'no\nNode' })
  assert.equal(written.out, `\r\u001b[2K${'\u001b[1A\u001b[2K'.repeat(5)}host c: no Node\n${live}`)
})

test('a log gets the table once while nothing changes, and a quiet one gets failures only', async () => {
  const { written, clock } = shown(false)
  await clock.run(3 * PLAIN_PERIOD_MS)
  assert.equal(written.out.split(TABLE).length, 2)
  const quiet = shown(false, true)
  for (const state of ['running', 'failed'] as const) quiet.presenter.event({ event: 'host', host: 'c', state, peers: [], message: state })
  assert.equal(quiet.written.out, 'host c: failed\n')
})
