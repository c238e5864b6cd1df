/** `compute_reward` of an environment in Python: checked at the start, and called with the steps' infos. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { goalsOf, makeEnv, makeVectorEnv } from '../../../src/envs/registry.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { buffers, withoutGymnasium } from './support.ts'

const skip = withoutGymnasium()
const SOURCE = `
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
class Tolls(Floors):
    def step(self, action):
        info = {"toll": np.float32([action]), "road": "A1", "is_success": False, "map": np.zeros(5000), "owner": self}
        return self.reset()[0], -2 - action, False, False, info
    def compute_reward(self, achieved, desired, info):
        assert all(set(one) == {"toll", "road", "is_success"} and one["toll"].dtype == np.float32 for one in info)
        missed = np.array([not one["is_success"] for one in info]) if self.flaw else achieved != desired
        return -2 * missed - np.concatenate([one["toll"] for one in info])
`
const [file, tolls] = [join(scratchFolder(), 'floors.py'), join(scratchFolder(), 'tolls.py')]
writeFileSync(file, SOURCE.split('class Tolls')[0]!)
writeFileSync(tolls, `${SOURCE}gym.register('Tolls-v0', Tolls)\n`)

const pairsOf = (...floors: number[]) => Float32Array.from(floors.flatMap((at) => [1, 2, 3].map((n) => Number(n === at))))

test('one that disagrees with step or takes no batches is found', { skip }, () => {
  for (const [flaw, fault] of [
    ['cost', /gives -2 where step 1 gave -2.5/],
    ['norm', /returned shape \(\) for a batch/],
    ['scalar', /raised ValueError.*floors.py, line 12.* for a batch/],
  ] as const)
    assert.match(goalsOf(chooseTask(file, { flaw }).id, { flaw })!.fault!, fault)
})

test('it gets goals as their space has them, and a crash in it costs one batch', { skip }, (context) => {
  const { id } = chooseTask(file, {})
  assert.deepEqual(goalsOf(id, {}), { fault: null })
  const spare = makeEnv(id)
  context.after(() => spare.close())
  const ask = (...floors: number[]) => spare.computeRewards!(pairsOf(...floors), Array(floors.length / 2).fill(new Uint8Array(0)))
  spare.reset({ seed: 0 })
  assert.equal(spare.step(0).goalInfo, undefined, 'its goal functions ignore infos')
  assert.throws(() => ask(3, 1), { code: 'hindsight', message: /compute_reward raised ZeroDivisionError/ })
  assert.deepEqual([...ask(3, 3).rewards], [Number.NaN])
  assert.deepEqual(ask(1, 3, 2, 2, 2, 1), { rewards: Float32Array.of(-2, 0, 1), terminated: Uint8Array.of(0, 1, 0) })
})

test("the plain data in a training instance's infos reach it in another instance", { skip }, (context) => {
  assert.match(goalsOf(chooseTask(tolls, { flaw: 'blind' }).id, { flaw: 'blind' })!.fault!, /the same whether the goal is reached or not/)
  const { id } = chooseTask(tolls, {})
  assert.deepEqual(goalsOf(id, {}), { fault: null })
  const [vector, spare, out] = [makeVectorEnv(id, 2), makeEnv(id), buffers(2, 6)]
  context.after(() => [vector.close(), spare.close()])
  vector.reset(0, out.observations)
  vector.step(Int32Array.of(1, 0), out)
  spare.reset({ seed: 0 })
  const infos = [vector.goalInfo!(0), vector.goalInfo!(1), ''].map((text) => new TextEncoder().encode(text))
  assert.deepEqual([...spare.computeRewards!(pairsOf(1, 1, 1, 3, 1, 3), infos).rewards], [-1, -2, Number.NaN])
})
