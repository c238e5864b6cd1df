/** The tests themselves are in test_sensors.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test('a run from a policy matches its sensors by name', { skip: withoutGymnasium() }, () => runPython('test_sensors'))
