import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gridOf } from '../../../src/sim/compare/grid.ts'

const CARTPOLE = { env: 'CartPole-v1' }
const shape = (given: Record<string, unknown>, task: { env: string } = CARTPOLE) =>
  gridOf({ seeds: 1, ...given }, task).map(({ nodes, flags }) => `${nodes} ${Object.values(flags).join(' ')}`.trim())

test('each way to average for each number of peers, and one peer alone once for each way to learn', () => {
  const given = { peers: '1,2,4', strategy: 'broadcast,pairwise', vary: ['gamma=0.9,0.99'] }
  const ways = (gamma: string) => [
    `1 ${gamma}`,
    ...['broadcast', 'pairwise'].flatMap((strategy) => [`2 ${gamma} ${strategy}`, `4 ${gamma} ${strategy}`]),
  ]
  assert.deepEqual(shape(given), [...ways('0.9'), ...ways('0.99')])
  assert.deepEqual(shape({ peers: '2', 'share-experience': 'none,all' }), ['2 none', '2 all'])
})

test('one seed after the other, evaluated as often in all whatever the number of peers', () => {
  const cells = gridOf({ peers: '1,4', seeds: '2', seed: '7', until: 'steps=48k' }, CARTPOLE)
  assert.deepEqual(
    cells.map(({ seed, nodes, steps, evalEvery, whole }) => [seed, nodes, steps, evalEvery, whole]),
    [
      [7, 1, 48_000, 1_000, true],
      [7, 4, 48_000, 250, true],
      [8, 1, 48_000, 1_000, true],
      [8, 4, 48_000, 250, true],
    ],
  )
  const [solved] = gridOf({ until: 'solved,steps=10k', threshold: 400 }, CARTPOLE)
  assert.deepEqual([solved!.steps, solved!.threshold, solved!.whole], [10_000, 400, undefined])
})

test('a task that nobody tuned has its steps for a horizon, unless another is given', () => {
  const task = { env: './my-env.ts' }
  assert.deepEqual(shape({ peers: '1', until: 'steps=5k' }, task), ['1 5000 peer'])
  assert.deepEqual(shape({ peers: '1,4', until: 'total=8k' }, task), ['1 8000 peer', '4 2000 peer'])
  assert.deepEqual(shape({ peers: '1', until: 'steps=5k', set: ['horizonSteps=9000'] }, task), ['1 9000'])
})
