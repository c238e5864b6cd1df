/** In a short run, gossip peers learn about what one learner does with all their steps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mean, median } from '../../scripts/bench/runner/statistics.ts'
import { measureWorth } from '../../scripts/bench/worth/measure.ts'

async function ofThreeSeeds(env: string, steps: number, figure: string, flags = {}) {
  const figures: number[] = []
  for (const seed of [1, 2, 3])
    figures.push((await measureWorth({ algo: 'ppo', env, peers: 8, times: 8, steps, episodes: 8, flags, seed })).figures[figure]!)
  return median(figures)
}

test('eight peers set the dials nearly as well as one learner, which scores about 0.82', async () => {
  const score = await ofThreeSeeds('Dials', 20_000, 'score')
  // Over ten seeds they score about 0.77, and 0.6 or less if they do not catch up or do not divide the rollout. The bound lies midway,
  // because one of 0.75 would be within the noise of three seeds.
  assert.ok(score > 0.7, String(score))
})

test('two peers on levels with mirrored actions do not undo what the other has learned', async () => {
  const run = {
    algo: 'ppo',
    env: 'Dials',
    peers: 2,
    times: 8,
    pace: 4,
    steps: 20_000,
    episodes: 32,
    flags: {},
    lastPeer: 'other level',
  } as const
  const scores: number[] = []
  for (const seed of [1, 2, 3, 4, 5, 6]) scores.push((await measureWorth({ ...run, seed })).figures.score!)
  // They score about 0.65, and about 0.4 if the clip range does not bound the other's move.
  assert.ok(mean(scores) > 0.52, String(scores))
})

// One of these peers alone returns about -1,050.
for (const [name, flags, least] of [
  ['and keep it', { bandwidth: '5Mbit/s' }, -350],
  ['in the rounds of 2 s that slow_line advises', { 'set.minPeriodMs': '2000' }, -700],
] as const)
  test(`eight peers learn Pendulum ${name}`, async () => {
    const greedy = await ofThreeSeeds('Pendulum', 33_600, 'greedy', flags)
    assert.ok(greedy > least, String(greedy))
  })
