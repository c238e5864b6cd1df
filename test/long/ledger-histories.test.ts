/** A quick part of release/ledger-histories. */
import { test } from 'node:test'
import { checkHistories } from '../support/ledger-history.ts'

test('after 15 drawn histories, all peers give the same true description', async (t) => {
  t.diagnostic(await checkHistories(0, 15))
})
