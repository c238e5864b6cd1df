/** A credential proves the run's secret for one peer in one run, and shows neither the secret nor the name to others. */
import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { test } from 'node:test'
import { decodeCredential, encodeCredential } from '../../src/wire/credential.ts'
import { examplePeerId } from '../support/peer-ids.ts'

const scope = { run: 'ab'.repeat(32), sender: examplePeerId(1), secret: new Uint8Array(16).fill(7) }
const credential = { incarnation: 5, trustsAll: false, name: 'gpu-1' }
const bytes = encodeCredential(credential, scope)

test('the proof is the HMAC of run, sender and fields; neither secret nor name can be read', () => {
  assert.deepEqual(decodeCredential(bytes, scope), { ...credential, proof: 'right' })
  const fields = Buffer.concat([Buffer.of(1, 5, 0, 0, 0, 0, 0, 0, 0), Buffer.from('gpu-1'.padEnd(192, '\0'))])
  const proof = createHmac('sha256', scope.secret).update(`grapevine credential ${scope.run} ${scope.sender} `).update(fields).digest()
  assert.deepEqual(Buffer.from(bytes.subarray(9, 41)), proof)
  for (const hidden of [Buffer.from(scope.secret), 'gpu-1']) assert.ok(!Buffer.from(bytes).includes(hidden))
  assert.deepEqual(decodeCredential(bytes, { ...scope, secret: null }), { ...credential, name: null, proof: 'none' })
})

test('it proves nothing for another peer, in another run, under another secret, or with any byte changed', () => {
  for (const other of [{ sender: examplePeerId(2) }, { run: 'cd'.repeat(32) }, { secret: new Uint8Array(16) }])
    assert.deepEqual(decodeCredential(bytes, { ...scope, ...other }), { ...credential, name: null, proof: 'wrong' })
  // The last bytes of the incarnation cannot be changed without leaving the safe integers.
  for (const at of [...bytes.keys()].filter((i) => i !== 8))
    assert.notEqual(decodeCredential(bytes.with(at, bytes[at]! ^ 4), scope).proof, 'right', `byte ${at}`)
})

test('a peer that trusts all tells everybody its name, and so does one without the secret', () => {
  const reader = { ...scope, secret: null }
  assert.equal(decodeCredential(encodeCredential({ ...credential, trustsAll: true }, scope), reader).name, 'gpu-1')
  assert.deepEqual(decodeCredential(encodeCredential(credential, reader), scope), { ...credential, proof: 'none' })
})

test('a name arrives as at most 64 printable characters, whatever was sent', () => {
  const received = (name: string) => {
    const sent = encodeCredential({ ...credential, trustsAll: true, name: null }, { ...scope, secret: null })
    sent.set(Buffer.from(name), 41)
    return decodeCredential(sent, scope).name
  }
  assert.deepEqual(['a\u001b[2J\r\nb\u202e\u2028c', 'x'.repeat(192), '\n'].map(received), ['a [2J b c', 'x'.repeat(64), null])
  const longest = '葡'.repeat(64)
  assert.equal(decodeCredential(encodeCredential({ ...credential, name: longest }, scope), scope).name, longest)
})

test('later fields are skipped, and one that is cut short is refused', () => {
  assert.equal(decodeCredential(Uint8Array.of(...bytes, 1, 2), scope).proof, 'right')
  assert.throws(() => decodeCredential(bytes.subarray(0, -1), scope), { code: 'bad_credential' })
})
