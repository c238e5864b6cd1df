/** A policy of a Python environment reads its observations and builds its actions in JavaScript as the bridge does in Python. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { MAX_ROWS_OPTION } from '../../../src/envs/contract/options/max-rows.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeEnv } from '../../../src/envs/registry.ts'
import { ownPolicy } from '../../../src/policies/forms/own-policy.ts'
import { fileOf } from '../../support/linear-policy.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { withoutGymnasium } from './support.ts'

const greedy = { deterministic: true }

/** Checks that the policy gives `observation` the value of the row that the bridge writes for it, and returns its action. */
async function actionFor(observationSpace: string, actionSpace: string, observation: unknown, options = {}): Promise<unknown> {
  const path = join(scratchFolder(), 'shown.py')
  const source = `
import gymnasium, json, numpy as np
from gymnasium.spaces import *
def native(space, value):
    if isinstance(space, Dict): return {key: native(part, value[str(key)]) for key, part in space.items()}
    if isinstance(space, Tuple): return tuple(map(native, space, value))
    if isinstance(space, Sequence): return tuple(native(space.feature_space, row) for row in value)
    return np.asarray(value, space.dtype)
class Shown(gymnasium.Env):
    observation_space, action_space = ${observationSpace}, ${actionSpace}
    def reset(self, seed=None, options=None): return native(self.observation_space, json.loads('${JSON.stringify(observation)}')), {}
    def step(self, action): return self.reset()[0], 0.0, True, False, {}
`
  writeFileSync(path, source)
  const { id } = chooseTask(path, options)
  const environment = makeEnv(id, options)
  const row = environment.reset({ seed: 0 }).observation.slice()
  environment.close()
  const policy = ownPolicy<{ observationSpace: unknown; actionSpace: unknown }>(fileOf(id, options))
  const expected = row.reduce((sum, value, i) => sum + (i + 1) * value, 0)
  assert.deepEqual(policy.value([observation]), [expected])
  return policy.act(observation, greedy)
}

test('keys keep the order of Gymnasium, images are transposed, and integer actions are integers', {
  skip: withoutGymnasium(),
}, async () => {
  const image = Array.from({ length: 2 }, (_, c) => Array.from({ length: 8 }, (_, y) => Array.from({ length: 8 }, (_, x) => c * x + y)))
  const action = await actionFor(
    'Dict({"2": Discrete(2, start=1), "10": MultiDiscrete([[2, 3]]), "image": Box(0, 255, (2, 8, 8), np.uint8), "jobs": Sequence(Dict(b=Discrete(2), a=Box(0, 9, (1,))))})',
    'Dict({"2": Box(-1, 1, (2,), np.int64), "10": Discrete(2, start=4), "far": Box(0, 5000, (3,), np.int32), "push": Tuple([Box(-9, 9, (1,)), MultiBinary(2)])})',
    { 2: 2, 10: [[0, 2]], image, jobs: [{ a: [5], b: 1 }] },
    { [MAX_ROWS_OPTION]: 2 },
  )
  assert.deepEqual(action, { 2: [1, 1], 10: 5, far: Float32Array.of(0, 1, 1), push: [Float32Array.of(1), [1, 1]] })
})

test('a flat mask is taken out of the observation, whose other keys Gymnasium then sorts', { skip: withoutGymnasium() }, async () => {
  const space = 'Dict([("z", Box(0, 9, (1,))), ("action_mask", MultiBinary(3)), ("a", Discrete(2))])'
  assert.equal(await actionFor(space, 'Discrete(3, start=1)', { z: [7], action_mask: [1, 1, 0], a: 0 }), 2)
})
