/** Modules of PyTorch as peers, with the library itself. */
import { test } from 'node:test'
import { runPython, withoutTorch } from './support.ts'

const skip = withoutTorch()

test('a module is shared with its buffers, compiled or in bfloat16, and a released run of one resumes', { skip }, () =>
  runPython('test_torch'),
)
