/** The one server of ranges, behind the protocols of state, policies and search. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { answerDownload, type Offered } from '../../src/peer/joining/offered.ts'

const held = [1, 2].map((name) => ({ offer: { body: Uint8Array.of(name) }, body: Uint8Array.of(name, 20, 30) }) as unknown as Offered)

test('a range comes from the body that it names, and only one that is served keeps that body', () => {
  const served: Offered[] = []
  const ask = (name: number, offset: number) =>
    answerDownload(held, { kind: 'range', body: Uint8Array.of(name), offset, length: 2 }, (one) => served.push(one))
  assert.deepEqual(ask(2, 0), { kind: 'range', bytes: Uint8Array.of(2, 20) })
  assert.deepEqual(ask(1, 2), { kind: 'range', bytes: Uint8Array.of(30) })
  assert.deepEqual(ask(1, 3), { kind: 'error', code: 'refused' })
  assert.deepEqual(ask(3, 0), { kind: 'error', code: 'gone' })
  assert.deepEqual(served, [held[1], held[0]])
  assert.deepEqual(answerDownload(held, { kind: 'snapshot' }), { kind: 'error', code: 'refused' })
})
