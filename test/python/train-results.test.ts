/** What `grapevine.train` hands back, within one Python process. The tests themselves are in the Python files that are named here. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip = withoutGymnasium()

test('steps over several calls and peers', { skip }, () => runPython('test_steps'))

test('the policy of a whole run, and workers for its evaluation', { skip }, () => runPython('test_loading'))

test('a callback sets attributes', { skip }, () => runPython('test_curriculum'))

test('a comparison of settings', { skip }, () => runPython('test_compare'))
