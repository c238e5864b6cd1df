import { test } from 'node:test'
import { imports } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip =
  process.env.CI === 'true' || imports('gymnasium') ? false : 'python3 cannot import gymnasium; install it with: pip install gymnasium'

test('a run after an edit of its environment', { skip }, () => runPython('test_edits'))
