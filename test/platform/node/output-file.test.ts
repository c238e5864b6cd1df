import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, closeSync, lstatSync, openSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { requireWritable, writeOutputs } from '../../../src/platform/node/output-file.ts'
import { scratchFolder } from '../../support/scratch.ts'

const unix = { skip: process.platform === 'win32' }

test('an output keeps its link and its mode, and no file beside it is touched', unix, async () => {
  const folder = scratchFolder()
  const at = (name: string) => join(folder, name)
  for (const name of ['real', 'real.new']) writeFileSync(at(name), 'old')
  chmodSync(at('real'), 0o660)
  symlinkSync('real', at('link'))
  symlinkSync('later', at('dangling'))
  await requireWritable(at('unwritten'))
  await writeOutputs({ [at('link')]: 'new', [at('dangling')]: 'first' })
  assert.deepEqual(
    ['real', 'real.new', 'later'].map((name) => readFileSync(at(name), 'utf8')),
    ['new', 'old', 'first'],
  )
  assert.ok(lstatSync(at('link')).isSymbolicLink())
  assert.equal(statSync(at('real')).mode & 0o777, 0o660)
  assert.deepEqual(readdirSync(folder).sort(), ['dangling', 'later', 'link', 'real', 'real.new'])
})

test('a pipe and an open descriptor are written to, and not replaced', unix, async () => {
  const [pipe, log] = ['pipe', 'log'].map((name) => join(scratchFolder(), name)) as [string, string]
  execFileSync('mkfifo', [pipe])
  const [read] = await Promise.all([readFile(pipe, 'utf8'), writeOutputs({ [pipe]: 'through' })])
  assert.equal(read, 'through')
  writeFileSync(log, 'earlier, ')
  const descriptor = openSync(log, 'a')
  await writeOutputs({ [`/dev/fd/${descriptor}`]: 'later' }).finally(() => closeSync(descriptor))
  assert.equal(readFileSync(log, 'utf8'), 'earlier, later')
})

test('of several files, none is replaced if one cannot be written', async () => {
  const folder = scratchFolder()
  writeFileSync(join(folder, 'model'), 'old')
  const contents = { [join(folder, 'model')]: 'new', [join(folder, 'missing/weights')]: 'new' }
  await assert.rejects(writeOutputs(contents, { makesFolders: false }), { code: 'storage' })
  assert.deepEqual([readdirSync(folder), readFileSync(join(folder, 'model'), 'utf8')], [['model'], 'old'])
})
