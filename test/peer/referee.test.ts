/** All players get the same whole episodes, whatever the environment does with its seed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { layout } from '../../src/engines/layout/layout.ts'
import { makeEnv } from '../../src/envs/registry.ts'
import { InlineEvaluator } from '../../src/learn/evaluate/replica-evaluation.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { contestAfter } from '../../src/peer/evaluating/policy-contest.ts'
import { Referee } from '../../src/peer/evaluating/referee.ts'
import type { Clock } from '../../src/ports/clock.ts'
import type { ReplicaEvaluator } from '../../src/ports/evaluator.ts'
import { PROBLEMS } from '../learn/problems.ts'

const clock = { now: () => 0, sleep: async () => undefined } as unknown as Clock
const PLAN = { episodes: 8, mostLength: 1_000 }
const playerOf = (parameters: Float32Array) => ({ replica: { parameters, normalisers: [] } })

test('a set in fixed order is noticed, and each player gets its problems once, from the first', async () => {
  const { observationSpace, actionSpace } = makeEnv(PROBLEMS)
  const network = actorCriticNetwork({ torso: [], head: [] }, observationSpace, actionSpace)
  const policy = playerOf(new Float32Array(layout(network).parameterCount))
  for (const [options, seeding] of [
    [{ noise: 'seeded', drawn: true }, 'seeded'],
    [{ noise: 'unseeded' }, 'unseeded'],
    [{ noise: 'seeded', problems: 500 }, 'ordered'],
  ] as const) {
    const settings = { engine: 'wasm', network, wrappers: [], algorithm: { hyperparameters: { environments: 4 } } }
    const evaluator = new InlineEvaluator({ ...settings, environment: { id: PROBLEMS, options } } as never, clock)
    const referee = new Referee({ evaluator, clock, seed: 1 })
    const contest = contestAfter(referee, policy, await referee.evaluate(policy, PLAN))
    assert.equal(referee.seeding, seeding)
    for (const player of seeding === 'ordered' ? [policy, 'random' as const] : []) {
      const { outcomes } = await contest.played(player, 3)
      assert.deepEqual(
        outcomes.map((outcome) => outcome?.value),
        [...Array(400).keys()],
      )
    }
    await evaluator.stop()
  }
})

test('a policy that lasts 5,000 steps beats one that lasts 1,200, although both are first cut at 1,000', async () => {
  for (const paysAtEnd of [false, true]) {
    const evaluator: Omit<ReplicaEvaluator, 'stop'> = {
      describe: async () => ({ samples: false, choices: [2], continuous: 0, isMasked: false }),
      async evaluate({ parameters: [length] }, _, { episodes, mostLength } = PLAN) {
        const isCut = length! > mostLength
        const value = isCut && paysAtEnd ? 0 : Math.min(length!, mostLength)
        return { deterministic: value, stochastic: null, episodes, outcomes: Array(episodes).fill({ value, isCut }) }
      },
    }
    const referee = new Referee({ evaluator, clock, seed: 1 })
    const [earlier, last] = [playerOf(Float32Array.of(5_000)), playerOf(Float32Array.of(1_200))]
    const contest = contestAfter(referee, last, await referee.evaluate(last, PLAN, 1_000), 1_000)
    assert.ok(await contest.wins(earlier, last, () => true))
  }
})
