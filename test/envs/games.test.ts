/** Modules of games in turns: what they may return, what is refused, and who moves in their vector form. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { OwnEnvironment } from '../../src/envs/contract/declared.ts'
import { noMoverTexts } from '../../src/envs/javascript/adapting/turns.ts'
import { registerModule } from '../../src/envs/loading/register.ts'
import { makeEnv, makeVectorEnv, registerEnv, takesTurns } from '../../src/envs/registry.ts'
import { adviceOn } from '../../src/envs/rehearsal/check/advice.ts'
import { checkEnvironment } from '../../src/envs/rehearsal/check/check.ts'
import { whyFormsDiffer } from '../../src/envs/rehearsal/check/forms.ts'
import { sampleVector } from '../../src/envs/rehearsal/random-play.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { preset, presetNetwork } from '../../src/learn/presets.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { exitCodeOf } from '../../src/session/exit.ts'
import { seededRandom } from '../../src/util/random.ts'
import * as boxes from '../support/boxes.ts'
import { refusal } from '../support/refusal.ts'

registerModule('boxes.ts', boxes, '1')

const QUIET = { first: 0, tell: () => undefined }

/** A game of two moves, first player 0's and then player 1's, whose last step returns `end`. */
function twoMoves(end: (action: number) => object, declared: object = {}, first: unknown = 0): string {
  registerEnv('Two-v0', () => {
    let moves = 0
    return {
      ...{ players: 2, observationSpace: { kind: 'discrete', n: 3 }, actionSpace: { kind: 'discrete', n: 2 }, ...declared },
      reset() {
        moves = 0
        return { observation: 0, info: first === null ? {} : { player: first } }
      },
      step: (action: number) =>
        ++moves === 1 ? { observation: 1, reward: 0, info: { player: 1 } } : { observation: 2, terminated: true, ...end(action) },
    } as unknown as OwnEnvironment
  })
  return 'Two-v0'
}

test("a reward is the mover's, or one for each player, and who moves is no metric", () => {
  for (const end of [{ reward: -3 }, { reward: [3, -3] }, { reward: 0, info: { rewards: Float32Array.of(3, -3), player: 0 } }]) {
    const id = twoMoves(() => end)
    const vector = makeVectorEnv(id, 1)
    const out = allocateBuffers(vector)
    vector.reset(0, out.observations)
    const seen = [1, 2].map(() => {
      vector.step(Int32Array.of(0), out)
      return [out.rewards[0], vector.movers!.observations[0]]
    })
    assert.deepEqual(seen.flat(), [0, 1, -3, 0])
    assert.deepEqual([takesTurns(id), vector.finalInfo!(0)], [true, undefined])
  }
})

test('what is no zero-sum game of two players is refused before it is trained in', () => {
  const refused = (id: string, message: RegExp) => {
    const error = refusal(() => takesTurns(id))
    assert.match(error.message, message)
    assert.equal(exitCodeOf(error), 2)
  }
  const fair = () => ({ reward: 1 })
  refused(
    twoMoves((action) => ({ reward: action === 0 ? [1, -1] : [0, 1] })),
    /rewards 0 and 1, and games in turns must have two players whose rewards sum to zero/,
  )
  refused(
    twoMoves(() => ({ reward: [1, -1, 0] })),
    /returned 3 rewards/,
  )
  refused(twoMoves(fair, { players: 3 }), /has 3 players, and games in turns must have two/)
  refused(twoMoves(fair, {}, 2), /returned 2 as info.player/)
  refused(registerModule('three.ts', { ...boxes, id: 'Three-v0', players: 3 }, '1'), /has 3 players/)
  assert.equal(takesTurns(twoMoves(fair, { players: ['Ada', 'Ben'] })), false, 'a member that only has the name')
})

test('a module with players: 2 that names no player trains as one agent, as in the releases, and is told so', () => {
  assert.deepEqual([takesTurns(twoMoves(() => ({ reward: 1 }))), noMoverTexts('Two-v0')], [true, []])
  const id = twoMoves(() => ({ reward: 1 }), { players: 2 }, null)
  assert.equal(takesTurns(id), false)
  assert.match(noMoverTexts(id).join(), /trains as an environment of one agent/)
})

test('a move that throws again and again costs as much as a lost game, and a rare one only cuts it', () => {
  const id = twoMoves((action) => {
    if (action === 1) throw new Error('not allowed')
    return { reward: 5 }
  })
  const vector = wrapVector(makeVectorEnv(id, 1, {}, QUIET), [])
  const out = allocateBuffers(vector)
  vector.reset(0, out.observations)
  const ends = [0, 1, 1, 1].map((action) => {
    for (const move of [0, action]) vector.step(Int32Array.of(move), out)
    return [out.rewards[0], out.truncated[0], vector.movers!.finalObservations[0]]
  })
  assert.deepEqual([ends[1], ends[3]!.slice(0, 2)].flat(), [0, 1, 1, -5, 1])
  assert.equal(vector.rawRewards![0], -5)
})

test("a game keeps the contract with its saved state, and a vector form of its author's own keeps its movers", () => {
  assert.deepEqual(
    checkEnvironment(() => makeEnv(boxes.id)),
    [],
  )
  registerEnv('Own-v0', { players: boxes.players, make: boxes.make, makeVector: (count) => makeVectorEnv('Boxes-v0', count) })
  assert.equal(whyFormsDiffer(makeVectorEnv('Own-v0', 1, {}, QUIET), makeEnv('Own-v0'), 1, seededRandom(1)), null)
  registerEnv('NoGame-v0', boxes.make)
  assert.match(whyFormsDiffer(makeVectorEnv('NoGame-v0', 1), makeEnv('Own-v0'), 1, seededRandom(1))!, /only one of them is a game/)
})

test("a check reports player 0's return, and notes rewards that are always the same player's", () => {
  const checked = (id: string) => {
    const vector = makeVectorEnv(id, 2)
    const sample = sampleVector(vector, { seed: 1, random: seededRandom(1), steps: 300, nowMs: () => 0, continues: () => true })
    const { observationSpace, actionSpace } = vector
    return {
      returns: new Set(sample.returns),
      advice: adviceOn(sample, { observationSpace, actionSpace, maxEpisodeSteps: null, stepMs: 0 }),
    }
  }
  assert.deepEqual(checked('Boxes-v0'), { returns: new Set([-4, -2, 0, 2, 4]), advice: [] })
  const { returns, advice } = checked(twoMoves(() => ({ reward: -1 })))
  assert.deepEqual(returns, new Set([1]))
  assert.match(advice.join(), /^Only player 0 gained anything in 300 random games/)
})

test('a policy that is exported without its manifest, as from a tab, says whether it plays a game', () => {
  const players = ['KuhnPoker-v0', 'CartPole-v1'].map((id) => {
    const network = presetNetwork('ppo', preset('ppo', id).network, id, {})
    const origin = { run: '', version: 0, steps: 0, returnMean: null, normalisers: [] }
    return policyFacts({ environment: { id, options: {} }, wrappers: [], algorithm: 'ppo', network, ...origin }).environment.players
  })
  assert.deepEqual(players, [2, undefined])
})
