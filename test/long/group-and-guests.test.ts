/** A group of trusted peers beside guests. The group's members do not receive each other's changes, but still count in the guard. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulate } from '../../src/index.ts'

/** In each of 20 steps, the agent either adds one to its stock or earns the stock. Ten steps of each kind return 110, which is the most. */
class Stock {
  observationSpace = { kind: 'box', shape: [2], low: 0, high: 21 } as const
  actionSpace = { kind: 'discrete', n: 2 } as const
  stock = 1
  time = 0

  reset() {
    this.stock = 1
    this.time = 0
    return { observation: [this.stock, this.time] }
  }

  step(action: number) {
    const reward = action === 0 ? this.stock : 0
    this.stock += action
    this.time++
    return { observation: [this.stock, this.time], reward, terminated: this.time === 20, truncated: false }
  }
}

test('two attackers do not outvote a group of six', async () => {
  const { curves } = await simulate({ env: Stock, nodes: 8, hostile: '2:sign-flip', rounds: 16, seed: 1 })
  const late = curves.returnMean.slice(8).map(Number)
  assert.ok(Math.min(...late) > 100, `${late}`)
})

// Gossip is slower than a group on this task, so two guests cannot give what two further members would.
test('a group of two and two honest guests learn sooner than four peers that only gossip', async () => {
  for (const seed of [1, 2, 3]) {
    const returned = async (options: object) =>
      Number((await simulate({ env: Stock, nodes: 4, rounds: 12, seed, ...options })).curves.returnMean.at(-1))
    const [beside, gossiping] = [await returned({ guests: 2 }), await returned({ cooperation: 'gossip' })]
    assert.ok(beside > gossiping + 5, `with seed ${seed}: ${beside} and ${gossiping}`)
  }
})
