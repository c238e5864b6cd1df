/** A run may be stopped after any iteration, so exploration must never change the greedy actions of a solved policy. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { Coin } from '../support/coins.ts'
import { settingsOfFlags } from '../support/machine.ts'

registerEnv('Coin', { make: () => new Coin() } as never)

/** The number of iterations, after the first tenth of 200, that leave a wrong greedy action. */
async function unsolved(seed: number, set: string[] = []) {
  const core = await createLearner(settingsOfFlags({ env: 'Coin', seed: String(seed), set }))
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
  for (let seed = 1; seed <= 10; seed++) assert.equal(await unsolved(seed), 0, `seed ${seed}`)
  assert.ok(
    (await unsolved(1, ['entropyCoefficient=10', 'learningRate=0.1'])) > 0,
    'far too much exploration at a high rate shows that this test can fail',
  )
})

test('the log-barrier does not unsettle that task either', async () => {
  for (let seed = 1; seed <= 10; seed++)
    assert.equal(await unsolved(seed, ['logBarrier=0.03', 'explorationSteps=10000']), 0, `seed ${seed}`)
})
