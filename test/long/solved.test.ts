/** A run may be stopped after any iteration, so exploration must never change the greedy actions of a solved policy. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { Coin } from '../support/coins.ts'
import { settingsOfFlags } from '../support/machine.ts'

registerEnv('Coin', { make: () => new Coin() } as never)

/** The number of iterations, after the first tenth of 200, that leave a wrong greedy action. */
async function unsolved(seed: number, isRevised: boolean) {
  const settings = settingsOfFlags({ env: 'Coin', seed: String(seed) })
  const { revision: _, ...stored } = settings.algorithm
  const core = await createLearner(isRevised ? settings : { ...settings, algorithm: stored })
  const { network, parameters } = core.parts.algorithm
  let count = 0
  for (let i = 0; i < 200; i++) {
    core.update()
    network.forward(parameters, Float32Array.of(1, 0, 0, 1), 2)
    const [a, b, c, d] = network.output('logits')
    if (i >= 20 && !(a! > b! && d! > c!)) count++
  }
  core.dispose()
  return count
}

test('a task of two actions stays solved after every iteration', async () => {
  const counts = { revised: 0, stored: 0 }
  for (let seed = 1; seed <= 10; seed++) {
    counts.revised += await unsolved(seed, true)
    counts.stored += await unsolved(seed, false)
  }
  assert.equal(counts.revised, 0, JSON.stringify(counts))
  assert.ok(counts.stored > 0, 'a run of version 0.6.0 keeps its recipe, which shows that this test can fail')
})
