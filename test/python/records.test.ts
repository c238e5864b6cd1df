/** The files that a Python environment writes. The tests themselves are in test_records.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test('the logs and videos of training', { skip: withoutGymnasium() }, () => runPython('test_records'))
