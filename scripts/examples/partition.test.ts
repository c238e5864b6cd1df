/**
 * A swarm on a custom environment as a test: four peers are cut in two while they learn, and the partition heals. Time is virtual and every
 * draw is seeded, so the test never flakes. `node --test scripts/examples/partition.test.ts`
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulate } from 'grapevine-rl'

/** Each right digit of the code pays 1, and a wrong one ends the episode. */
class Lock {
  observationSpace = { kind: 'discrete', n: 6 } as const
  actionSpace = { kind: 'discrete', n: 3 } as const
  code: number[]
  entered = 0

  constructor({ code }: { code: number[] }) {
    this.code = code
  }

  reset() {
    this.entered = 0
    return { observation: 0 }
  }

  step(digit: number) {
    const isRight = digit === this.code[this.entered++]
    return {
      observation: this.entered,
      reward: Number(isRight),
      terminated: !isRight || this.entered === this.code.length,
      truncated: false,
    }
  }
}

test('a swarm that is cut in two comes together again, and opens the lock', async () => {
  const { curves, returns, policy } = await simulate({
    env: Lock,
    envKwargs: { code: [2, 0, 1, 1, 2] },
    nodes: 4,
    cooperation: 'gossip',
    steps: 4_000,
    updateTime: '500ms',
    seed: 7,
    strict: true,
    scenario: [
      { at: '1s', do: 'partition', peers: '0-1' },
      { at: '9s', do: 'heal' },
    ],
  })
  const apart = curves.consensusDistance[curves.virtualSeconds.findLastIndex((seconds) => seconds < 9)]!
  const healed = curves.consensusDistance.at(-1)!
  assert.ok(healed < apart / 2, `the replicas' distance is ${apart} in the partition, and ${healed} at the end`)
  for (const mean of returns) assert.ok(mean !== null && mean > 4, `a peer's return is ${mean}`)
  assert.equal((await policy.evaluate({ episodes: 5 })).mean, 5)
})
