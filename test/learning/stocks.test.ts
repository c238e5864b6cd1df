/** Gossip where an action builds a stock that pays much later. src/learn/algorithms/ppo/critic-replay.ts explains why that is hard. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mean } from '../../scripts/bench/runner/statistics.ts'
import { TASKS } from '../../scripts/bench/small/tasks.ts'
import { measureWorth } from '../../scripts/bench/worth/measure.ts'
import { planHere } from '../../src/cli/compare/task.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { isOfValueHead } from '../../src/envs/wrappers/values/units.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { SimulatedNode } from '../../src/sim/node.ts'
import { runSimulation } from '../../src/sim/simulate.ts'
import { settingsOfFlags } from '../support/machine.ts'

test('eight gossip peers keep advertising', async () => {
  const scores = []
  for (const seed of [1, 2, 3]) {
    const run = { algo: 'ppo', env: 'Advertising', peers: 8, times: 8, steps: 120_000, episodes: 8, flags: {}, seed }
    scores.push((await measureWorth(run)).figures.score!)
  }
  // Eight peers score 0.65 on average, from which a mean of three seeds strays by 0.05. Without the critic's replay they score 0.33.
  assert.ok(mean(scores) > 0.5, String(scores))
})

test('eight gossip peers do not seek a fall that is reported as a truncation', async () => {
  const run = { algo: 'ppo', env: 'Truncated', peers: 8, times: 8, steps: 40_000, episodes: 8, flags: {}, seed: 21 }
  assert.ok((await measureWorth(run)).figures.score! > 0.5)
})

test('eight gossip peers keep a drone in the middle while gamma rises', async () => {
  const run = { algo: 'ppo', env: 'Drone', peers: 8, times: 8, steps: 100_000, episodes: 8, flags: {}, seed: 1 }
  const { score } = (await measureWorth(run)).figures
  // One peer scores 0.95 with an eighth of the steps, and 0.99 with all of them.
  assert.ok(score! > 0.96, String(score))
})

registerEnv('Trading', { make: TASKS.Trading!.make, maxEpisodeSteps: 200 })

for (const flags of [{ env: 'Pendulum-v1' }, { env: 'Pendulum-v1', engine: 'tfjs' }, { env: 'Trading' }, { env: 'Spread-v0' }])
  test(`${JSON.stringify(flags)}: the replay changes the value head, and nothing that the policy uses`, async () => {
    const set = ['layers=8', 'criticWarmupSteps=100000', 'horizonSteps=100000', 'horizonCounts=total']
    const core = await createLearner(settingsOfFlags({ ...flags, algo: 'ppo', preset: 'modern', set }))
    const { slices, parameterCount } = core.description
    const [before, after] = [new Float32Array(parameterCount), new Float32Array(parameterCount)]
    core.setDivision({ peers: 8, leastSteps: 0 })
    core.snapshot({ parameters: before, target: null })
    for (let i = 0; i < 3; i++) core.update()
    core.snapshot({ parameters: after, target: null })
    core.dispose()
    const moved = slices.filter(({ offset, length }) => after.subarray(offset, offset + length).some((x, i) => x !== before[offset + i]))
    assert.deepEqual(moved, slices.filter(isOfValueHead))
    assert.ok(after.every((value, i) => Math.abs(value - before[i]!) < 100))
  })

test('peers in lock step divide their first rollout too', async () => {
  const firstSteps = async (nodes: number) => {
    const flags = { preset: 'modern', cooperation: 'gossip', mode: 'lockstep' }
    const cell = { env: 'Pendulum-v1', algo: 'ppo', nodes, flags, seed: 1, steps: 4_000, evalEvery: 4_000, episodes: 1, threshold: 0 }
    const over = new AbortController()
    let steps: number[] = []
    const look = (all: readonly SimulatedNode[]) => {
      if (!over.signal.aborted) steps = all.map(({ core }) => core!.steps)
      over.abort()
    }
    await runSimulation((await planHere(cell)).settings, { signal: over.signal, between: { updates: () => 1, look } })
    return steps
  }
  const [whole] = await firstSteps(1)
  assert.deepEqual(await firstSteps(2), [whole! / 2, whole! / 2])
})
