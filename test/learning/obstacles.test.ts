/** PPO's defaults keep trying an action that mostly ends in a penalty, until they can tell when that action is safe. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CROWD } from '../../scripts/bench/small/crowd.ts'
import { measureIn } from '../../scripts/bench/small/measure.ts'
import { ROOT } from '../support/tiers.ts'

async function solvedOfFive(flags: Record<string, string>) {
  let solved = 0
  for (let seed = 1; seed <= 5; seed++) if ((await measureIn(ROOT, CROWD, seed, 100_000, flags)).figures.score! > 0.8) solved++
  return solved
}

test('the defaults cross a room with moving obstacles, in which a policy with a low KL target and no log-barrier stands still', async () => {
  assert.ok((await solvedOfFive({})) >= 4)
  assert.equal(await solvedOfFive({ adaptiveKl: '0.016', logBarrier: '0', entropyCoefficient: '0.01' }), 0)
})
