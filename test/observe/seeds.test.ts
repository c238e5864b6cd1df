/** Seeds of one setting in a report of several runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LinePoint } from '../../src/observe/charts/chart.ts'
import { overSwarmSteps, withBands } from '../../src/observe/reports/bands.ts'
import { RunRecord } from '../../src/observe/reports/run-record.ts'
import { bySetting, type LabelledReport } from '../../src/observe/reports/seeds.ts'

const STATS = {
  event: 'stats',
  steps: 100,
  stepsPerSecond: 1,
  returnMean: 0,
  updates: 1,
  episodes: 1,
  peers: 0,
  consensusDistance: null,
  bytesIn: 0,
  bytesOut: 0,
} as const

function run(seed: number, learningRate: number, peers = 0): LabelledReport {
  const record = new RunRecord()
  record.take({ ...STATS, peers }, 1, () => ({}))
  const manifest = { seed, algorithm: { hyperparameters: { finalLearningRate: learningRate / 10, learningRate } } }
  const settings = { cores: seed, rendezvous: { port: 20_000 + seed } }
  return { label: `run ${seed}`, title: 'walk', name: null, record, manifest, settings } as LabelledReport
}

test('runs go together that differ only in their seed and their machines', () => {
  const labels = (...runs: LabelledReport[]) => bySetting(runs).map(({ label }) => label)
  assert.deepEqual(labels(run(1, 1), run(2, 1), run(3, 1)), ['walk (3 seeds)'])
  assert.deepEqual(labels(run(1, 1), run(1, 2), run(2, 1), run(2, 2), run(3, 5)), [
    'learningRate=1 (2 seeds)',
    'learningRate=2 (2 seeds)',
    'run 3',
  ])
  assert.deepEqual(labels(run(1, 1), run(2, 1), run(3, 1, 3), run(4, 1, 3)), ['peers=1 (2 seeds)', 'peers=4 (2 seeds)'])
  assert.deepEqual(labels(run(1, 1), { ...run(1, 1), label: 'its other peer' }), ['run 1', 'its other peer'])
})

test('a single seed of a comparison is named by what was varied', () => {
  const cells = [1, 2].map((rate) => ({ ...run(1, rate), label: `ppo-seed1-5481d1e0bc9${rate}` }))
  assert.deepEqual(
    bySetting(cells).map(({ label }) => label),
    ['learningRate=1', 'learningRate=2'],
  )
})

test('mean and band cover what all seeds reached, on each axis, and a longer seed continues alone', () => {
  const seed = (...points: LinePoint[]) => ({ label: 'a', stroke: '', points })
  const { lines } = withBands({ title: '', about: '', lines: [seed([0, 0, 0], [20, 100, 10]), seed([0, 0, 2], [10, 200, 42])] })
  assert.deepEqual(
    lines.map(({ axis, part = 'mean', points }) => `${axis} ${part} ${points[0]!.slice(1)} ${points.at(-1)!.slice(1)}`),
    [
      'time mean 0,1 10,23.5',
      'time low 0,0 10,5',
      'time high 0,2 10,42',
      'time seed 10,5 20,10',
      'steps mean 0,1 100,16',
      'steps low 0,0 100,10',
      'steps high 0,2 100,22',
      'steps seed 100,22 200,42',
    ],
  )
})

test("the swarm's steps are those recorded, or the sum of the peers' curves in an older record", () => {
  const record = new RunRecord()
  record.peers.add({
    id: 'b',
    points: [
      [10, 0, 0],
      [30, 100, 0],
    ],
  })
  assert.deepEqual(
    [5, 20, 40].map((seconds) => overSwarmSteps(record)([seconds, 7, 0])[1]),
    [7, 57, 107],
  )
  for (const seconds of [10, 30]) record.take({ ...STATS, swarm: { steps: 20 * seconds, stepsPerSecond: 20 } }, seconds, () => ({}))
  assert.deepEqual(overSwarmSteps(RunRecord.parse(record.lines()))([20, 100, 3]), [20, 400, 3])
})
