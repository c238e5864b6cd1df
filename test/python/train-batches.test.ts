/** `grapevine.train` on environments that take several actions at once. The tests themselves are in the Python files that are named here. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip = withoutGymnasium()

test('agents with different spaces, and games in turns', { skip }, () => runPython('test_agents'))

test('vector environments', { skip }, () => runPython('test_vectors'))

test('each driver of vector environments beside a plain loop', { skip }, () => runPython('test_drivers'))

test('Sequence observations', { skip }, () => runPython('test_sequences'))
