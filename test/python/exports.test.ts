/** Exports agree with `predict` for generated observation spaces. */
import { test } from 'node:test'
import { imports } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip =
  process.env.CI === 'true' || imports('gymnasium, onnxruntime')
    ? false
    : 'python3 cannot import gymnasium and onnxruntime; install them with: pip install gymnasium onnxruntime'

test('the engine, predict, the saved file and ONNX take the same action', { skip }, () => runPython('test_exports'))

test('an ONNX model with named inputs plays whole episodes as predict does', { skip }, () => runPython('test_named_inputs'))

test('hidden action bounds and large offsets arrive as they were meant', { skip }, () => runPython('test_signals'))
