/** The tests themselves are in test_critic_only.py. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

test('a policy needs none of the keys that only its critics read', { skip: withoutGymnasium() }, () => runPython('test_critic_only'))
