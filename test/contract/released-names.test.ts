/** What custom strategies could read in version 0.8.0 is still there under its old name. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerStrategy, simulate } from '../../src/index.ts'

test("a custom strategy still finds the other peers' heartbeats as `authors`, `beacon` and `beacons`", async () => {
  const seen: unknown[] = []
  registerStrategy('reads-old-names', {
    rules: ['all'],
    start: ({ authors, network, view }) => ({
      async round() {
        const other = view().find((id) => id !== network.id)
        const beacon = other && authors.get(other)?.beacon
        if (beacon) seen.push([typeof beacon.steps, authors.beacons().get(other) === beacon])
      },
      counters: () => ({}),
    }),
  })
  await simulate({ nodes: 2, mode: 'free', rounds: 20, strategy: 'reads-old-names', learning: 'off', dim: 8, seed: 1 })
  assert.deepEqual(seen.at(-1), ['number', true])
})
