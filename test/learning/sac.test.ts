/** SAC's general defaults learn rewards of any size, hidden delays, and actions whose bounds are far too wide. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { COLLAPSING } from '../../scripts/bench/small/collapsing.ts'
import { DELAYED } from '../../scripts/bench/small/delayed.ts'
import { measureIn } from '../../scripts/bench/small/measure.ts'
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { advance, settings } from '../learn/sac-modern-fixtures.ts'
import { parametersOf } from '../learn/toy.ts'
import { ROOT } from '../support/tiers.ts'

/** In units of `scale`, after a short training. */
async function learned(scale: number, name?: string): Promise<number> {
  const chosen = settings('Toy/Centre', { scale }, name)
  const learner = advance(await createLearner(chosen), 1_200)
  const environment = wrapVector(makeVectorEnv('Toy/Centre', 1, { scale }), chosen.wrappers)
  const evaluator = new Evaluator(environment, chosen.network, await createEngine('wasm', { deterministic: true }))
  const replica = { parameters: parametersOf(learner), normalisers: learner.normalisers().all }
  const { mean } = evaluator.evaluate(replica, { episodes: 2, deterministic: true, seed: 1 })
  evaluator.dispose()
  learner.dispose()
  return mean / scale
}

test('it learns rewards of a thousandth and of a thousand, and the classic settings do not learn the small ones', async () => {
  for (const scale of [0.001, 1_000]) {
    const mean = await learned(scale)
    assert.ok(mean > -0.25, `${mean} with rewards times ${scale}`)
  }
  assert.ok((await learned(0.001, 'classic')) < -1)
})

for (const [name, task] of Object.entries({ Shower: DELAYED.Shower!, WideDials: COLLAPSING.WideDials! }))
  test(`the defaults learn ${name}`, async () => {
    const { score } = (await measureIn(ROOT, task, 1, 5_000, { algo: 'sac' })).figures
    assert.ok(score! > 0.7, String(score))
  })
