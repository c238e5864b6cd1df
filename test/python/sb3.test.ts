/** The callback for Stable-Baselines3, with the library itself. */
import { test } from 'node:test'
import { runPython, withoutTorch } from './support.ts'

test('PPO, SAC and DQN join and mix, and a callback stays in its run', { skip: withoutTorch() }, () => runPython('test_sb3'))

test('the page for its users runs as printed', { skip: withoutTorch() }, () => runPython('test_manual'))
