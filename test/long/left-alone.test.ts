/** A run keeps what it has learned, and can still change it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inheritedWeights } from '../../src/learn/defaults/inherited.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { world } from '../support/long-runs.ts'
import { settingsOfFlags } from '../support/machine.ts'
import { greedyReturn } from '../support/tank.ts'

/** `before` gets the share of the budget that is spent, before each iteration. */
async function trained(env: string, steps: number, set: string[], before = (_: number) => {}, seed = 1, algo = 'ppo') {
  const settings = settingsOfFlags({ env, algo, seed, until: `steps=${steps}`, set })
  const learner = await createLearner(settings)
  world.episodes = 0
  while (learner.steps < steps) {
    before(learner.steps / steps)
    learner.update()
  }
  const [greedy, progress] = [await greedyReturn(learner, settings), learner.progress(false, null)]
  learner.dispose()
  return { greedy, progress, settings }
}

for (const squared of [false, true])
  test(`one episode of 600 in which the physics diverge costs nothing, with ${squared ? 'unbounded' : 'bounded'} costs`, async () => {
    world.unstableEpisode = 300
    const { greedy, progress } = await trained('Toy/Servo', 30_000, [`env.squared=${squared}`])
    // Without that episode the return is about -5, and random actions return less than -50.
    assert.ok(greedy > -7, String(greedy))
    assert.match(progress.absurd!.last, /^gave .* although the values of earlier episodes lay between/)
  })

test('SAC does not replay the steps of an episode that runs away', async () => {
  world.unstableEpisode = 60
  const { greedy } = await trained('Toy/Point', 4_000, [], undefined, 1, 'sac')
  // Without that episode the return is about -6, and doing nothing returns about -43.
  assert.ok(greedy > -9, String(greedy))
})

test('an action that was best at its bound comes back when it gets expensive', async () => {
  const raisePrice = (spent: number) => {
    world.price = Math.min(1.5, Math.max(0, 3.75 * (spent - 0.2)))
  }
  for (const seed of [1, 2, 3]) {
    const { greedy } = await trained('Toy/Effort', 100_000, [], raisePrice, seed)
    // At a price of 1.5 the best effort is a third, which returns 20 / 6.
    assert.ok(greedy > 3.2, `seed ${seed}: ${greedy}`)
  }
})

test('the noise stops falling at a hundredth of its start, and fine-tuning begins with a tenth', async () => {
  world.price = 1.5
  const { progress, settings } = await trained('Toy/Effort', 100_000, ['logStdRate=20'])
  const share = progress.statistics['train/std']! / 0.8
  assert.ok(share > 0.005 && share < 0.02, String(share))
  const weights = { tensors: { logStd: { shape: [2], data: Float32Array.of(-9, -1) } }, normalisers: [] }
  const stds = (given?: number) =>
    Array.from(inheritedWeights(weights, settings, given).tensors.logStd!.data, (log) => Math.exp(log).toFixed(2))
  assert.deepEqual(
    [stds(), stds(-9)],
    [
      ['0.08', '0.37'],
      ['0.00', '0.00'],
    ],
  )
})
