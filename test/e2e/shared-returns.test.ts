/** Shared rollouts on a network with latency and loss, where peers learn from different parts: they end no lower than one peer with as many steps in all. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { meanWithError } from '../../scripts/bench/runner/statistics.ts'
import { runHere } from '../../src/cli/compare/task.ts'

const env = join(import.meta.dirname, '../../scripts/bench/tasks/lookup.ts')
const STEPS = 48_000
const SEEDS = [1, 2, 3]

async function finalReturn(algo: string, nodes: number, conditions: Record<string, string> = {}) {
  const flags = { 'set.horizonSteps': String(STEPS), 'set.maxStepsPerSecond': '400', ...conditions }
  const steps = STEPS / nodes
  const returns = []
  for (const seed of SEEDS) {
    const result = await runHere({ algo, env, nodes, seed, flags, steps, evalEvery: steps / 40, threshold: null, whole: true })
    returns.push(result.finalReturn)
  }
  return meanWithError(returns)
}

const NEAR = { latency: '1ms' }
const LOSSY = { latency: '20ms', loss: '0.05' }

for (const [algo, networks, share] of [
  ['ppo', [NEAR, LOSSY], 1],
  // With loss A2C ends a twentieth lower (scripts/bench/swarm/README.md); training/together.test.ts counts its late parts.
  ['a2c', [LOSSY], 0.95],
  ['impala', [LOSSY], 1],
] as const)
  test(`four peers that share rollouts end where one peer does: ${algo}`, async (context) => {
    const alone = await finalReturn(algo, 1)
    assert.ok(alone.mean > 9, `one peer ends at ${alone.mean}, and random actions at 5`)
    for (const network of networks) {
      const four = await finalReturn(algo, 4, { 'share-experience': 'all', ...network })
      const told = `${JSON.stringify({ network, four, alone })}`
      context.diagnostic(told)
      assert.ok(four.mean >= share * alone.mean - 2 * Math.hypot(alone.error, four.error), told)
    }
  })
