/** A comparison simulates the run that `grapevine start` would create. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CROWD } from '../../../scripts/bench/small/crowd.ts'
import { planHere } from '../../../src/cli/compare/task.ts'
import { registerEnv } from '../../../src/envs/registry.ts'
import { planTask } from '../../../src/learn/task-plan.ts'

test('a custom environment is surveyed, so bytes that are codes are not scaled like brightnesses', async () => {
  registerEnv('ComparedCrowd', { make: CROWD.make, maxEpisodeSteps: 144 })
  const cell = { algo: 'ppo', env: 'ComparedCrowd', nodes: 1, seed: 1, flags: {}, steps: 1_000, evalEvery: 1_000, threshold: 1 }
  const { wrappers } = planTask((await planHere(cell)).settings.peer.run.newRun)
  assert.equal(wrappers.find(({ id }) => id === 'grid')?.options.scale, 4)
})
