/** PPO's defaults learn the same on any time scale, and learn from rare rewards. invariance.test.ts has late rewards and the changes of units. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { registerEnv } from '../../../src/envs/registry.ts'
import { lottery } from '../../support/lottery.ts'
import { type Changes, defaultSettings, GOOD_SCORE, greedyReturn, tankScore, trained } from '../../support/tank.ts'

describe('ppo and time', () => {
  const changed: Record<string, Changes> = {
    'a fixed last step that terminates': { terminates: true },
    'four times finer steps': { fineness: 4 },
    'episodes of 5,000 steps': { length: 5_000 },
  }
  for (const [name, changes] of Object.entries(changed))
    test(name, async () => {
      const { score } = await tankScore('ppo', changes, 40_000 * (changes.fineness ?? 1))
      assert.ok(score > GOOD_SCORE, `score ${score}`)
    })
})

registerEnv('Toy/Lottery', lottery)

for (const [name, usual, rare, chosen] of [
  ['a jackpot', -1, 1_000, 20],
  ['a jackpot that looks absurd at first', -1, 1e6, 20],
  ['a crash penalty', 1, -1_000, 0],
  ['a crash penalty that looks absurd at first', 1, -1e9, 0],
] as const)
  test(`${name} is learned, although it is rare, by at least four of five seeds`, async () => {
    const returns: number[] = []
    for (let actorSeed = 1; actorSeed <= 5; actorSeed++) {
      const settings = { ...defaultSettings('ppo', { id: 'Toy/Lottery', options: { usual, rare } }, 100_000), actorSeed: 100 * actorSeed }
      const learner = await trained(settings)
      returns.push(await greedyReturn(learner, settings, { usual: 1, rare: 0 }))
      learner.dispose()
    }
    assert.ok(returns.filter((each) => each === chosen).length >= 4, String(returns))
  })
