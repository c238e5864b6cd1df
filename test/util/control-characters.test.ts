import assert from 'node:assert/strict'
import { test } from 'node:test'
import { escaped, selfContainedPage } from '../../src/observe/reports/self-contained.ts'
import { processIo } from '../../src/session/io.ts'
import { drawn } from '../../src/util/control-characters.ts'

const ALL = String.fromCharCode(...Array.from({ length: 0x100 }, (_, code) => code), 0xffff)
const RAW = /[^\P{Cc}\n\t]|\uffff/u

test('only the look of a text colours or erases', () => {
  assert.equal(drawn('a\r\u001b[2K\u009b\tü\r\n'), 'a\\u000d\\u001b[2K\\u009b\tü\n')
  assert.equal(drawn('\u001b[0m\n', { erase: 2, colour: 'bad' }), '\r\u001b[2K\u001b[1A\u001b[2K\u001b[33m\\u001b[0m\u001b[0m\n')
})

test('the process writes no control character, and its JSON keeps its value', (context) => {
  const write = context.mock.method(process.stderr, 'write', () => true)
  const { err } = processIo(() => undefined)
  err.write(ALL)
  err.write(JSON.stringify([ALL, '\\\u007f']))
  const [text, json] = write.mock.calls.map((call) => String(call.arguments[0]))
  assert.doesNotMatch(text! + json, RAW)
  assert.deepEqual(JSON.parse(json!), [ALL, '\\\u007f'])
})

test('markup holds no control character', () => {
  assert.equal(escaped('<b\u001bc'), '&lt;b\\u001bc')
  assert.doesNotMatch(selfContainedPage({ title: ALL, generator: '', body: escaped(ALL), data: ALL }, { styles: [], scripts: [] }), RAW)
})
