/** The statistics of `npm run bench -- worth`, with answers by hand, and its stored baseline. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { SMALL } from '../../scripts/bench/small/tasks.ts'
import { conditionsOf } from '../../scripts/bench/worth/conditions.ts'
import { yardstick } from '../../scripts/bench/worth/yardstick.ts'

/** `scores` has a list for each task, with a score for each seed. */
const runsOf = (side: string, scores: number[][], first = 1) =>
  scores.flatMap((ofTask, task) => ofTask.map((score, i) => ({ task: `T${task}`, side, seed: first + i, score, fall: task / 10 })))

const ONE = [
  [1, 0.6],
  [0.8, 0.4],
]
const EIGHT = [
  [0.9, 0.5],
  [0.7, -3],
]

test('differences are paired by seed, a negative score counts as 0, and a run under half of the best has failed', () => {
  const lines = yardstick([...runsOf('one', ONE), ...runsOf('eight', EIGHT)]).split('\n')
  // The seeds' means are 0.9 and 0.5, and 0.8 and 0.25. So the differences are -0.1 and -0.25.
  assert.equal(lines[2], '| one | 0.700 ± 0.200 |  | 0 of 4 (0.0 %) | 0.050 ± 0.000 |')
  assert.equal(lines[3], '| eight | 0.525 ± 0.275 | -0.175 ± 0.075 | 1 of 4 (25.0 %) | 0.050 ± 0.000 |')
  assert.equal(lines.at(-1), 'eight differs from one by more than 2 standard errors on T0 -0.100 ± 0.000.')
})

test('on the public half a run under half of the good return has failed, and failures are sorted by their curves', () => {
  const curves = [
    { score: 0, fall: 0.1 },
    { score: 0.1, fall: 0, rise: 0.09 },
    { score: 0.4, fall: 0, rise: 0.1 },
    { score: 0.3, fall: 0.2 },
    { score: 0.1, fall: 0.6, sampled: 0.5 },
  ]
  const lines = yardstick(curves.map((curve, seed) => ({ task: 'Obstacles', side: 'one', seed, ...curve }))).split('\n')
  assert.match(lines[2]!, / 5 of 5 /)
  const kinds = '2 stuck early (Obstacles 2); 1 still rising (Obstacles 1); 1 fallen late (Obstacles 1); 1 good only with sampled actions'
  assert.equal(lines.at(-1), `The failed runs of one: ${kinds} (Obstacles 1).`)
})

test('the baseline is paired on its own seeds, and not on others', () => {
  const against = (first: number) =>
    yardstick(runsOf('one', ONE, first), runsOf('one', EIGHT))
      .split('\n')[2]!
      .split(' | ')[4]
  assert.equal(against(1), '+0.175 ± 0.075')
  assert.equal(against(3), `+0.175 ± ${Math.hypot(0.2, 0.275).toFixed(3)}`)
})

test('seeds draw different paces, links and budgets, and repeat them', () => {
  const drawn = Array.from({ length: 40 }, (_, seed) => conditionsOf('Dials', seed))
  const kinds = (part: keyof (typeof drawn)[0]) => new Set(drawn.map((conditions) => conditions[part])).size
  assert.deepEqual([kinds('seconds'), kinds('link'), kinds('hasBudget')], [40, 3, 2])
  assert.deepEqual(conditionsOf('Dials', 7), drawn[7])
})

test('the stored baseline has ten seeds of every task for one peer, for gossip and for a group', () => {
  const lines = readFileSync(new URL('../../scripts/bench/worth/baseline.jsonl', import.meta.url), 'utf8').trimEnd()
  const stored = new Set(lines.split('\n').map((line) => ['side', 'task', 'seed'].map((key) => JSON.parse(line)[key]).join()))
  for (const side of ['8S', 'eight', 'group'])
    for (const task of Object.keys(SMALL))
      for (let seed = 1_000; seed < 1_010; seed++) assert.ok(stored.has([side, task, seed].join()), `${side}, ${task}, ${seed}`)
})
