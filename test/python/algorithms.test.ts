/** The table of test_algorithms.py, which crosses the algorithms with everything that a user does to a run. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip = withoutGymnasium()

for (const algorithm of ['PPO', 'SAC', 'DQN'])
  test(`${algorithm}: stop, kill, continue, init_from, changed bounds and the summary`, { skip }, () =>
    runPython(`test_algorithms.${algorithm}`),
  )

test('long episodes, slow resets, licences and wide integers waste no steps', { skip }, () => runPython('test_algorithms.Expensive'))
