/** Custom environments that the general defaults must learn: greedy returns, planned as `grapevine start` plans them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { measureInChild } from '../../scripts/bench/runner/child.ts'
import { imports, withoutGymnasium } from '../envs/bridge/support.ts'

const STUDY = import.meta.resolve('../../scripts/bench/slow.ts')
const withoutMujoco =
  process.env.CI !== 'true' &&
  !imports('gymnasium.envs.mujoco') &&
  'python3 cannot import mujoco; install it with: pip install "gymnasium[mujoco]"'

for (const [name, task, least, skip] of [
  ['Dial', { env: './dial.py', steps: 12_000, episodes: 200 }, -4, withoutGymnasium()],
  ['CliffWalking', { env: 'gym:CliffWalking-v1', steps: 100_000, episodes: 8, maxEpisodeSteps: 200 }, -17, withoutGymnasium()],
  // Seeds return about 3,000 with a standard deviation of 800, and random actions -280.
  ['HalfCheetah', { env: 'gym:HalfCheetah-v5', steps: 100_000, episodes: 8 }, 2_000, withoutMujoco],
] as const) {
  test(`${name} reaches ${least} without a preset`, { skip }, async () => {
    const run = { ...task, flags: {}, seed: 1, evaluations: 1 }
    const { greedy } = (await measureInChild(STUDY, run)).figures
    assert.ok(greedy! >= least, String(greedy))
  })
}
