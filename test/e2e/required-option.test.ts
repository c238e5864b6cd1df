/** A module whose constructor requires an option, in the main ways to use one. The whole table: required-option-ways.test.ts. */
import { test } from 'node:test'
import { crossWays, MAIN_WAYS } from '../support/required-option.ts'

const skip = process.platform === 'linux' ? false : 'finds processes in /proc'

test("a class is only ever created with the run's options", { skip }, (context) =>
  crossWays(context, 'class', (way) => MAIN_WAYS.includes(way)),
)
