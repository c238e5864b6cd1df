/** `compute_reward` of an environment in Python: checked at the start, and called in a training instance. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { goalsOf, makeVectorEnv } from '../../../src/envs/registry.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { buffers, withoutGymnasium } from './support.ts'

const skip = withoutGymnasium()
const file = join(scratchFolder(), 'floors.py')
writeFileSync(
  file,
  `
import os, gymnasium as gym, numpy as np
class Floors(gym.Env):
    observation_space = gym.spaces.Dict({key: gym.spaces.Discrete(3, start=1) for key in ("achieved_goal", "desired_goal")})
    action_space = gym.spaces.Discrete(2)
    def __init__(self, flaw=""): self.flaw = flaw
    def reset(self, *, seed=None, options=None): return {"achieved_goal": 1, "desired_goal": 3}, {}
    def step(self, action): return self.reset()[0], -2.5 if self.flaw == "cost" else -2, False, False, {}
    def compute_terminated(self, achieved, desired, info): return bool(achieved == desired)
    def compute_reward(self, achieved, desired, info):
        if self.flaw == "norm": return -np.linalg.norm(achieved - desired)
        if self.flaw == "scalar": return 0 if achieved == desired else -2
        if achieved[0] == 3: os._exit(1) if desired[0] == 3 else 1 / 0
        return achieved - desired
`,
)

test('one that disagrees with step or takes no batches is found', { skip }, () => {
  for (const [flaw, fault] of [
    ['cost', /gives -2 where step 1 gave -2.5/],
    ['norm', /returned shape \(\) for a batch/],
    ['scalar', /raised ValueError.*floors.py, line 12.* for a batch/],
  ] as const)
    assert.match(goalsOf(chooseTask(file, { flaw }).id, { flaw })!.fault!, fault)
})

test('it gets goals as their space has them, and a crash in it costs one batch and the episodes', { skip }, (context) => {
  const { id } = chooseTask(file, {})
  assert.deepEqual(goalsOf(id, {}), { fault: null })
  const [vector, out] = [makeVectorEnv(id, 1, {}, { first: 0, tell: () => undefined }), buffers(1, 6)]
  context.after(() => vector.close())
  const ask = (...floors: number[]) =>
    vector.computeRewards!(Float32Array.from(floors.flatMap((at) => [1, 2, 3].map((n) => Number(n === at)))))
  vector.reset(0, out.observations)
  assert.throws(() => ask(3, 1), { code: 'hindsight', message: /compute_reward raised ZeroDivisionError/ })
  assert.deepEqual([...ask(3, 3).rewards, ...ask(1, 1).rewards], [Number.NaN, Number.NaN])
  vector.step(Int32Array.of(0), out)
  assert.equal(out.truncated[0], 1)
  assert.deepEqual(ask(1, 3, 2, 2, 2, 1), { rewards: Float32Array.of(-2, 0, 1), terminated: Uint8Array.of(0, 1, 0) })
})
