/** Custom environments that the general defaults must learn: greedy returns, planned as `grapevine start` plans them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { measureInChild } from '../../scripts/bench/runner/child.ts'
import { DEVELOPMENT } from '../../scripts/bench/suite/tasks.ts'
import { imports, withoutGymnasium } from '../envs/bridge/support.ts'

const SUITE = import.meta.resolve('../../scripts/bench/suite.ts')
const withoutMujoco =
  process.env.CI !== 'true' &&
  !imports('gymnasium.envs.mujoco') &&
  'python3 cannot import mujoco; install it with: pip install "gymnasium[mujoco]"'

for (const [task, least, skip] of [
  ['Dial', -4, withoutGymnasium()],
  ['CliffWalking', -17, withoutGymnasium()],
  ['HalfCheetah', 3_000, withoutMujoco],
] as const) {
  test(`${task} reaches ${least} without a preset`, { skip }, async () => {
    const run = { ...DEVELOPMENT[task], flags: {}, seed: 1, evaluations: 1 }
    const { greedy } = (await measureInChild(SUITE, run)).figures
    assert.ok(greedy! >= least, String(greedy))
  })
}
