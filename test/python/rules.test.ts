/** Rules in Python that hold an environment. The tests themselves are in test_rules.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test('a rule that holds an environment gets the instance that it plays', { skip: withoutGymnasium() }, () => runPython('test_rules'))
