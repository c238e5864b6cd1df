import { test } from 'node:test'
import { imports } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip =
  process.env.CI === 'true' || imports('gymnasium, onnxruntime')
    ? false
    : 'python3 cannot import gymnasium and onnxruntime; install them with: pip install gymnasium onnxruntime'

test('a policy in a changed environment', { skip }, () => runPython('test_deployed'))
