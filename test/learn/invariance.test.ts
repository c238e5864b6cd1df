/** What does not change the best policy does not change what the defaults learn. */
import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { registerEnv } from '../../src/envs/registry.ts'
import { boxSpace } from '../../src/envs/spaces.ts'
import { seededRandom } from '../../src/util/random.ts'
import { type Changes, defaultSettings, greedyReturn, tankScore, trained } from '../support/tank.ts'

/** Holding the level at 0.5 takes a quarter of the steps for pumping, and so returns 0.25 a step. */
const GOOD_SCORE = 0.22

/** Scores within this distance are the same: it is under a tenth of what there is to learn. */
const SAME = 0.02

const UNITS: Record<string, Changes> = {
  'rewards times 1e-4': { rewardScale: 1e-4 },
  'rewards times 1e4': { rewardScale: 1e4 },
  'a constant added to rewards': { rewardOffset: 1_000 },
  'a constant taken from rewards, in episodes that terminate': { rewardOffset: -1_000, terminates: true },
  'observations scaled and shifted': { observationScale: 1_000, observationOffset: -50_000 },
}

const LEARNERS = {
  ppo: (changes: Changes) => tankScore('ppo', changes, 40_000 * (changes.fineness ?? 1)),
  apex: (changes: Changes) => tankScore('apex', changes, 8_000, { batchSize: 32, targetPeriod: 50 }, { layers: [24, 24] }),
  sac: (changes: Changes) =>
    tankScore(
      'sac',
      { ...changes, continuous: true },
      4_000,
      { learningStarts: 400, batchSize: 32, targetShare: 0.05 },
      { layers: [24, 24] },
    ),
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

describe('ppo and time', () => {
  const changed: Record<string, Changes> = {
    'a fixed last step that terminates': { terminates: true },
    'rewards paid 100 steps later': { delay: 100 },
    'four times finer steps': { fineness: 4 },
    'episodes of 5,000 steps': { length: 5_000 },
  }
  for (const [name, changes] of Object.entries(changed))
    test(name, async () => {
      const { score } = await (changes.delay ? tankScore('ppo', changes, 120_000) : LEARNERS.ppo(changes))
      assert.ok(score > GOOD_SCORE, `score ${score}`)
    })
})

/** Episodes of 20 steps. Action 1 adds `usual` to the reward of a step, and once in 200 times `rare`. */
registerEnv('Toy/Lottery', ({ usual, rare }) => {
  let [random, step] = [seededRandom(0), 0]
  const observation = Float32Array.of(0)
  return {
    observationSpace: boxSpace([1], 0, 1),
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      step = 0
      return { observation, info: {} }
    },
    step(action) {
      const reward = action === 0 ? 0 : Number(usual) + (random.uniform() < 0.005 ? Number(rare) : 0)
      return { observation, reward, terminated: false, truncated: ++step === 20, info: {} }
    },
    close() {},
  }
})

for (const [name, usual, rare, chosen] of [
  ['a jackpot', -1, 1_000, 20],
  ['a jackpot that looks absurd at first', -1, 1e6, 20],
  ['a crash penalty', 1, -1_000, 0],
  ['a crash penalty that looks absurd at first', 1, -1e9, 0],
] as const)
  test(`${name} is learned, although it is rare`, async () => {
    const settings = defaultSettings('ppo', { id: 'Toy/Lottery', options: { usual, rare } }, 30_000)
    const learner = await trained(settings)
    assert.equal(await greedyReturn(learner, settings, { usual: 1, rare: 0 }), chosen)
    learner.dispose()
  })
