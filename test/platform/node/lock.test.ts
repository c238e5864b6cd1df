import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { LOCK_QUIET_MS, LOCK_STALE_MS } from '../../../src/platform/node/limits.ts'
import { acquireLock, lockHolder } from '../../../src/platform/node/lock.ts'
import { distance, ownPlace, type Place } from '../../../src/platform/node/processes.ts'
import { pipeName } from '../../../src/platform/node/system/windows.ts'
import { program } from '../../support/hosts.ts'
import { asPlatform } from '../../support/other-systems.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { temporaryFolder } from './folder.ts'

test('a held folder is refused naming its process; a released one is free', async (context) => {
  const folder = join(await temporaryFolder(context), 'data')
  const lock = await acquireLock(folder)
  await assert.rejects(acquireLock(folder), { code: 'data_dir_in_use', message: new RegExp(`process ${process.pid}\\b`) })
  assert.equal((await lockHolder(folder))?.pid, process.pid)
  await lock.release()
  await lock.release()
  assert.equal(await lockHolder(folder), null)
  assert.deepEqual(await readdir(folder), [])
  await (await acquireLock(folder)).release()
})

test('missing folders are made; where none can be made, that is said at once', async (context) => {
  const folder = join(await temporaryFolder(context), 'a', 'b', 'c')
  const [lock] = await Promise.all([acquireLock(folder), acquireLock(join(folder, 'd')).then((other) => other.release())])
  await lock.release()
  const file = join(folder, 'file')
  await writeFile(file, '')
  for (const place of [file, join(file, 'below'), ...(process.platform === 'linux' ? ['/proc/grapevine/data'] : [])]) {
    await assert.rejects(acquireLock(place), { code: 'data_dir' })
  }
})

test('the lock of a process that is gone is taken over', async (context) => {
  const folder = await temporaryFolder(context)
  const child = spawn(process.execPath, ['-e', ''])
  await once(child, 'exit')
  await writeFile(join(folder, 'lock'), JSON.stringify({ pid: child.pid, began: null, token: 'old', place: await ownPlace() }))
  assert.equal(await lockHolder(folder), null)
  const lock = await acquireLock(folder)
  assert.equal((await lockHolder(folder))?.pid, process.pid)
  await lock.release()
})

test('a process id that was given to another process since does not hold the lock', {
  skip: process.platform === 'win32',
}, async (context) => {
  const folder = await temporaryFolder(context)
  await writeFile(join(folder, 'lock'), JSON.stringify({ pid: process.pid, began: 'long ago', token: 'old', place: await ownPlace() }))
  await (await acquireLock(folder)).release()
})

test('a broken lock file is taken over', async (context) => {
  const folder = await temporaryFolder(context)
  for (const text of ['', '{"pid":', '{"pid":-1,"token":"x"}', 'null']) {
    await writeFile(join(folder, 'lock'), text)
    await (await acquireLock(folder)).release()
  }
})

test('a crash while a dead lock was taken over does not keep the folder', async (context) => {
  const folder = await temporaryFolder(context)
  const child = spawn(process.execPath, ['-e', ''])
  await once(child, 'exit')
  const place = await ownPlace()
  const gone = (token: string) => JSON.stringify({ pid: child.pid, began: null, token, place })
  // Of the holder of the guard, its name or half of it.
  for (const guard of [gone('later'), '', gone('later').slice(0, 9)]) {
    await writeFile(join(folder, 'lock'), gone('old'))
    await writeFile(join(folder, 'lock.takeover'), guard)
    const many = await Promise.allSettled(Array.from({ length: 8 }, () => acquireLock(folder)))
    const winners = many.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
    assert.equal(winners.length, 1)
    await winners[0]!.release()
    assert.deepEqual(await readdir(folder), [])
  }
})

test('of many who want one dead folder exactly one gets it', async (context) => {
  const folder = await temporaryFolder(context)
  await writeFile(join(folder, 'lock'), JSON.stringify({ pid: 2 ** 30, began: null, token: 'old', place: await ownPlace() }))
  const outcomes = await Promise.allSettled(Array.from({ length: 8 }, () => acquireLock(folder)))
  const won = outcomes.filter((outcome) => outcome.status === 'fulfilled')
  assert.equal(won.length, 1)
  for (const outcome of outcomes) if (outcome.status === 'rejected') assert.equal(outcome.reason.code, 'data_dir_in_use')
  assert.deepEqual(await readdir(folder), ['lock'])
  await won[0]!.value.release()
})

test('releasing does not touch the lock of a successor', async (context) => {
  const folder = await temporaryFolder(context)
  const lock = await acquireLock(folder)
  const theirs = JSON.stringify({ pid: process.pid, began: null, token: 'successor', place: await ownPlace() })
  await writeFile(join(folder, 'lock'), theirs)
  await lock.release()
  assert.equal(await readFile(join(folder, 'lock'), 'utf8'), theirs)
})

test('a folder that cannot be made says so', async (context) => {
  const folder = await temporaryFolder(context)
  await writeFile(join(folder, 'file'), '')
  await assert.rejects(acquireLock(join(folder, 'file')), { code: 'data_dir', message: /Cannot use the data folder .*--data-dir/ })
})

