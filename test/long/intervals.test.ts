/** The 95 % interval of an evaluation holds the true mean, or the result says that its episodes are too few. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PolicyPlay } from '../../src/saved/evaluate-policy.ts'
import { entropy, evaluated, oneDay, paying, policyIn, type Task, weak } from '../support/known-tasks.ts'

const KNOWN: readonly (readonly [name: string, mean: number, task: Task, how: Partial<PolicyPlay>, leastTrusted: number])[] = [
  ['a weak generator', 0.5, weak, {}, 100],
  ['repeats', 0.5, oneDay(), {}, 100],
  ['repeats under noise and sampled actions', 0.5, oneDay(0.3), { deterministic: false }, 100],
  ['an ignored seed', 0.5, () => () => () => ({ reward: entropy.uniform() }), {}, 100],
  ['rare losses', -3, paying((random) => (random.uniform() < 0.03 ? -100 : 0)), {}, 0],
  ['rare losses among many episodes', -3, paying((random) => (random.uniform() < 0.03 ? -100 : 0)), { episodes: 1_200 }, 90],
  [
    'rare losses under noise, in few episodes',
    -2.5,
    paying((random) => random.uniform() - (random.uniform() < 0.03 ? 100 : 0)),
    { episodes: 20 },
    0,
  ],
  ['skewed returns', 1, paying((random) => -Math.log(1 - random.uniform())), {}, 50],
  ['very skewed returns', 1 / 21, paying((random) => random.uniform() ** 20), {}, 0],
]

for (const [name, truth, task, how, leastTrusted] of KNOWN)
  test(`with ${name}, the interval holds the true mean in 88 of 100 trials, or the episodes are called too few`, (t) => {
    const policy = policyIn(task)
    const trials = Array.from({ length: 100 }, (_, trial) => evaluated(policy, { ...how, seed: 1_000 + trial }))
    const trusted = trials.filter(({ tooFewEpisodes }) => !tooFewEpisodes)
    const misses = trusted.filter(({ interval }) => truth < interval![0] || truth > interval![1])
    t.diagnostic(`${trusted.length} trusted, of which ${misses.length} miss`)
    assert.ok(misses.length <= 12, `${misses.length} misses`)
    assert.ok(trusted.length >= leastTrusted, 'calling all episodes too few would prove nothing')
  })
