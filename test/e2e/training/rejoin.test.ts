import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveSimulation } from '../../../src/sim/options.ts'
import { runSimulation } from '../../../src/sim/simulate.ts'
import { withoutGymnasium } from '../../envs/bridge/support.ts'

/** The peers that join in a simulation of two, with a round a second. */
async function joiners(flags: Readonly<Record<string, unknown>>): Promise<readonly number[]> {
  const joined: number[] = []
  await runSimulation(resolveSimulation({ nodes: 2, period: 1, 'update-time': '1s', ...flags }), {
    onEvent: ({ event, node }) => event === 'joined' && joined.push(node),
  })
  return joined
}

const CRASH = { at: '2s', do: 'crash', peers: 1, for: '1s' }

test('a peer that crashes again while it tries to join comes back all the same', async () => {
  const scenario = [{ at: '1s', do: 'partition', peers: 1, for: '6s' }, CRASH, { ...CRASH, at: '4s' }]
  assert.deepEqual(await joiners({ learning: 'off', rounds: 40, scenario }), [1])
})

test('a peer comes back into a simulation of a task in Python', { skip: withoutGymnasium() }, async () => {
  assert.deepEqual(await joiners({ env: 'gym:CartPole-v1', rounds: 6, scenario: [CRASH] }), [1])
})
