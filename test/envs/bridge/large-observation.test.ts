/** An observation that no network takes is refused when Python describes it. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { said } from '../../cli/fake.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { withoutGymnasium } from './support.ts'

const SOURCE = `import gymnasium as gym
import numpy as np

class Task(gym.Env):
    observation_space = gym.spaces.Box(0, 255, (4000, 4000), np.uint8)
    action_space = gym.spaces.Discrete(2)
`

test('4000 x 4000 pixels are refused with their size and the limit', { skip: withoutGymnasium() }, async () => {
  const file = join(scratchFolder(), 'large.py')
  writeFileSync(file, SOURCE)
  const { code, err } = await said(['start', '--env', file, '--dry-run'])
  assert.match(err, /\(4000, 4000\), uint8\), with 16000000 numbers where the limit is 4194304, .* makes it smaller/)
  assert.equal(code, 2)
})
