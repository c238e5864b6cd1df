/** PPO's adaptive defaults learn together with the other features. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createLearner } from '../../src/learn/learner.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import '../learn/toy.ts'

const STEPS = 4_000

for (const more of [{ engine: 'tfjs', set: ['layers=16'] }, { set: ['memory=8'] }])
  test(`with ${JSON.stringify(more)}`, async () => {
    const flags = { env: 'Toy/Choice', until: `steps=${STEPS}`, ...more }
    const settings = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })
    assert.ok('newRun' in settings.run)
    const plan = planRun(settings.run.newRun, seededRandom(1), 'self')
    assert.equal(plan.algorithm.fitted, true)
    const learner = await createLearner({ ...learnerSettings(plan, settings, 'self', false), deterministic: settings.engine === 'wasm' })
    while (learner.steps < STEPS) learner.update()
    const { returnMean } = learner.progress(false, null)
    learner.dispose()
    // Random actions get 1.33 of 4.
    assert.ok(returnMean! > 3, `${returnMean}`)
  })
