/** A learner thread whose environment is away: it is not taken for hung, and it averages, saves and stops meanwhile. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { startLearnerThread } from '../../../src/platform/node/learner/learner-thread.ts'
import { WAITING_MIXES } from '../../../src/platform/node/limits.ts'
import type { Learner, Progress } from '../../../src/ports/learner.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import { faultySettings } from '../../support/faulty.ts'
import { inShards } from '../../support/machine.ts'
import { scratchFolder } from '../../support/scratch.ts'

/** Shorter than the first pause. */
const HANG_MS = 700
const module = { file: join(import.meta.dirname, '../../support/away-env.ts'), version: 'test' }

function until(learner: Learner, accept: (progress: Progress) => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    learner.failed.catch(reject)
    learner.onProgress((progress) => accept(progress) && resolve())
  })
}

/** A learner that has trained and now waits. `restore` ends the outage. */
async function waiting(context: TestContext, base: LearnerSettings) {
  process.env.AWAY = scratchFolder()
  const flag = join(process.env.AWAY, 'reset')
  const settings = { ...base, modules: [module], environment: { id: 'Test/Away-v0', options: {} } }
  const learner = await startLearnerThread({ ...settings, waitsOutOutages: true }, undefined, undefined, HANG_MS)
  context.after(() => learner.stop())
  await learner.run()
  await learner.reach(5)
  writeFileSync(flag, '')
  await until(learner, ({ outage }) => outage !== undefined)
  assert.match(String(learner.progress().outage), /^it threw "the licence server does not answer" in reset with the seed \d+$/)
  return { learner, restore: () => rmSync(flag) }
}

test('more averaging steps than the queue holds reach snapshots, saved states and finally the learner', async (context) => {
  const { learner, restore } = await waiting(context, faultySettings('a2c'))
  const first = (await learner.snapshot()).parameters[0]!
  const delta = new Float32Array(learner.describe().parameterCount)
  delta[0] = 1 / 64
  const mixes = 2 * WAITING_MIXES.count
  for (let i = 0; i < mixes; i++) await learner.mix(delta)
  const hasMoved = (parameters: ArrayLike<number>, within: number) =>
    assert.ok(Math.abs(parameters[0]! - first - mixes / 64) < within, `${first} became ${parameters[0]}`)
  hasMoved((await learner.snapshot()).parameters, 0.01)
  hasMoved((await learner.saveState({ replay: true })).parameters!, 0.01)
  assert.notEqual((await learner.reach(1e9)).outage, undefined)
  await learner.hold()
  restore()
  await until(learner, ({ outage, holding }) => outage === undefined && holding)
  hasMoved((await learner.snapshot()).parameters, 1)
  assert.doesNotMatch(String(learner.progress().actors?.lastFault), /did not come back/)
})

test('the last state during an outage has the replay buffer', async (context) => {
  const { learner } = await waiting(context, faultySettings('apex'))
  await learner.settle!(100)
  assert.ok('algorithm/replay/counters' in (await learner.saveState({ replay: true }, AbortSignal.abort())))
})

for (const [threads, settings] of [
  ['actor threads', faultySettings('apex', {}, 2)],
  ['shards', inShards(faultySettings('a2c'), 2)],
] as const)
  test(`${threads} wait too`, async (context) => {
    const { learner, restore } = await waiting(context, settings)
    const { updates } = learner.progress()
    restore()
    await until(learner, (progress) => progress.outage === undefined && progress.updates > updates + 20)
  })
