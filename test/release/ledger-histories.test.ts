/** The seeds below 2,000 served to develop the ledger. more-ledger-histories has the next 250, which take another core. */
import { test } from 'node:test'
import { checkHistories } from '../support/ledger-history.ts'

test('after 250 drawn histories, all peers give the same true description', { timeout: 1_200_000 }, async (t) => {
  t.diagnostic(await checkHistories(2_000, 250))
})
