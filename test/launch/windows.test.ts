/** A launcher on Windows, imitated. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { stopPeer } from '../../src/launch/host/process.ts'
import { withHostsFiles } from '../../src/launch/hosts-file.ts'
import { Ssh } from '../../src/launch/ssh.ts'
import { program } from '../support/hosts.ts'
import { asPlatform } from '../support/other-systems.ts'
import { scratchFolder } from '../support/scratch.ts'

const unix = { skip: process.platform === 'win32' }

test('GRAPEVINE_SSH may be a path with spaces or have arguments, and a missing ssh is named', unix, async (context) => {
  const ssh = join(scratchFolder(), 'Program Files/ssh')
  program(ssh, '#!/bin/sh\necho "first $1" >&2; exit 255\n')
  asPlatform(context, 'win32')
  const news = { ended: () => undefined, carry: () => undefined }
  const connect = (command: string) => new Ssh({ command }).connect({ name: 'a', peers: 1 }, news, new AbortController().signal)
  await assert.rejects(connect(ssh), { message: /\(first -o\)/ })
  await assert.rejects(connect(`"${ssh}" -q`), { message: /\(first -q\)/ })
  await assert.rejects(connect('no-such-ssh'), { message: /was not found .*; install OpenSSH/ })
})

test('a process that has got the id of a launched peer is not stopped in its place', unix, async (context) => {
  const folder = join(scratchFolder(), 'peer')
  const other = spawn('sleep', ['100'])
  context.after(() => other.kill())
  mkdirSync(folder)
  writeFileSync(join(folder, 'process.json'), JSON.stringify({ pid: other.pid, began: null, logFrom: 0 }))
  utimesSync(join(folder, 'process.json'), 0, 0)
  asPlatform(context, 'win32')
  assert.deepEqual([await stopPeer(folder), other.signalCode], [false, null])
})

test('a missing hosts file with backslashes is not taken for the name of a host', async () => {
  for (const hosts of ['.\\hosts', 'C:\\lab\\hosts', 'lab\\hosts.txt'])
    await assert.rejects(withHostsFiles({ hosts }), { code: 'usage', message: /^Cannot read the hosts in/ })
})
