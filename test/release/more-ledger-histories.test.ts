import { test } from 'node:test'
import { checkHistories } from '../support/ledger-history.ts'

test('after 250 more drawn histories, all peers give the same true description', { timeout: 1_200_000 }, async (t) => {
  t.diagnostic(await checkHistories(2_250, 250))
})
