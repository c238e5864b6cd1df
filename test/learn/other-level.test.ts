/** Which statistics of observations show that a gossip peer plays another level. long/short-runs.test.ts has whole peers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noMoments, RunningMoments } from '../../src/envs/wrappers/moments.ts'
import { playsOtherLevel } from '../../src/learn/algorithms/ppo/other-level.ts'

function momentsOf(values: number[]) {
  const moments = new RunningMoments(1)
  moments.add(Float64Array.from(values), values.length)
  return moments.own()
}

const plays = (own: number[], others: number[], episodes = 20) => playsOtherLevel(momentsOf(own), momentsOf(others), episodes)

test('an input that is constant here, and another constant on most other peers, names a level', () => {
  assert.equal(plays([1, 1], [0, 0]), true)
  assert.equal(plays([1, 1], [1, 1, 1, 0, 0, 0, 0]), true)
  assert.equal(plays([1, 1], [1, 1, 1, 1, 1, 1, 0]), false)
})

test('a rare value, an input that varies, rounding, few episodes and silent peers name no level', () => {
  assert.equal(plays([0, 0], [...Array(99).fill(0), 1]), false)
  assert.equal(plays([-1, 1], [3, 5]), false)
  assert.equal(plays([0.3, 0.3], [0.1 + 0.2, 0.1 + 0.2]), false)
  assert.equal(plays([1, 1], [0, 0], 3), false)
  assert.equal(playsOtherLevel(momentsOf([1, 1]), noMoments(1), 20), false)
})
