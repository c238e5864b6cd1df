import assert from 'node:assert/strict'
import { appendFileSync, closeSync, openSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { lookAt, wasEmptied } from '../../src/daemon/files/emptying.ts'
import { grant, type Limits } from '../../src/envs/host/grants.ts'
import { givesOneInstance } from '../../src/settings/assignments.ts'
import { scratchFolder } from '../support/scratch.ts'

test('further instances are granted by purpose, and always if the user asks', () => {
  const purposes = ['sample', 'evaluation', 'baselines', 'seeding', 'comparing', 'playing'] as const
  const granted = (limits: Partial<Limits>, isAsked = false) => purposes.map((one) => grant(one, { options: {}, ...limits }, isAsked).when)
  const all = (when: string) => purposes.map(() => when)
  assert.deepEqual(granted({ instances: 8 }), all('any time'))
  assert.deepEqual(granted({ instances: 1, sharedFile: 'log' }), all('never'))
  assert.deepEqual(granted({ options: { port: '{index+5000}' } }), all('never'))
  assert.deepEqual(granted({ instances: 1 }, true), all('any time'))
  assert.deepEqual(granted({ sharedFile: 'log' }), all('never'))
  assert.deepEqual(granted({ instances: 2, isScarce: true }), ['at the end', 'at the end', ...all('any time').slice(2)])
})

test('one instance is recognised under each name, and the command line wins over the file', () => {
  const sets = [[['n_envs=1']], [['num_envs=1']], [['environments=4'], ['n_envs=1']], [['n_envs=1'], ['environments=4']], [undefined]]
  assert.deepEqual(sets.map(givesOneInstance), [true, true, true, false, false])
})

test('two looks tell a file that was emptied from one that was appended to or updated', () => {
  const path = join(scratchFolder(), 'log')
  const isEmptiedBy = (change: (writer: number) => unknown, content = 'first run\n'.repeat(20)) => {
    const writer = openSync(path, 'w')
    writeSync(writer, content)
    const before = lookAt(path, null)!
    change(writer)
    closeSync(writer)
    return wasEmptied(before, lookAt(path, before)!)
  }
  const emptying: ((writer: number) => unknown)[] = [
    () => writeFileSync(path, 'header\n'),
    () => writeFileSync(path, 'another run\n'.repeat(100)),
    (writer) => [writeFileSync(path, ''), writeSync(writer, 'row\n')],
  ]
  const keeping: typeof emptying = [
    () => appendFileSync(path, 'row\n'.repeat(500)),
    (writer) => writeSync(writer, 'x'.repeat(200), 0),
    () => writeFileSync(path, 'a status\n'.repeat(20)),
  ]
  assert.deepEqual(
    [...emptying, ...keeping].map((change) => isEmptiedBy(change)),
    [true, true, true, false, false, false],
  )
  const database = 'page\0'.repeat(40)
  assert.equal(
    isEmptiedBy((writer) => writeSync(writer, 'rows\0'.repeat(400), 0), database),
    false,
  )
})
