/** The warning about odd returns raises no false alarm. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { oddReturns, type ReturnHistory, withReadings } from '../../src/daemon/warnings/odd-returns.ts'
import { simulate } from '../../src/index.ts'

test('no peer of an ordinary simulated swarm is called odd', async () => {
  let history: ReturnHistory = new Map()
  let progress: () => { steps: number; returnMean: number | null; lengthMean: number | null }[]
  const odd: unknown[] = []
  await simulate(
    { nodes: 3, rounds: 110, mode: 'free', slow: '1:2', loss: 0.1, set: { 'env.maxEpisodeSteps': 30 } },
    {
      onSwarm: (nodes) => {
        progress = () => nodes.map((node) => node.peer!.run.learner.progress())
      },
      onRound: (round) => {
        const all = progress()
        const readings = all.flatMap(({ steps, returnMean }, i) =>
          returnMean === null ? [] : [[String(i), { atMs: round, steps, returnMean }] as const],
        )
        history = withReadings(history, new Map(readings), 100 * (all[0]!.lengthMean ?? 30))
        odd.push(...oddReturns(history))
      },
    },
  )
  assert.deepEqual(odd, [])
  assert.ok(
    [...history.values()].every((readings) => readings.length > 5),
    'every peer was judged',
  )
})
