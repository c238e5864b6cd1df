import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withSystemAdvice } from '../../src/daemon/warnings/unreached.ts'
import { explain } from '../../src/network/links/dial.ts'
import { TransportDialError } from '../../src/network/streams/transport.ts'
import { GrapevineError } from '../../src/util/errors.ts'

/** As a join reports a dial that failed so. Nothing is dialled. */
function failed(address: string, code: string, unanswered = true): GrapevineError {
  const error = explain(new TransportDialError(Object.assign(new Error(`connect ${code}`), { code }), null), address, false)
  return new GrapevineError(error.code, error.fault, error.message, { ...error.data, unanswered })
}

test("a join that nobody answers names Windows' firewall prompt and macOS's Local Network permission", () => {
  for (const code of ['ETIMEDOUT', 'EHOSTUNREACH', 'ECONNREFUSED']) {
    const error = failed('192.0.2.1:4001', code)
    const advised = withSystemAdvice(error) as GrapevineError
    assert.ok(advised.message.startsWith(error.message))
    assert.match(advised.message, /Windows and its firewall prompt was cancelled.*macOS.*"Local Network"/)
    assert.deepEqual([advised.code, advised.fault, advised.data], [error.code, error.fault, error.data])
  }
})

test('not for a closed port of this machine, an unknown name, or a peer that answered', () => {
  const others = [
    failed('localhost:4001', 'ECONNREFUSED'),
    failed('a.invalid:4001', 'ENOTFOUND'),
    failed('192.0.2.1:1', 'ETIMEDOUT', false),
  ]
  for (const error of others) assert.equal(withSystemAdvice(error), error)
})
