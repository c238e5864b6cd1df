/** Loops in PyTorch and Stable-Baselines3 as peers, with the libraries themselves. */
import { test } from 'node:test'
import { runPython, withoutTorch } from './support.ts'

const skip = withoutTorch()

test('a module is shared with its buffers, compiled or in bfloat16, and a released run of one resumes', { skip }, () =>
  runPython('test_torch'),
)

test('PPO, SAC and DQN of Stable-Baselines3 join and mix, and a callback stays in its run', { skip }, () => runPython('test_sb3'))
