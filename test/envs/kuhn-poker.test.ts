import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findEnvironment, makeEnv } from '../../src/envs/registry.ts'

const ID = 'KuhnPoker-v0'

/** Such as `Q pb`: the mover's card, and the passes and bets so far. */
function stateOf(observation: Float32Array): string {
  const named = (names: string, from: number) => [...names].filter((_, i) => observation[from + i] === 1).join('')
  return `${named('JQK', 0)} ${named('pbpb', 3)}`.trim()
}

function exploitability(bets: (state: string) => number): number {
  const game = findEnvironment(ID).solvable!
  return game.exploitability(game.positions().map((position) => [1 - bets(stateOf(position)), bets(stateOf(position))]))
}

function assertClose(actual: number, expected: number): void {
  assert.ok(Math.abs(actual - expected) < 1e-12, `${actual} is not ${expected}`)
}

test('every betting pays the last mover by the rules, and a mover sees its own card alone', () => {
  const env = makeEnv(ID)
  // What player 0 wins with the higher card and with the lower.
  const payoffs = { pp: [1, -1], bp: [1, 1], bb: [2, -2], pbp: [-1, -1], pbb: [2, -2] }
  for (const [betting, [higher, lower]] of Object.entries(payoffs)) {
    for (let seed = 0; seed < 12; seed++) {
      const first = env.reset({ seed })
      const steps = Array.from(betting, (move) => env.step(move === 'b' ? 1 : 0))
      const seen = [first, ...steps.slice(0, -1)]
      const cards = seen.map(({ observation }) => stateOf(observation)[0]!)
      assert.deepEqual(
        seen.map(({ observation, info }) => [info.player, stateOf(observation)]),
        seen.map((_, move) => [move % 2, `${cards[move % 2]} ${betting.slice(0, move)}`.trim()]),
      )
      const won = 'JQK'.indexOf(cards[0]!) > 'JQK'.indexOf(cards[1]!) ? higher! : lower!
      assert.deepEqual(
        steps.map(({ reward, terminated }) => [reward, terminated]),
        [...steps.slice(1).map(() => [0, false]), [betting.length === 3 ? won : -won, true]],
      )
    }
  }
})

test('the six deals are equally likely', () => {
  const env = makeEnv(ID)
  const deals = Map.groupBy(Array(6_000), () => stateOf(env.reset().observation)[0]! + stateOf(env.step(0).observation)[0]!)
  assert.deepEqual([...deals.keys()].sort(), ['JK', 'JQ', 'KJ', 'KQ', 'QJ', 'QK'])
  // Four standard deviations.
  for (const [deal, { length }] of deals) assert.ok(Math.abs(length - 1_000) < 116, `${deal}: ${length}`)
})

test("exploitability is half of OpenSpiel's NashConv for uniform play and for always folding", () => {
  assertClose(
    exploitability(() => 0.5),
    11 / 24,
  )
  assertClose(
    exploitability(() => 0),
    1,
  )
})

test("each of Kuhn's equilibria has exploitability 0, and one that never bluffs has more", () => {
  const equilibrium = (alpha: number): Record<string, number> => ({
    ...{ J: alpha, Q: 0, K: 3 * alpha, 'J pb': 0, 'Q pb': alpha + 1 / 3, 'K pb': 1 },
    ...{ 'J p': 1 / 3, 'Q p': 0, 'K p': 1, 'J b': 0, 'Q b': 1 / 3, 'K b': 1 },
  })
  for (const alpha of [0, 0.2, 1 / 3])
    assertClose(
      exploitability((state) => equilibrium(alpha)[state]!),
      0,
    )
  // Player 0 then checks and folds a queen, and wins 1 instead of 1/3 against the jack, in a sixth of the deals: 1/9 more, in one of two seats.
  assertClose(
    exploitability((state) => (state === 'J p' ? 0 : equilibrium(0)[state]!)),
    1 / 18,
  )
})
