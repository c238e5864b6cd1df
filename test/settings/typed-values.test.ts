/** Values that people type, and that could be read in two ways. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readArguments } from '../../src/envs/identity/arguments/arguments.ts'
import { withHostsFiles } from '../../src/launch/hosts-file.ts'
import { readConfigFile } from '../../src/session/config-file.ts'
import { hostsList, readHosts } from '../../src/settings/machines/hosts.ts'
import { readAssignments } from '../../src/settings/readers.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { scratchFolder } from '../support/scratch.ts'

function fileWith(text: string): string {
  const path = join(scratchFolder(), 'file.txt')
  writeFileSync(path, text)
  return path
}

test('host:22 gets both readings, and 22 peers can still be asked for', () => {
  assert.match(JSON.stringify(readHosts('me@alpha:22')), /ssh:\/\/me@alpha:22, and for 22 peers me@alpha:11,me@alpha:11/)
  const value = [{ name: 'a', peers: 22 }]
  for (const text of ['a:11,a:11', hostsList(value)]) assert.deepEqual(readHosts(text), { value })
})

test('a hosts file may have an attached comment, and its header is no host', async () => {
  const { hosts } = await withHostsFiles({ hosts: fileWith('alpha#old\nbeta:2 python=/c#/python\n') })
  assert.deepEqual(hosts, [
    { name: 'alpha', peers: 1 },
    { name: 'beta', peers: 2, python: '/c#/python' },
  ])
  await assert.rejects(withHostsFiles({ hosts: fileWith('\nHostname\nalpha') }), /Line 2 .* may be a header or a host/)
})

test('~ in a settings file is the home folder in paths, and a hyperparameter is shown its place', async () => {
  assert.deepEqual((await readConfigFile(fileWith('data_dir: ~/a\nname: ~/a'))).values, { data_dir: `${homedir()}/a`, name: '~/a' })
  const file = await readConfigFile(fileWith('learning_rate: 0.002'))
  assert.throws(
    () => resolveSettings({ command: 'start', addresses: [], flags: {}, file, randomSeed: 1 }),
    /set: \{ learningRate: 0.002 \}/,
  )
})

test("a module's list may have Python's words, and a long integer is never rounded silently", () => {
  const digits = '12345678901234567891'
  const typed = { a: '[True, None]', b: '["True"]', c: `'${digits}'` }
  assert.deepEqual(readArguments(typed, false), { a: [true, null], b: ['True'], c: digits })
  for (const text of [digits, `[1, ${digits}]`])
    assert.match(JSON.stringify(readAssignments(`env.id=${text}`)), /for the text, or 1.2345678901234567e\+19 for the rounded number/)
})

test('a set is refused, and does not arrive as a text', () => {
  const isRefused = (value: unknown) => 'fault' in readAssignments(value)
  for (const text of ['{1, 2}', '[{"a", "b"}]']) {
    assert.equal(isRefused(`env.fees=${text}`), true, text)
    assert.equal(isRefused(`env.fees='${text}'`), false, text)
  }
  for (const text of ['{"a": 1}', '{0: 1.0, 1: 5.0}', '{0:03d}', '{index}', '[{index}, 2]', '{0}', 'out/{a,b}'])
    assert.equal(isRefused(`env.fees=${text}`), false, text)
})
