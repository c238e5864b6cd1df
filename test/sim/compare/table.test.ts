import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawPicture } from '../../../src/observe/comparison/picture.ts'
import type { CellResult } from '../../../src/sim/compare/cell.ts'
import { shownSwarms } from '../../../src/sim/compare/curves.ts'
import { goalOf } from '../../../src/sim/compare/goal.ts'
import { heldAt } from '../../../src/sim/compare/groups.ts'
import { comparisonCsv, comparisonTable, conclusions } from '../../../src/sim/compare/table.ts'

function results(nodes: number, sustained: readonly (number | null)[], flags: Record<string, string> = {}): CellResult[] {
  return sustained.map((steps, seed) => ({
    cell: { algo: 'a2c', env: 'CartPole-v1', nodes, seed, flags, study: {}, steps: 100_000, evalEvery: 256, threshold: null },
    sustained: steps,
    steps: steps ?? 100_000,
    bytes: nodes === 1 ? 0 : 16_000_000,
    finalReturn: 475,
    rounds: 1,
    seconds: 1,
    curve: [],
  }))
}

const rowsOf = (table: string) =>
  table
    .split('\n')
    .slice(2)
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    )

test('medians, quartiles, how many held it, and how many times sooner than one peer alone', () => {
  const study = [...results(1, [20_000, 30_000, 40_000, null]), ...results(8, [10_000, 10_000, 10_000])]
  const [alone, together] = rowsOf(comparisonTable(study))
  assert.deepEqual(alone, ['alone', '1', '35 [30, never]', '3 of 4', '-', '475', '0'])
  // The median alone lies between 20 and never; with 8 it is 10 in every resample.
  assert.deepEqual(together!.slice(0, 4), ['together', '8', '10 [10, 10]', '3 of 3'])
  assert.match(together![4]!, /^3\.5 \[2(\.\d+)?, never\]$/)
  assert.equal(together![6], '2')
})

test('an interval needs three seeds on each side', () => {
  const table = (alone: number, together: number) =>
    comparisonTable([...results(1, [20_000, 40_000, 30_000].slice(0, alone)), ...results(4, Array(together).fill(10_000))])
  for (const few of [table(2, 2), table(3, 2), table(2, 3)]) {
    assert.equal(rowsOf(few)[1]![4], '3')
    assert.doesNotMatch(few, /95 %/)
  }
  assert.equal(rowsOf(table(3, 3))[1]![4], '3 [2, 4]')
  assert.match(table(3, 3), /times sooner \[95 %\]/)
})

test('swarms are called by what tells them apart, and each is compared with one peer alone', () => {
  const ways = ['pairwise', 'broadcast'].flatMap((strategy) => results(4, [10_000], { strategy, codec: 'f16' }))
  const rows = rowsOf(comparisonTable([...results(1, [30_000]), ...ways]))
  assert.deepEqual(
    rows.map(([name, , , , times]) => [name, times]),
    [
      ['alone', '-'],
      ['strategy pairwise', '3'],
      ['strategy broadcast', '3'],
    ],
  )
})

test('a run shows when it held other returns than its own', () => {
  const [run] = results(8, [null])
  // The mean of eight in a row is 45 with the evaluation at 8,000 and rises by 10 with each.
  const curve = Array.from({ length: 10 }, (_, i): [number, number] => [1_000 * (i + 1), 10 * (i + 1)])
  const whole = { ...run!, steps: 10_000, curve }
  const at = (threshold: number) => heldAt(whole, threshold)
  assert.deepEqual([at(45).sustained, at(46).sustained, at(65).sustained, at(66).sustained], [8_000, 9_000, 10_000, null])
  assert.deepEqual([at(45).bytes, at(66).bytes], [12_800_000, 16_000_000])
  assert.deepEqual(
    [50, 475, null].map((solved) => goalOf([whole], solved).value),
    [50, 65, 65],
  )
})

test('every evaluation is a line of CSV', () => {
  const [run] = results(2, [null], { strategy: 'pairwise', 'set.gamma': '0.9' })
  const curve = [
    [100, 9.5],
    [200, 12],
  ] as const
  assert.equal(
    comparisonCsv([{ ...run!, curve }]),
    'env,algo,strategy,gamma,peers,seed,steps,return\nCartPole-v1,a2c,pairwise,0.9,2,0,100,9.5\nCartPole-v1,a2c,pairwise,0.9,2,0,200,12\n',
  )
})

test('curves: the mean over the seeds within their range, a panel for each way, one colour for each number of peers', () => {
  const withCurve = (all: readonly CellResult[]) =>
    all.map((result, i) => ({ ...result, curve: [0, 1_000, 2_000].map((steps) => [steps, steps / 100 + 5 * i] as const) }))
  const swarm = (strategy: string) => [2, 4].flatMap((nodes) => withCurve(results(nodes, [1, 1, 1], { strategy })))
  const { panels, ...shown } = shownSwarms([...withCurve(results(1, [1, 1, 1])), ...swarm('pairwise'), ...swarm('broadcast')])
  assert.deepEqual(
    panels.map(({ title, curves }) => [title, ...curves.map(({ label, look }) => `${label} ${look}`)]),
    ['strategy pairwise', 'strategy broadcast'].map((title) => [title, '1 peer 0', '2 peers 1', '4 peers 2']),
  )
  const last = panels[0]!.curves[0]!.band.at(-1)
  assert.deepEqual(last, { x: 2_000, centre: 25, low: 20, high: 30 })
  const svg = drawPicture({ title: 'a < b', panels, ...shown, threshold: 20, command: 'grapevine compare --peers 1,2,4' })
  assert.equal(svg.match(/<polyline/g)?.length, 6)
  for (const words of [
    'a &lt; b',
    'mean return',
    'environment steps of each peer',
    'threshold 20',
    '--peers 1,2,4',
    'prefers-color-scheme:dark',
  ])
    assert.ok(svg.includes(words), words)
  assert.doesNotMatch(svg, /NaN|Infinity/)
})

test('final policies are compared seed by seed, with a paired t-test', () => {
  const ending = (nodes: number, finals: number[]) =>
    results(nodes, finals).map((run, i) => ({ ...run, cell: { ...run.cell, whole: true as const }, finalPolicy: finals[i]! }))
  const alone = ending(1, [100, 200, 300])
  const verdict = (...finals: number[]) => conclusions([...alone, ...ending(4, finals)])[1]
  assert.equal(rowsOf(comparisonTable(alone))[0]![5], '200 ± 58')
  // Differences that are 10 apart have a standard error of 5.77, and t is 4.303, so a lead needs 24.8.
  assert.equal(verdict(115, 225, 335), '4 peers end 25 ± 5.8 above one peer, which is a clear difference at 95 % confidence.')
  assert.equal(verdict(114, 224, 334), '4 peers end 24 ± 5.8 above one peer, but 3 seeds cannot tell the two apart. Give more --seeds.')
  assert.match(verdict(85, 175, 265)!, /25 ± 5.8 below one peer, which is a clear/)
  assert.match(verdict(900)!, /800 above one peer, but 1 seed cannot/)
  assert.match(verdict(100, 200, 300)!, /level with one peer/)
  assert.match(conclusions([...alone, ...results(4, [1])]).join(), /^Some stored runs have no evaluation/)
})
