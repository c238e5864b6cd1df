/** How `grapevine.train` copies an environment to its workers. The tests themselves are in test_copies.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test("the workers' environment is the user's", { skip: withoutGymnasium() }, () => runPython('test_copies'))

test('arguments, seeds and functions arrive as they were meant', { skip: withoutGymnasium() }, () => runPython('test_values'))
