/** Which differences between two hash seeds prove another task. Each environment has five goods, in a set whose order is ORDERS[hashSeed]. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { changesTask } from '../../src/envs/rehearsal/sample/hash-order.ts'
import type { Play } from '../../src/envs/rehearsal/sample/play.ts'
import { seededRandom } from '../../src/util/random.ts'

const ORDERS = [
  [0, 1, 2, 3, 4],
  [3, 0, 4, 1, 2],
]

/** Gives an episode's observation and reward. `drawn` is an index that the seed draws, and `x` a real number. */
type Rule = (now: { order: number[]; drawn: number; x: number; action: number }) => [observation: number[], reward: number]

function verdict(rule: Rule): boolean {
  const [usual, other] = ORDERS.map((order): Play => {
    const episodes = Array.from({ length: 200 }, (_, seed) => {
      const random = seededRandom(seed, 'goods')
      const [drawn, action, x] = [random.uint32() % 5, random.uint32() % 5, random.uniform()]
      const [observation, reward] = rule({ order, drawn, x, action })
      return { seed, actions: [[action]], frames: [{ observation }, { observation: [0], reward: [reward] }] }
    })
    return { episodes, pooled: [] }
  })
  return changesTask(usual!, other!)
}

const CASES: Record<string, [Rule, boolean]> = {
  'the order numbers the observation': [({ order, drawn, action }) => [[order.indexOf(drawn)], Number(action === drawn)], true],
  'the order numbers the actions': [({ order, drawn, x, action }) => [[drawn, x], Number(order[action] === drawn)], true],
  'the order arranges a vector': [({ order, x, action }) => [order.map((good) => good * x), action * x], true],
  'the order only serves a draw': [({ order, drawn, action }) => [[order[drawn]!], Number(action === order[drawn])], false],
  'a drawn good stands beside a real number': [
    ({ order, drawn, x, action }) => [[order[drawn]!, x], x * Number(action === order[drawn])],
    false,
  ],
  'the drawn good is hidden': [({ order, drawn, action }) => [[0], Number(action === order[drawn])], false],
  'the drawn good is a distraction': [({ order, drawn, action }) => [[order[drawn]!], action], false],
}

for (const [name, [rule, isOtherTask]] of Object.entries(CASES))
  test(`${name}: ${isOtherTask ? 'another' : 'the same'} task`, () => assert.equal(verdict(rule), isOtherTask))
