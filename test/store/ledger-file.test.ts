import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStorage } from '../../src/platform/inline/storage.ts'
import { ledgerName, openLedger, saveLedger } from '../../src/store/ledger.ts'

const RUN = 'a'.repeat(64)

test('a damaged ledger is kept before it is replaced', async () => {
  const [storage, cut, codes] = [new MemoryStorage(), new TextEncoder().encode('{"ledger":{"ter'), [] as string[]]
  await storage.write(ledgerName(RUN), cut)
  await saveLedger(storage, RUN, (await openLedger(storage, RUN, (code) => codes.push(code))).ledger)
  await openLedger(storage, RUN, (code) => codes.push(code))
  const [, kept] = await storage.list('ledgers')
  assert.deepEqual([await storage.read(`ledgers/${kept}`), codes], [cut, ['bad_ledger']])
})

test('a ledger that cannot be read is not taken for an empty one', async () => {
  const storage = Object.assign(new MemoryStorage(), { read: () => Promise.reject(new Error('Cannot read it: EIO.')) })
  await assert.rejects(openLedger(storage, RUN), { code: 'storage', message: /EIO.* Make it readable, or move it away/ })
})
