/** How `grapevine.train` judges a policy, within one Python process. The tests themselves are in the Python files that are named here. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { runPython } from './support.ts'

const skip = withoutGymnasium()

test('the summary, the best policy and the plateau', { skip }, () => runPython('test_summary'))

test('the summary is that of the policy that is returned', { skip }, () => runPython('test_verdict'))

test('the starting policy is a candidate, and a time limit favours no earlier one', { skip }, () => runPython('test_best'))

test('a saved policy plays the task of training, as a class or as a file', { skip }, () => runPython('test_same_task'))

test('evaluations play eval_env', { skip }, () => runPython('test_eval_env'))

test('an environment fits a policy by the names of its parts', { skip }, () => runPython('test_fit'))
