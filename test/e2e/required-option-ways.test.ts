/** Environments whose constructor requires an option, in every way to use one that required-option.test.ts leaves out. */
import { test } from 'node:test'
import { withoutGymnasium } from '../envs/bridge/support.ts'
import { crossWays, MAIN_WAYS } from '../support/required-option.ts'

const skip = process.platform === 'linux' ? false : 'finds processes in /proc'

test("a class is only ever created with the run's options", { skip }, (context) =>
  crossWays(context, 'class', (way) => !MAIN_WAYS.includes(way)),
)

test('so is an asynchronous environment of make', { skip }, (context) => crossWays(context, 'asynchronous make', () => true))

test('so is a Python environment', { skip: skip || withoutGymnasium() }, (context) => crossWays(context, 'Python', () => true))
