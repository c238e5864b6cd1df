import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'

test('a peer that crashes again while it tries to join comes back all the same', async () => {
  const scenario = [
    { at: '1s', do: 'partition', peers: 1, for: '6s' },
    { at: '2s', do: 'crash', peers: 1, for: '1s' },
    { at: '4s', do: 'crash', peers: 1, for: '1s' },
  ]
  const joined: number[] = []
  await runSimulation(resolveSimulation({ nodes: 2, learning: 'off', period: 1, 'update-time': '1s', rounds: 40, scenario }), {
    onEvent: ({ event, node }) => event === 'joined' && joined.push(node),
  })
  assert.deepEqual(joined, [1])
})
