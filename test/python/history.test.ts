/** The tests themselves are in test_history.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test('a policy learns from its last actions, and carries them', { skip: withoutGymnasium() }, () => runPython('test_history'))
