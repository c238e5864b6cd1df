/** The table of test_algorithms.py, which crosses the algorithms with everything that a user does to a run. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip = withoutGymnasium()

test('PPO, SAC and DQN: stop, kill, continue, init_from, changed bounds and the summary', { skip }, () => runPython('test_algorithms'))
