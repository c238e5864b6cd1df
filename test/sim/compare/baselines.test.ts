/** A comparison races to a return above what needs no learning, or says that there is none. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boxSpace } from '../../../src/envs/contract/spaces.ts'
import { registerEnv } from '../../../src/envs/registry.ts'
import { playBaselines } from '../../../src/sim/compare/baselines.ts'
import { type Cell, type CellResult, planCell } from '../../../src/sim/compare/cell.ts'
import { goalLines, goalOf } from '../../../src/sim/compare/goal.ts'
import { gridOf } from '../../../src/sim/compare/grid.ts'

const CELL: Cell = { algo: 'ppo', env: 'Any', nodes: 1, seed: 1, flags: {}, steps: 1_000, evalEvery: 100, threshold: null, whole: true }

function baselinesOf(actionSpace: object, step: (action: never) => { reward: number; terminated: boolean }) {
  const observation = new Float32Array(1)
  const make = () => ({
    ...{ observationSpace: boxSpace([1], 0, 1), actionSpace, close() {} },
    reset: () => ({ observation, info: {} }),
    step: (action: never) => ({ observation, truncated: false, info: {}, ...step(action) }),
  })
  registerEnv('Baselines', { make: make as never, maxEpisodeSteps: null })
  return playBaselines(planCell(CELL, 'Baselines'), CELL)
}

test('the best constant action is found between the bounds, and random actions get their expectation', async () => {
  const { random, constant, bar } = await baselinesOf(boxSpace([1], -1, 1), (action: Float32Array) => ({
    reward: 1 - (action[0]! - 0.5) ** 2,
    terminated: true,
  }))
  // The mean of (a - 0.5)^2 on [-1, 1] is 1/3 + 1/4.
  assert.ok(Math.abs(random - 5 / 12) < 0.2, `${random}`)
  assert.deepEqual([constant, bar], [1, 1])
})

test('a constant action that loses without end is no baseline', async () => {
  const { constant } = await baselinesOf({ kind: 'discrete', n: 2 }, (action: number) => ({
    reward: action === 1 ? -5 : -0.001,
    terminated: action === 1,
  }))
  assert.equal(constant, -5)
})

const held = (nodes: number, value: number, cell: Partial<Cell> = {}) =>
  ({ cell: { ...CELL, nodes, ...cell }, curve: [[100, value]] }) as unknown as CellResult

test('runs that are no better than the baselines do not set the threshold', () => {
  const runs = [held(1, -23), held(1, -12), held(1, -9), held(8, -2), held(8, -4)]
  assert.deepEqual(goalOf(runs, null, -30), { value: -23, kind: 'fewest' })
  assert.deepEqual(goalOf(runs, null, -15), { value: -12, kind: 'some' })
  assert.deepEqual(goalOf(runs, null, -5), { value: -4, kind: 'some' })
  assert.deepEqual(goalOf(runs, null, -2), { value: -2, kind: 'none' })
  assert.deepEqual(goalOf(runs, -25, -15), { value: -12, kind: 'some' })
  assert.deepEqual(goalOf(runs, -25, -15, true), { value: -25, kind: 'solved' })
})

test('the lines above the table name the baselines, the kind of actions, and a race that shows nothing', () => {
  const baselines = { random: -40, constant: -16.7, bar: -15 }
  const text = (runs: CellResult[], solved: number | null = null) => goalLines(runs, goalOf(runs, solved, -15, true), baselines).join('\n')
  assert.match(
    text([held(1, -9)]),
    /sampled actions; --deterministic .*\nRandom actions score -40\S*, and the best constant action -16\.7\.$/,
  )
  assert.match(text([held(1, -23)]), /\nNothing was learned/)
  assert.match(text([held(1, -9)], -20), /\nThe given --threshold is not clearly above/)
  assert.match(text([held(1, -9, { greedy: true })]), /with greedy actions\./)
  assert.match(text([held(1, -9), held(1, -9, { algo: 'sac' })]), /sampled actions, except those of sac;/)
  assert.ok(gridOf({ deterministic: true }, { env: 'CartPole-v1' }).every(({ greedy }) => greedy))
})
