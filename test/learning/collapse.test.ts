/** PPO's defaults learn where a policy could collapse to a bound or to quitting, or where a Box only seems to be a table. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { COLLAPSING } from '../../scripts/bench/small/collapsing.ts'
import { measureIn } from '../../scripts/bench/small/measure.ts'
import { MISREAD } from '../../scripts/bench/tables/misread.ts'
import { ROOT } from '../support/tiers.ts'

for (const [name, steps] of Object.entries({ Bins: 100_000, Chain: 20_000, WideDials: 20_000, Columns: 8_000, Chance: 20_000 }))
  test(`the defaults learn ${name}`, async () => {
    const { score } = (await measureIn(ROOT, { ...COLLAPSING, ...MISREAD }[name]!, 1, steps, {})).figures
    assert.ok(score! > (name === 'Chain' ? 0.9 : 0.7), String(score))
  })
