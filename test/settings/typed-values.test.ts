/** Values that people type in the habits of another country or language. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { comparableOptions } from '../../src/envs/python/tasks/arguments.ts'
import { named } from '../../src/library/environments.ts'
import { earlyAssignments, environmentOptions } from '../../src/settings/assignments.ts'
import { environmentSet } from '../../src/settings/printed.ts'
import { said } from '../cli/fake.ts'
import { scratchFolder } from '../support/scratch.ts'

const file = join(scratchFolder(), 'run.yaml')
const start = (...words: string[]) => said(['start', '--dry-run', ...words])

test('an ambiguous count is refused with both readings, in a flag and in a file', async () => {
  const flags = [
    '--until=steps=',
    '--until=plateau,total=',
    '--until=minutes=',
    '--eval-every=',
    '--set=horizonSteps=',
    '--set=buffer_size=',
  ]
  for (const number of ['100.000', '100,000']) {
    for (const flag of flags) assert.match((await start(flag + number)).err, /may mean 100 or 100000;/, flag)
    for (const key of ['eval-every', 'set:\n  n_timesteps']) {
      writeFileSync(file, `${key}: ${number}`)
      assert.match((await start('--config', file)).err, /may mean 100 or 100000;/, key)
    }
  }
  assert.match((await start('--until=steps=1,000,000,minutes=5')).err, /write "1,000,000" as 1000000/)
  writeFileSync(file, 'threshold: 100.000\nset:\n  gamma: 1.000')
  const decimals = await start('--config', file, '--until=steps=1.500M,minutes=1.125', '--set=maxGradientNorm=1.000', '--set=layers=64,128')
  assert.equal(decimals.code, 0, decimals.err)
})

test("Python's words are values for a module, and text in quotes", () => {
  const read = (set: unknown) => environmentOptions(earlyAssignments([set]), false)
  const options = { a: false, b: true, c: null, d: 'None', e: '[1]' }
  assert.deepEqual(read(['env.a=False', 'env.b=True', 'env.c=None', 'env.d="None"', 'env.e=[1]']), options)
  assert.deepEqual(read(environmentSet(options, false)), options)
  assert.deepEqual(read(named(import.meta.filename, options).options.map((option) => `env.${option}`)), options)
  assert.deepEqual(comparableOptions({ a: 'False', b: 'False' }, 'Task-v0', { a: false, b: true }), { a: 'False', b: true })
})
