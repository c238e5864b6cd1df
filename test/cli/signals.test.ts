import assert from 'node:assert/strict'
import { test } from 'node:test'
import { processIo } from '../../src/session/io.ts'
import { asPlatform } from '../support/other-systems.ts'

test('on Windows Ctrl-Break and closing the window make a peer leave, also where its output is no terminal', (context) => {
  const heard: string[] = []
  const release = processIo(() => undefined).onLeave((why) => heard.push(why))
  asPlatform(context, 'linux')
  process.emit('SIGHUP')
  assert.equal(heard.length, 0)
  Object.defineProperty(process, 'platform', { value: 'win32' })
  process.emit('SIGHUP')
  process.emit('SIGBREAK')
  release()
  process.emit('SIGBREAK')
  assert.deepEqual(heard, ['SIGHUP', 'SIGINT'])
})
