/** Files on Windows: it does not replace or remove those that are open, and ignores modes. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { BUSY_FILE_MS } from '../../../../src/platform/node/limits.ts'
import { acquireLock } from '../../../../src/platform/node/lock.ts'
import { folderStorage } from '../../../../src/platform/node/storage.ts'
import { systemClock } from '../../../../src/util/system-clock.ts'
import { said } from '../../../cli/fake.ts'
import { program } from '../../../support/hosts.ts'
import { asPlatform, replacing, withVariable } from '../../../support/other-systems.ts'
import { scratchFolder } from '../../../support/scratch.ts'

const unix = { skip: process.platform === 'win32' }

/** The call fails with the next of `codes` for as long as there is one. Waiting takes no time; returns how long it would have. */
function refusing(context: TestContext, syscall: 'rename' | 'rm', codes: string[]): () => number {
  const real = fs[syscall]
  replacing(context, syscall, async (...args) => {
    const code = codes.shift()
    if (code !== undefined) throw Object.assign(new Error(code), { code, syscall })
    return Reflect.apply(real, fs, args)
  })
  const sleeps = context.mock.method(systemClock, 'sleep', async () => undefined)
  return () => sleeps.mock.calls.reduce((sum, call) => sum + call.arguments[0]!, 0)
}

test('a file that is open for a moment is replaced; one that stays open is kept, and the message says what to do', async (context) => {
  const folder = scratchFolder()
  const storage = folderStorage(folder)
  const codes = ['EPERM', 'EACCES', 'EBUSY']
  const waitedMs = refusing(context, 'rename', codes)
  await storage.write('port', Buffer.from('1'))
  const beforeMs = waitedMs()
  codes.push('EXDEV')
  await assert.rejects(storage.write('port', Buffer.from('2')), { message: 'Cannot write port in the data folder: EXDEV.' })
  assert.equal(waitedMs(), beforeMs)
  asPlatform(context, 'win32')
  codes.push(...Array<string>(1_000).fill('EPERM'))
  await assert.rejects(storage.write('port', Buffer.from('3')), { code: 'storage', message: /close the program that has the file open/ })
  assert.equal(waitedMs() - beforeMs, BUSY_FILE_MS)
  assert.deepEqual([readdirSync(folder), readFileSync(join(folder, 'port'), 'utf8')], [['port'], '1'])
})

test('files and the lock are removed although they are open for a moment', async (context) => {
  const folder = scratchFolder()
  const storage = folderStorage(folder)
  const lock = await acquireLock(folder)
  await storage.write('old', Buffer.from('1'))
  const codes = ['EBUSY', 'EPERM']
  refusing(context, 'rm', codes)
  await storage.remove('old')
  codes.push('EBUSY')
  await lock.release()
  assert.deepEqual([readdirSync(folder), codes], [[], []])
})

/** Windows, with an icacls that notes its arguments and the bytes of the file, and exits with `code`. */
function onWindows(context: TestContext, code: number) {
  const root = scratchFolder()
  const log = join(root, 'calls')
  program(join(root, 'System32/whoami.exe'), `#!/bin/sh\nprintf '"pc\\\\\\\\me","S-1-5-21-7-1001"\\r\\n'\n`)
  program(join(root, 'System32/icacls.exe'), `#!/bin/sh\necho "$*" $(wc -c < "$1") >> '${log}'\nexit ${code}\n`)
  asPlatform(context, 'win32')
  withVariable(context, 'SystemRoot', root)
  withVariable(context, 'HOME', join(root, 'me'))
  return { root, calls: () => (existsSync(log) ? readFileSync(log, 'utf8') : '') }
}

test("on Windows a secret outside the user's profile is restricted before it is written", unix, async (context) => {
  const { root, calls } = onWindows(context, 0)
  await folderStorage(join(root, 'me/data')).write('identity', Buffer.from('secret'), { secret: true })
  await folderStorage(join(root, 'meadow')).write('port', Buffer.from('1'))
  assert.equal(calls(), '')
  await folderStorage(join(root, 'meadow')).write('identity', Buffer.from('secret'), { secret: true })
  assert.equal((await said(['keygen', join(root, 'swarm.key')])).err, '')
  const restricted = ['meadow/identity.new', 'swarm.key'].map(
    (name) => `${join(root, name)} /inheritance:r /grant:r *S-1-5-21-7-1001:F 0\n`,
  )
  assert.equal(calls(), restricted.join(''))
})

test('keygen warns where the key cannot be restricted', unix, async (context) => {
  const file = join(onWindows(context, 1).root, 'swarm.key')
  const { code, err } = await said(['keygen', file])
  assert.equal(code, 0)
  assert.match(err, /^warning: .*swarm\.key could not be restricted to you/)
  assert.match(readFileSync(file, 'utf8'), /^\/key\/swarm/)
})
