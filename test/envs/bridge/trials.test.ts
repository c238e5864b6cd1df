/** Trials of an environment in Python. Skipped, and said so, where python3 lacks Gymnasium; never in CI. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { allocateBuffers } from '../../../src/envs/contract/buffers.ts'
import { chooseTask } from '../../../src/envs/python/tasks/choose.ts'
import { makeVectorEnv } from '../../../src/envs/registry.ts'
import { withoutGymnasium } from './support.ts'

test('what reset draws lasts for a trial, and noise does not, whichever generator they come from', {
  skip: withoutGymnasium(),
}, (context) => {
  const vector = makeVectorEnv(chooseTask(join(import.meta.dirname, 'bandits.py'), {}).id, 3, { trialEpisodes: 3 })
  context.after(() => vector.close())
  const out = allocateBuffers(vector)
  const width = vector.observationSpace.low.length
  vector.reset(1, out.observations)
  // Row i is paid from generator i.
  const steps = Array.from({ length: 6 }, () => {
    const chances = [0, 1, 2].map((row) => out.observations[row * width + row]!)
    vector.step(Int32Array.of(0, 1, 2), out)
    return { chances, rewards: [...out.rewards], over: out.terminated[2] }
  })
  for (const row of [0, 1, 2]) {
    const chances = steps.map((step) => step.chances[row])
    assert.deepEqual(
      chances.map((chance) => chances.indexOf(chance)),
      [0, 0, 0, 3, 3, 3],
    )
    assert.equal(new Set(steps.map(({ rewards }) => rewards[row])).size, 6)
  }
  assert.deepEqual(
    steps.map(({ over }) => over),
    [0, 0, 1, 0, 0, 1],
  )
  assert.deepEqual(vector.finalInfo!(2), { arm: 2, 'grapevine/sum/arm': 2 })
})
