/** `grapevine.train` within one Python process. The tests themselves are in the Python files that are named here. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip = withoutGymnasium()

test('what an environment is, and when two are the same', { skip }, () => runPython('test_environments'))

test('policies, continued runs and errors', { skip }, () => runPython('test_train'))

test('the progress in a terminal and in a file', { skip }, () => runPython('test_display'))
