import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Authors } from '../../src/peer/members/authors.ts'
import { Beacons, type BeaconsOptions } from '../../src/peer/members/beacons.ts'
import { VirtualClock } from '../../src/sim/clock.ts'

test('a newcomer that goes on hearing of others sends its second beacon when the whole swarm has had its turn', async () => {
  const [clock, authors, stopping] = [new VirtualClock(), new Authors(), new AbortController()]
  const sentAtMs: number[] = []
  const beacons = new Beacons({
    ...{ clock, authors, signal: stopping.signal, periodPerPeerMs: 100, random: { uniform: () => 0.5 }, run: { id: 'run' } },
    ...{ network: { publish: async () => sentAtMs.push(clock.now()) }, onPublished() {}, onFailure: assert.ifError },
  } as unknown as BeaconsOptions)
  beacons.next = async () => new Uint8Array(0)
  const running = beacons.run()
  // Ten beacons a second, of 299 others.
  for (let i = 0; i < 299; i++) {
    authors.change(authors.hear(`peer ${i}`, clock.now()), { state: 'alive' })
    await clock.run(100)
  }
  await clock.run(35_000)
  stopping.abort()
  await running
  assert.deepEqual(sentAtMs, [0, 30_000, 60_000])
})
