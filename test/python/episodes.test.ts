/** The tests themselves are in test_episodes.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test('the episodes of evaluate are independent, and none is left out', { skip: withoutGymnasium() }, () => runPython('test_episodes'))
