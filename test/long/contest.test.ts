/** The error rates of the verdicts, over many drawn runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../src/util/random.ts'
import { type Noise, simulatedImproving, simulatedLearned } from '../support/verdicts.ts'

test('learned and improving are each wrongly true in at most 5 % of runs, and find a clear gain', async () => {
  const random = seededRandom(2)
  const share = async (runs: number, verdict: () => unknown) => {
    let count = 0
    for (let run = 0; run < runs; run++) if (await verdict()) count++
    return count / runs
  }
  for (const noise of ['normal', 'heavy', 'loss-in-20'] satisfies Noise[]) {
    const wrong = [await share(200, () => simulatedLearned(random, noise, 0, 320))]
    for (const memory of [null, 0.9]) wrong.push(await share(400, () => simulatedImproving(random, noise, 0, memory)))
    const found = [
      await share(40, () => simulatedLearned(random, noise, 1, 320)),
      await share(40, () => simulatedImproving(random, noise, 10, null)),
    ]
    assert.ok(Math.max(...wrong) <= 0.05 && Math.min(...found) >= 0.95, `${noise}: ${wrong}; ${found}`)
  }
})
