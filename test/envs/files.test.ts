import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fileClauses, fileDifference } from '../../src/envs/identity/files/difference.ts'
import { fileDigest } from '../../src/envs/identity/files/digest.ts'
import { folded } from '../../src/envs/identity/files/fold.ts'
import { DIGEST_CHUNK_BYTES, NAME_CHARACTERS_MAX } from '../../src/envs/identity/files/limits.ts'
import { listFiles } from '../../src/envs/identity/files/listing.ts'
import { MAX_MANIFEST_TEXT } from '../../src/wire/limits.ts'
import { written } from '../support/own-files.ts'

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')

test('text is digested without byte-order mark and with LF, also across chunks, and binary data as it is', () => {
  const digest = (text: string) => fileDigest(written({ file: text }))
  assert.equal(digest('\ufeffa,é\r\nb\r\n'), sha256('a,é\nb\n'))
  assert.equal(digest('a\rb\r'), sha256('a\rb\r'))
  assert.equal(digest('\ufeff'), sha256(''))
  const long = 'x'.repeat(DIGEST_CHUNK_BYTES - 1)
  assert.equal(digest(`${long}\r\ny`), sha256(`${long}\ny`))
  assert.equal(digest('\0\r\n'), sha256('\0\r\n'))
})

test('installed packages, caches and data folders do not count, and the most specific of --include and --exclude decides', () => {
  const skipped = ['env/pyvenv.cfg', 'env/lib/x.py', 'node_modules/x/x.js', '__pycache__/x.pyc', 'run/identity.key', 'run/records/1.jsonl']
  const names = ['task.py', 'data/a.csv', 'data/b.csv', ...skipped]
  const named = written(Object.fromEntries([...names, 'maps/1.txt', 'maps/old/2.txt'].map((name) => [name, name])))
  const folder = dirname(named)
  const used = { named, folder, modules: [], opened: [...names.map((name) => join(folder, name)), import.meta.filename] }
  const list = (include: string[], exclude: string[], byRun: string[] = []) =>
    listFiles({ version: '1', files: { used: () => used, rawVersions: () => [] } }, {}, { include, exclude }, byRun)!.files
  const listed = (...args: Parameters<typeof list>) => list(...args).digests.map(([name]) => name)
  assert.deepEqual(listed([], []), ['data/a.csv', 'data/b.csv', 'task.py'])
  assert.deepEqual(listed([folder], ['data', 'maps/old']), ['maps/1.txt', 'task.py'])
  assert.deepEqual(listed(['data/b.csv'], [join(folder, 'data')]), ['data/b.csv', 'task.py'])
  assert.deepEqual(listed([], [], ['data/a.csv', 'task.py']), ['data/b.csv', 'task.py'])
  assert.deepEqual(list([], [import.meta.filename, 'later.log']).excluded, ['later.log'])
  assert.throws(() => list(['nowhere'], []), { code: 'usage', message: /^--include names nowhere, but there is nothing at / })
  assert.throws(() => list([], ['task.py']), { code: 'usage', message: /the environment's own file/ })
})

test('a long list has one entry for each folder, which still changes with every file', () => {
  const list = (changed: number) => {
    const images = Array.from({ length: 5_000 }, (_, i) => [`images/${i % 2}/${i}.png`, i === changed ? 'b' : 'a'] as const)
    return folded([['task.py', 'c'], ['rules.py', 'd'], ['labels.csv', 'e'], ...images], new Set(['task.py', 'rules.py']), 'task.py')
  }
  assert.deepEqual(
    list(-1).map(([name]) => name),
    ['images/0/*', 'images/1/*', 'labels.csv', 'rules.py', 'task.py'],
  )
  assert.deepEqual(fileClauses(fileDifference(list(-1), list(4_321))), ["images/1/* differs from the run's copy"])
  assert.ok(NAME_CHARACTERS_MAX <= MAX_MANIFEST_TEXT)
  for (const [name] of folded(
    [
      ['x'.repeat(300), 'a'],
      ['bell\u0007', 'a'],
    ],
    new Set(),
    null,
  ))
    assert.match(name, /^[\w?~]{1,200}$/)
})

test('a difference is a changed, a missing or an extra file, and not another name for the same content', () => {
  const run = [
    ['a', '1'],
    ['b', '2'],
    ['c', '3'],
    ['same', '4'],
  ] as const
  const here = [
    ['a', '9'],
    ['renamed', '2'],
    ['d', '5'],
    ['same', '4'],
  ] as const
  assert.deepEqual(fileDifference(run, here), { changed: ['a'], missing: ['c'], extra: ['d'] })
})
