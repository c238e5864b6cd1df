/** An environment gets its arguments as they were written, wherever they come from, and a stored run keeps those that it had. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { stringify } from 'yaml'
import type { EnvironmentSpec } from '../../src/envs/contract/types.ts'
import { comparableOptions, optionsHere, setsOfOptions } from '../../src/envs/identity/arguments/arguments.ts'
import { floatOf, tupleOf } from '../../src/envs/identity/arguments/kinds.ts'
import { asBeforeMove } from '../../src/envs/rehearsal/fit/moved.ts'
import { readConfigFile } from '../../src/session/config-file.ts'
import { earlyAssignments, earlyOptions } from '../../src/settings/assignments.ts'
import { environmentSet } from '../../src/settings/printed.ts'
import { scratchFolder } from '../support/scratch.ts'

const MEANT = { cash: floatOf(100), count: 100, size: tupleOf([3, floatOf(4)]), list: [3, 4], store: '007', word: 'no', slippery: false }

async function setIn(text: string): Promise<unknown> {
  const path = join(scratchFolder(), 'ppo.yml')
  writeFileSync(path, text)
  return Object((await readConfigFile(path)).values).set
}

const inPython = (set: unknown) => earlyOptions([set], './shop.py')

test('floats, tuples, quoted texts and the booleans of PyYAML reach Python from every source', async () => {
  const typed = ['cash=100.0', 'count=100', 'size=(3, 4.0)', 'list=[3,4]', 'store="007"', 'word=no', 'slippery=False']
  assert.deepEqual(inPython(typed.map((one) => `env.${one}`)), MEANT)
  const lines = ['cash: 100.0', 'count: 100', 'size: (3, 4.0)', 'store: "007"', 'word: "no"']
  const files = [
    `set:\n${[...lines, 'list: "[3, 4]"', 'slippery: false'].map((line) => `  env.${line}\n`).join('')}`,
    `Shop-v0:\n  policy: MlpPolicy\n  env_kwargs:\n${[...lines, 'list: [3, 4]', 'slippery: no'].map((line) => `    ${line}\n`).join('')}`,
    `policy: MlpPolicy\nenv_kwargs: "dict(cash=100.0, count=100, size=(3, 4.0), list=[3, 4], store='007', word='no', slippery=False)"`,
  ]
  for (const text of files) assert.deepEqual(inPython(await setIn(text)), MEANT, text)
})

test("rl-zoo3's booleans hold in nested and merged values, and a word of our own files stays a word", async () => {
  const set = await setIn('policy: MlpPolicy\nnormalize: no\nenv_kwargs:\n  <<: { a: &x On }\n  b: { c: [*x, !!float 2, "1", y, 1_000] }')
  assert.equal(earlyAssignments([set]).normalize, false)
  assert.deepEqual(inPython(set), { a: true, b: { c: [true, floatOf(2), '1', 'y', 1000] } })
  assert.deepEqual(inPython(await setIn('set:\n  env.country: no\n  env.store: 007')), { country: 'no', store: '007' })
})

test('keys that are not texts keep their kind for Python, and are texts for JavaScript', async () => {
  const meant = { prices: { 'python key 0': 2.5, 'python key 0.5': 1, 'python key true': 2, 1: 3 } }
  const written = '{0: 2.5, 0.5: 1, True: 2, "1": 3}'
  const files = [`policy: MlpPolicy\nenv_kwargs:\n  prices: ${written}`, `policy: MlpPolicy\nenv_kwargs: 'dict(prices=${written})'`]
  for (const set of [[`env.prices=${written}`], ...(await Promise.all(files.map(setIn)))]) {
    assert.deepEqual(inPython(set), meant)
    assert.deepEqual(earlyOptions([set], './shop.ts'), { prices: { 0: 2.5, 0.5: 1, true: 2, 1: 3 } })
  }
})

test('digits with a leading zero are text, and a stored run keeps its number', async () => {
  const typed = ['zip=01234', 'ids=[007, 0, 10]', 'long=09007199254740993', 'zero=0', 'half=00.5'].map((one) => `env.${one}`)
  const meant = { zip: '01234', ids: ['007', 0, 10], long: '09007199254740993', zero: 0, half: 0.5 }
  for (const env of ['./shop.py', './shop.ts']) assert.deepEqual(earlyOptions([typed], env), meant)
  assert.deepEqual(inPython(await setIn('policy: MlpPolicy\nenv_kwargs: { zip: 01234, ids: [007, 0] }')), { zip: '01234', ids: ['007', 0] })
  const stored = { zip: 1234, ids: [7, 0, 10] }
  for (const id of ['gym:Shop', 'shop']) assert.deepEqual(comparableOptions(stored, id, { zip: meant.zip, ids: meant.ids }), stored)
})

test('an environment never gets its defaults in place of arguments that are refused', () => {
  assert.throws(() => inPython(['env.device=mock', 'env.gains={1,2}']), /--set env\.gains has a set/)
})

test("other languages, and Grapevine's own options, get plain numbers", async () => {
  const set = await setIn('set:\n  env.cash: 100.0\n  env.store: "007"\n  env.list: "[1.0]"')
  assert.deepEqual(earlyOptions([set], './shop.ts'), { cash: 100, store: '007', list: [1] })
  assert.deepEqual(inPython(['env.maxEpisodeSteps=1e3', 'env.processes=2.0']), { maxEpisodeSteps: 1000, processes: 2 })
})

test('printed commands and written settings give the same arguments again', async () => {
  const options = { ...MEANT, one: tupleOf([1]), float: '100.0', none: 'None', tuple: '(1, 2)', nothing: null }
  assert.deepEqual(inPython(setsOfOptions(options, false, true)), options)
  const set = environmentSet(options, true)
  for (const text of [JSON.stringify({ set }), stringify({ set })]) assert.deepEqual(inPython(await setIn(text)), options, text)
})

test('a run that read its command in the earlier way continues with its values, and refuses others', () => {
  const options = { cash: 100, count: 100, size: [3, 4], list: [3, 4], store: 7, word: 'no', slippery: 'no' }
  assert.deepEqual(comparableOptions(options, 'gym:Shop', MEANT), options)
  assert.deepEqual(optionsHere({ id: 'gym:Shop', version: '1', options }, MEANT), options)
  const others = { cash: floatOf(101), store: '008', slippery: true }
  assert.deepEqual(comparableOptions(options, 'gym:Shop', others), others)
  assert.deepEqual(comparableOptions(MEANT, 'gym:Shop', { cash: 100 }), { cash: 100 })
})

test('a path has moved if it has the same place in the project', () => {
  const root = scratchFolder()
  const hasMoved = (before: string, now: string): boolean => {
    const run = {
      id: 'shop',
      version: '1',
      options: { at: [join(root, before)] },
      files: { digests: [['shop.py', '00']] as [string, string][] },
    }
    const here = { files: { used: () => ({ folder: join(root, 'new/src') }) } } as unknown as EnvironmentSpec
    return String(asBeforeMove(run, { at: [join(root, now)] }, here, {}).at) === join(root, before)
  }
  for (const folder of ['other/data', 'copied/data', 'copied/src']) mkdirSync(join(root, folder), { recursive: true })
  writeFileSync(join(root, 'copied/src/shop.py'), '')
  assert.deepEqual(
    [hasMoved('old/src/data', 'new/src/data'), hasMoved('old/data', 'new/data'), hasMoved('copied/data', 'new/data')],
    [true, true, true],
  )
  assert.deepEqual(
    [hasMoved('old/2023/data', 'new/2024/data'), hasMoved('old/data', 'new/test'), hasMoved('other/data', 'new/data')],
    [false, false, false],
  )
})
