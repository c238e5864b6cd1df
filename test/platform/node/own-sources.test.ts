/** Modules as people write them, and what their version covers. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { isSameVersion } from '../../../src/envs/identity/files/upgrade-versions.ts'
import { loadOwnModule } from '../../../src/envs/loading/own-module.ts'
import { importFault, importOwn, packagesOf } from '../../../src/envs/loading/sources.ts'
import { makeEnv } from '../../../src/envs/registry.ts'
import { subpathImportsOf } from '../../../src/launch/subpath-imports.ts'
import { lineLimit, PRINTED_LINES_PER_SECOND } from '../../../src/util/prints.ts'
import { sha256Hex } from '../../../src/util/sha256.ts'

/** Files in a folder of their own, by name; returns the path of the first. */
function write(context: TestContext, files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'gv-'))
  context.after(() => rmSync(folder, { recursive: true, force: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return join(folder, Object.keys(files)[0]!)
}

/** A class in TypeScript whose reward is `reward`. */
const classOf = (reward: string, before = '') => `${before}
enum Move { Left, Right }
export default class Task implements Environment {
  observationSpace = { kind: 'box', shape: [1], low: 0, high: 1 }
  actionSpace = { kind: 'discrete', n: 2 }
  constructor(private bonus = 3) {}
  reset() { return { observation: [0] } }
  step(action: number) { return { observation: [0], reward: action === Move.Right ? ${reward} : 0, done: true } }
}
`

async function rewardOf(file: string): Promise<{ reward: number; version: string }> {
  const { id, module } = await loadOwnModule(file)
  const environment = makeEnv(id)
  environment.reset()
  return { reward: environment.step(1).reward, version: module.version }
}

test('TypeScript is loaded as people write it, in a folder that npm init made, whatever their imports look like', async (context) => {
  const imports = `import { Environment } from 'not-installed'
import { five, Number5 as Five } from './numbers.js'
import { one } from './more'
import { two } from './two'`
  const file = write(context, {
    'task.ts': classOf('(five as Five) + one + two + this.bonus', imports),
    'package.json': '{ "type": "commonjs" }',
    'numbers.ts': 'export type Number5 = number\\nexport const five: Number5 = 5'.replace('\\n', '\n'),
    'more/index.ts': 'export const one: number = 1',
    'two.js': 'exports.two = 2',
  })
  assert.equal((await rewardOf(file)).reward, 11)
})

test('an import that is only spread is kept', async (context) => {
  const file = write(context, {
    'task.ts': classOf('Math.max(...prizes)', "import { prizes } from './prizes'"),
    'prizes.ts': 'export const prizes = [2, 7]',
  })
  assert.equal((await rewardOf(file)).reward, 7)
})

test('enums, namespaces and parameter properties mean what they do for tsc', async (context) => {
  const programs = [
    ['this.bonus', '', 3],
    ['Order.old.length', "enum Order { new = 'a new order', old = 'an old order' }", 12],
    ['Order.old', 'const QUOTES = /["`]/\nenum Order { fresh, old }', 1],
    ['Bits.Both', 'enum Bits { One = 1, Two = One << 1 }\nenum Bits { Both = One | Two }', 3],
    ['Rules.size', 'namespace Rules { export const size = 4 }', 4],
  ] as const
  for (const [reward, before, expected] of programs)
    assert.equal((await rewardOf(write(context, { 'task.ts': classOf(reward, before) }))).reward, expected, before)
})

test('an exception and a syntax error have the lines of the file', async (context) => {
  const throwing = write(context, { 'throwing.ts': classOf('fail()', "const fail = () => { throw new Error('no prize') }") })
  const { exported } = await importOwn(throwing)
  assert.throws(() => new (exported.default as new () => { step(action: number): void })().step(1), {
    stack: /throwing\.ts:1:.*\n.*throwing\.ts:8:/,
  })
  await assert.rejects(loadOwnModule(write(context, { 'broken.ts': `${classOf('1')}const size: = 1` })), {
    code: 'environment_module',
    message: /Unexpected token.*\(broken\.ts, line 10\)/,
  })
})

test('a byte-order mark before an import of types, and a statement behind an import, change nothing', async (context) => {
  const imports = "\ufeffimport { Environment } from 'not-installed'\nimport { sep } from 'node:path'; const reward = sep.length"
  assert.equal((await rewardOf(write(context, { 'marked.ts': classOf('reward', imports) }))).reward, 1)
})

test('the version covers what a module imports by relative paths, and is the old one where that is nothing', async (context) => {
  const alone = write(context, { 'alone.ts': classOf('1') })
  assert.equal((await rewardOf(alone)).version, sha256Hex(new TextEncoder().encode(classOf('1'))).slice(0, 16))
  const text = classOf('level', "import { level } from './level.ts'\nimport { z } from 'zod'\nconst parse = z")
  const versions = []
  for (const level of ['1', '2', '1']) {
    const file = write(context, {
      'task.ts': text,
      'level.ts': `import './deep.ts'\nexport const level = 1`,
      'deep.ts': `export const deep = ${level}`,
    })
    writeFileSync(join(dirname(file), 'package.json'), '{}')
    mkdirSync(join(dirname(file), 'node_modules/zod'), { recursive: true })
    writeFileSync(join(dirname(file), 'node_modules/zod/index.js'), 'exports.z = 1')
    versions.push((await rewardOf(file)).version)
    assert.deepEqual(packagesOf(file), ['zod'])
  }
  const [one, two, again] = versions as [string, string, string]
  assert.equal(one, again)
  assert.notEqual(one, two)
  const old = one.split('+')[0]!
  assert.equal(old, sha256Hex(new TextEncoder().encode(text)).slice(0, 16))
  assert.deepEqual(
    [isSameVersion(old, one), isSameVersion(one, one), isSameVersion(one, two), isSameVersion(one, old)],
    [true, true, false, false],
  )
})

test('a few printed lines are shown each second, and then how many were not', () => {
  let nowMs = 0
  const limit = lineLimit(() => nowMs)
  const shown = Array.from({ length: PRINTED_LINES_PER_SECOND + 3 }, (_, i) => limit(`${i}\n`)).filter((line) => line !== null)
  assert.equal(shown.length, PRINTED_LINES_PER_SECOND)
  nowMs = 1_000
  assert.equal(limit('next\n'), '(3 lines that the environment printed are left out)\nnext\n')
  assert.equal(limit('next\n'), 'next\n')
})

test('hosts get the files behind subpath imports, with the package.json that defines them', (context) => {
  const imports = { '#rules': { import: './rules.mjs', types: './absent.d.ts' }, '#lib/*': './lib/*.mjs', '#unused': './unused.mjs' }
  const needed = {
    'package.json': JSON.stringify({ imports }),
    'rules.mjs': "import './pay.mjs'",
    'pay.mjs': "import('#lib/a')",
    'lib/a.mjs': '',
  }
  const file = realpathSync(write(context, { 'src/env.mjs': "import { pay } from '#rules'", 'unused.mjs': '', ...needed }))
  assert.deepEqual(
    subpathImportsOf([file]),
    Object.keys(needed).map((name) => join(file, '../..', name)),
  )
})

test('a Node that cannot run TypeScript is named as the cause', (context) => {
  context.mock.getter(process.features, 'typescript', () => false)
  assert.match(importFault(new TypeError('Unknown file extension ".ts" for /env.ts')), /TypeScript turned off.*--no-strip-types/)
})
