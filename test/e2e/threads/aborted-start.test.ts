import assert from 'node:assert/strict'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { loadOwnModule } from '../../../src/envs/loading/own-module.ts'
import { startLearnerThread } from '../../../src/platform/node/learner/learner-thread.ts'
import { presetSettings } from '../../support/preset-settings.ts'
import { scratchFolder } from '../../support/scratch.ts'

/** Its reset, the last call of a learner's start, lasts until the test has aborted that start. */
const MODULE = `import { existsSync, writeFileSync } from 'node:fs'
const at = (name) => new URL(name, import.meta.url)
export const make = () => ({
  observationSpace: { kind: 'box', shape: [4], low: -9, high: 9 },
  actionSpace: { kind: 'discrete', n: 2 },
  reset() {
    writeFileSync(at('resetting'), '')
    while (!existsSync(at('aborted')));
    return { observation: [0, 0, 0, 0] }
  },
  step() {},
  close: () => writeFileSync(at('closed'), ''),
})`

test('a learner whose start is aborted during its last call closes its environment', async () => {
  const folder = scratchFolder()
  writeFileSync(join(folder, 'last.mjs'), MODULE)
  const { id, module } = await loadOwnModule(join(folder, 'last.mjs'), {}, { masked: false })
  const usual = presetSettings('a2c', 'CartPole-v1', { modules: [module] })
  const algorithm = { ...usual.algorithm, hyperparameters: { ...usual.algorithm.hyperparameters, environments: 1 } }
  const aborting = new AbortController()
  const starting = startLearnerThread({ ...usual, algorithm, environment: { id, options: {} } }, aborting.signal)
  while (!existsSync(join(folder, 'resetting'))) await Promise.race([sleep(10), starting])
  aborting.abort(new Error('enough'))
  await sleep(0)
  writeFileSync(join(folder, 'aborted'), '')
  await assert.rejects(starting, { message: 'enough' })
  assert.ok(existsSync(join(folder, 'closed')))
})
