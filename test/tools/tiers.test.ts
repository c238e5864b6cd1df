/** Every test file is run by exactly one tier, and the quick tier needs nothing but `npm ci`. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { filesOf, filesUnder, ROOT, TIERS, testFiles, tierFaults } from '../support/tiers.ts'
import { importsOf, TOOLS } from '../support/tools.ts'

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

test('every file that is named like a test is in exactly one tier', () => {
  const named = filesUnder('test').filter((path) => /\.(test|spec)\.\w+$/.test(path))
  assert.ok(named.length > 300, 'the files were found')
  assert.deepEqual(TIERS.flatMap(filesOf).sort(), named)
})

test('every test module in Python is run by a test file', () => {
  const runners = TIERS.flatMap(filesOf).map(read).join('\n')
  const modules = filesUnder('test').flatMap((path) => /\/(test_\w+)\.py$/.exec(path)?.[1] ?? [])
  assert.ok(modules.length > 5, 'the modules were found')
  assert.deepEqual(
    modules.filter((module) => !runners.includes(`'${module}'`)),
    [],
  )
})

test('a test file in a new folder or with another ending is a fault, and so is a listed file that is gone', () => {
  const stray = ['test/new/a.test.ts', 'test/wire/a.spec.ts', 'test/wire/a.test.mjs', 'src/a.test.ts']
  assert.deepEqual(
    tierFaults([...testFiles(), ...stray]).map((fault) => fault.split(' ')[0]),
    stray,
  )
  assert.match(tierFaults(testFiles().filter((path) => path !== 'test/e2e/hosts.test.ts')).join(), /lists e2e\/hosts,/)
})

test('npm has a script for each tier, and the scripts of .ci run each tier once', () => {
  const { scripts } = JSON.parse(read('package.json'))
  const inCi = /^for script in (.*); do$/m.exec(read('.ci/run'))![1]!.split(' ')
  const beforeRelease = /^npm run --silent (\S+)/m.exec(read('.ci/release'))![1]!
  assert.deepEqual(
    [...inCi, beforeRelease].map((script) => scripts[script]),
    TIERS.map((tier) => `node scripts/test.ts ${tier}`),
  )
})

test('in the quick tier only the smoke test starts daemons, and none starts the command, a browser or Python', () => {
  const slow = ['test/support/daemon.ts', 'test/cli/spawn.ts', 'test/python/support.ts', 'test/envs/bridge/support.ts', ...TOOLS]
  const uses = filesOf('quick').flatMap((path) =>
    [...importsOf(path, { types: false, through: /^test\// })].filter((target) => slow.includes(target)).map((target) => [path, target]),
  )
  assert.deepEqual(uses, [['test/smoke.test.ts', 'test/support/daemon.ts']], 'such a test belongs in test/e2e')
})
