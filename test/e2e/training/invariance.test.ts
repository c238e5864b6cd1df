/** What does not change the best policy does not change what the defaults learn. */
import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { type Changes, GOOD_SCORE, tankScore } from '../../support/tank.ts'

/** Scores within this distance are the same: it is under a tenth of what there is to learn. */
const SAME = 0.02

const UNITS: Record<string, Changes> = {
  'rewards times 1e-4': { rewardScale: 1e-4 },
  'rewards times 1e4': { rewardScale: 1e4 },
  'a constant added to rewards': { rewardOffset: 1_000 },
  'observations scaled and shifted': { observationScale: 1_000, observationOffset: -50_000 },
}

const SMALL = { layers: [24, 24] }

const LEARNERS = {
  ppo: (changes: Changes, seed?: number) => tankScore('ppo', changes, 40_000, {}, {}, seed),
  apex: (changes: Changes, seed?: number) => tankScore('apex', changes, 8_000, { batchSize: 32, targetPeriod: 50 }, SMALL, seed),
  sac: (changes: Changes, seed?: number) =>
    tankScore('sac', { ...changes, continuous: true }, 4_000, { learningStarts: 400, batchSize: 32, targetShare: 0.05 }, SMALL, seed),
}

for (const [algorithm, learn] of Object.entries(LEARNERS)) {
  describe(algorithm, () => {
    let usual = 0
    before(async () => {
      usual = (await learn({})).score
      assert.ok(usual > GOOD_SCORE, `score ${usual}`)
    })

    for (const [name, changes] of Object.entries(UNITS))
      test(name, async () => {
        const { score, absurd } = await learn(changes)
        assert.ok(Math.abs(score - usual) < SAME, `score ${score} against ${usual}`)
        assert.equal(absurd, undefined)
      })

    test('a constant taken from rewards, in episodes that terminate', async () => {
      // With such an end, the seeds' scores differ by more than `SAME`, so ten paired seeds are compared.
      const meanScore = async (changes: Changes) => {
        const runs = []
        for (let seed = 1; seed <= 10; seed++) runs.push(await learn(changes, seed))
        assert.ok(runs.every(({ absurd }) => absurd === undefined))
        return runs.reduce((sum, { score }) => sum + score, 0) / runs.length
      }
      const [truncated, plain] = [await meanScore({}), await meanScore({ terminates: true })]
      const shifted = await meanScore({ terminates: true, rewardOffset: -1_000 })
      assert.ok(Math.abs(shifted - plain) < SAME, `score ${shifted} against ${plain}`)
      assert.ok(truncated - shifted < SAME, `score ${shifted} against ${truncated}`)
    })

    for (const [kind, changes] of Object.entries({ reward: { absurdRewardAt: 300 }, observation: { absurdObservationAt: 300 } }))
      test(`one absurd ${kind}`, async () => {
        const { score, absurd, returnMean, normalisers } = await learn(changes)
        assert.ok(Math.abs(score - usual) < SAME, `score ${score} against ${usual}`)
        assert.match(absurd!.last, new RegExp(`^gave (?=.*${kind}).*-1,000,000,000`))
        assert.equal(absurd!.count, 1)
        assert.ok(Math.abs(returnMean!) < 200)
        for (const { count, m2 } of normalisers) assert.ok(m2[0]! <= 1e4 * count)
      })
  })
}

test('ppo learns as much if rewards are paid 100 steps later, and the amount owed is observed', async () => {
  const { score } = await tankScore('ppo', { delay: 100 }, 60_000)
  assert.ok(score > GOOD_SCORE, `score ${score}`)
})
