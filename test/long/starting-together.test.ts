/** Gossip peers that begin or resume together must not add up more than their weighted changes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Outbox } from '../../src/peer/gossip/changes/outbox.ts'
import { resolveSimulation } from '../../src/sim/options.ts'
import { runSimulation } from '../../src/sim/simulate.ts'

/** Three peers on busy machines: a round of the default length spans two iterations of CartPole's preset. */
const BUSY = { env: 'CartPole-v1', algo: 'ppo', cooperation: 'gossip', nodes: 3, 'update-time': '0.5ms', set: ['minPeriodMs=200'] }
const SLOW = { at: 0, do: 'slow', peers: '0-2', times: 40 }
const holding = (peers: string) => ({ at: 0, do: 'hold', peers, for: '240ms' })

test("three peers that begin CartPole's preset together do not end up with a policy that always takes one action", async () => {
  // With more than the mean of the changes, these seeds stay at a return of about 10, where random actions earn 22.
  const starts = [...[56, 65, 74].map((seed) => ({ seed, scenario: [SLOW, holding('0-2')] })), { seed: 119, scenario: [SLOW] }]
  for (const start of starts) {
    let returns = [0]
    await runSimulation(resolveSimulation({ ...BUSY, ...start, rounds: 28 }), {
      onEnd(nodes) {
        returns = nodes.map(({ core }) => core!.progress(false, null).returnMean ?? 0)
      },
    })
    assert.ok(Math.min(...returns) > 15, `seed ${start.seed}: ${returns}`)
  }
})

test('a peer counts others as paused only while their messages say so, whatever their last heartbeat said', async (context) => {
  const owe = context.mock.method(Outbox.prototype, 'owe')
  const othersCounted = async (scenario: object[]) => {
    owe.mock.resetCalls()
    await runSimulation(resolveSimulation({ ...BUSY, rounds: 12, scenario: [SLOW, ...scenario] }))
    return owe.mock.calls.map(({ arguments: [, , , company] }) => company.outsiders)
  }
  // A message from the pause may still be under way during each peer's first two rounds.
  assert.deepEqual(new Set((await othersCounted([holding('0-2')])).slice(6)), new Set([2]))
  assert.equal((await othersCounted([{ ...holding('1-2'), for: '1min' }])).at(-1), 0)
})
