/** When small messages are named to the mesh and forwarded, on virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Holding } from '../../src/network/gossipsub/holding.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

/** What happens, with a beat a second, to messages that come at these milliseconds. */
async function fateOf(arrivalsMs: readonly number[], stopMs = 60_000): Promise<readonly string[]> {
  const [clock, stopping] = [new VirtualClock(), new AbortController()]
  const log: string[] = []
  const disclaim = (ids: readonly Uint8Array[]) => log.push(`${clock.now()} named ${ids.join()}`)
  const holding = new Holding({ clock, stopping: stopping.signal, beatMs: () => 1_000, disclaim })
  for (const [id, atMs] of arrivalsMs.entries())
    clock.after(atMs, () => void holding.hold(Uint8Array.of(id)).then(() => log.push(`${clock.now()} forwarded ${id}`)))
  clock.after(stopMs, () => stopping.abort())
  await clock.run(60_000)
  return log
}

test('messages are named on the next beat, and forwarded on the first by which neighbours can have named them', async () => {
  assert.deepEqual(await fateOf([0, 500, 950, 1_200]), [
    '1000 named 0,1,2',
    '2000 named 3',
    '2000 forwarded 0',
    '2000 forwarded 1',
    '3000 forwarded 2',
    '3000 forwarded 3',
  ])
})

test('the beat ends with the last message and begins with the next', async () => {
  assert.deepEqual(await fateOf([0, 7_300]), ['1000 named 0', '2000 forwarded 0', '8300 named 1', '9300 forwarded 1'])
})

test('a network that stops holds nothing back', async () => {
  assert.deepEqual(await fateOf([0, 700], 500), ['500 forwarded 0', '700 forwarded 1'])
})
