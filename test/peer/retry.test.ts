import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JOIN_ATTEMPTS, JOIN_RETRY_MS } from '../../src/peer/joining/limits.ts'
import { retryJoin } from '../../src/peer/joining/retry.ts'
import type { PeerPorts } from '../../src/peer/run/run.ts'
import { VirtualClock } from '../../src/sim/clock.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'

const forever = new AbortController().signal

/** Fails as `failures` say, one after the other, and succeeds then; how it ended, how often it was tried, and how long it took. */
async function tried(failures: readonly GrapevineError[]) {
  const clock = new VirtualClock()
  const ports = { clock, random: seededRandom('knock'), log: { info() {} } } as unknown as PeerPorts
  let tries = 0
  const attempt = async () => {
    const failure = failures[tries++]
    if (failure !== undefined) throw failure
    return 'in'
  }
  let endedMs = 0
  const ended = retryJoin(attempt, ports, forever)
    .catch((error: GrapevineError) => error.code)
    .finally(() => {
      endedMs = clock.now()
    })
  await clock.run(60_000)
  return { ended: await ended, tries, endedMs }
}

test('a peer that is full is asked again until it has a place', async () => {
  const full = [new GrapevineError('refused', 'network', '', { heardBytes: 0 }), new GrapevineError('not_admitted', 'network', '')]
  const { ended, tries, endedMs } = await tried(full)
  assert.deepEqual([ended, tries], ['in', 3])
  assert.ok(endedMs >= JOIN_RETRY_MS && endedMs <= 3 * JOIN_RETRY_MS, `${endedMs}`)
})

test('one that never has a place is given up, and any other failure counts at once', async () => {
  const never = Array.from({ length: 9 }, () => new GrapevineError('not_admitted', 'network', ''))
  const { ended, tries } = await tried(never)
  assert.deepEqual([ended, tries], ['not_admitted', JOIN_ATTEMPTS])
  assert.deepEqual(await tried([new GrapevineError('refused', 'network', '')]), { ended: 'refused', tries: 1, endedMs: 0 })
})