/** A lock whose process id names a live process here, and another one where it was written. */
async function lockOf(folder: string, place: Place, silentMs: number): Promise<void> {
  const path = join(folder, 'lock')
  await writeFile(path, JSON.stringify({ pid: process.pid, began: null, token: 'theirs', place }))
  await utimes(path, new Date(), new Date(Date.now() - silentMs))
}

test('the lock of another machine counts until it was silent for five minutes, whatever its process ids mean here', async (context) => {
  const folder = await temporaryFolder(context)
  const place = { host: 'elsewhere', boot: 'another', container: 'pid:[1]' }
  await lockOf(folder, place, LOCK_STALE_MS - 10_000)
  await assert.rejects(acquireLock(folder), {
    code: 'data_dir_in_use',
    message: `The data folder ${folder} is in use by process ${process.pid} on elsewhere; choose another folder with --data-dir. If that machine is gone, the folder is free 5 minutes after its end.`,
  })
  // No daemon that could be spoken to from here.
  assert.equal(await lockHolder(folder), null)
  await lockOf(folder, place, LOCK_STALE_MS + 1_000)
  await (await acquireLock(folder)).release()
})

test('another container of this machine holds the folder while it gives signs of life', async (context) => {
  const folder = await temporaryFolder(context)
  const place = { ...(await ownPlace()), container: 'pid:[1]' }
  await lockOf(folder, place, LOCK_QUIET_MS - 5_000)
  const sign = setTimeout(() => void utimes(join(folder, 'lock'), new Date(), new Date()), 300)
  context.after(() => clearTimeout(sign))
  await assert.rejects(acquireLock(folder), { code: 'data_dir_in_use' })
  // None comes, so it is gone: a container that crashed starts again.
  await lockOf(folder, place, LOCK_QUIET_MS - 300)
  await (await acquireLock(folder)).release()
})

test('a holder that slept finds its successor before it writes; one whose lock was only removed keeps the folder', async (context) => {
  const folder = await temporaryFolder(context)
  const lock = await acquireLock(folder)
  await rm(join(folder, 'lock'))
  await lock.verify()
  await assert.rejects(acquireLock(folder), { code: 'data_dir_in_use' })
  await lockOf(folder, { host: 'elsewhere', boot: null, container: null }, 0)
  const message = `This peer stood still, and process ${process.pid} on elsewhere took over its data folder ${folder} meanwhile; this one exits and writes nothing more there. Start it again with a folder of its own (--data-dir).`
  await assert.rejects(lock.verify(), { code: 'data_dir_lost', message })
  assert.equal((await lock.lost).message, message)
  await lock.release()
  assert.match(await readFile(join(folder, 'lock'), 'utf8'), /theirs/)
})

test('where the system does not tell when a process began, a silent lock is stale although its id is in use', async (context) => {
  const folder = await temporaryFolder(context)
  await lockOf(folder, await ownPlace(), LOCK_QUIET_MS - 10_000)
  await assert.rejects(acquireLock(folder), { code: 'data_dir_in_use' })
  await lockOf(folder, await ownPlace(), LOCK_QUIET_MS + 1_000)
  assert.equal(await lockHolder(folder), null)
  await (await acquireLock(folder)).release()
})

test('on Windows a daemon that stands still keeps its folder for as long as its pipe is there', async (context) => {
  const folder = await temporaryFolder(context)
  await lockOf(folder, await ownPlace(), 86_400_000)
  asPlatform(context, 'win32')
  // Elsewhere the name of a pipe is that of a socket in the current folder.
  const cwd = process.cwd()
  process.chdir(scratchFolder())
  context.after(() => process.chdir(cwd))
  const pipe = createServer().listen(pipeName(folder)).unref()
  await once(pipe, 'listening')
  await assert.rejects(acquireLock(folder), { code: 'data_dir_in_use' })
  await once(pipe.close(), 'close')
  await (await acquireLock(folder)).release()
})

test('a Mac takes over its own lock under another host name, and not that of another Mac with its name', async (context) => {
  const folder = await temporaryFolder(context)
  program(join(folder, 'ioreg'), `#!/bin/sh\necho '    "IOPlatformUUID" = "A-1"'\n`)
  const place = { host: 'cafe.local', boot: null, container: null, machine: 'A-1' }
  await writeFile(join(folder, 'lock'), JSON.stringify({ pid: 2 ** 30, began: 'Mon', token: 'old', place }))
  const script = `
    import fs from 'node:fs/promises'
    import { syncBuiltinESMExports } from 'node:module'
    const { acquireLock } = await import(${JSON.stringify(import.meta.resolve('../../../src/platform/node/lock.ts'))})
    Object.defineProperty(process, 'platform', { value: 'darwin' })
    for (const [name, real] of [['readFile', fs.readFile], ['readlink', fs.readlink]])
      fs[name] = (path, ...rest) => real(path.replace(/^.proc/, '/no-proc'), ...rest)
    syncBuiltinESMExports()
    await acquireLock(${JSON.stringify(folder)})`
  execFileSync(process.execPath, ['--input-type=module', '-e', script], { env: { PATH: folder } })
  const now: Place = JSON.parse(await readFile(join(folder, 'lock'), 'utf8')).place
  assert.deepEqual([now.machine, now.host === place.host], ['A-1', false])
  assert.equal(distance(place, { ...place, machine: 'B-2' }), 'elsewhere')
  assert.equal(distance(place, { host: place.host, boot: null, container: null }), 'here', 'a place may name no machine')
})
