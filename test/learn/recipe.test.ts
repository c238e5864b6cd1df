/** The defaults solve the problem that the environment states, and explore with correlated noise. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ABLATIONS } from '../../scripts/bench/small/ablations.ts'
import { applied } from '../../scripts/bench/small/patched.ts'
import { TASKS } from '../../scripts/bench/small/tasks.ts'
import { watchEnvironmentHints } from '../../src/daemon/warnings/environment-hints.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { CorrelatedNoise } from '../../src/learn/collect/correlated-noise.ts'
import { createLearner } from '../../src/learn/learner.ts'
import type { Progress } from '../../src/ports/learner.ts'
import { standardNormal } from '../../src/util/normal.ts'
import { seededRandom } from '../../src/util/random.ts'
import { presetSettings } from '../support/preset-settings.ts'
import { defaultSettings, greedyReturn, trained } from '../support/tank.ts'

async function learned(name: string, steps: number) {
  const { make, maxEpisodeSteps = null, evaluatedSteps = maxEpisodeSteps } = TASKS[name]!
  registerEnv(`Toy/${name}`, { make, maxEpisodeSteps })
  const settings = defaultSettings('ppo', { id: `Toy/${name}`, options: {} }, steps)
  const learner = await trained(settings)
  const greedy = await greedyReturn(learner, settings, { maxEpisodeSteps: evaluatedSteps })
  const { hints = {}, statistics } = learner.progress(false, null)
  learner.dispose()
  return { greedy, hints: Object.keys(hints), lambda: statistics['train/gae_lambda']! }
}

test('a fall that is reported as truncated is still avoided, and gets a hint', async () => {
  const { greedy, hints } = await learned('Truncated', 20_000)
  assert.ok(greedy >= 150, String(greedy))
  assert.deepEqual(hints, ['truncations_vary'])
})

test('the hour of the day is no deadline: the battery earns at least 1.5 a day for a month', async () => {
  const { greedy, hints } = await learned('Hours', 10_000)
  assert.ok(greedy >= 30 * 1.5, String(greedy))
  assert.deepEqual(hints, [])
})

test('lambda falls where rewards are immediate', async () => {
  const { lambda } = await learned('Dispatch', 15_000)
  assert.ok(lambda < 0.85, String(lambda))
})

test('a hint is printed once, and not for truncations that crashes explain', () => {
  const printed = (restarts: number) => {
    const warnings: string[] = []
    const progress: Partial<Progress> = { hints: { truncations_vary: 'varies.' }, actors: { restarts, lastFault: '' } }
    const onProgress = (listener: (progress: Progress) => void) => {
      for (let i = 0; i < 2; i++) listener(progress as Progress)
      return () => undefined
    }
    watchEnvironmentHints({ onProgress }, { warn: (code, message) => warnings.push(`${code}: ${message}`) })
    return warnings
  }
  assert.deepEqual([printed(0), printed(3)], [['truncations_vary: The environment varies.'], []])
})

test('correlated noise has a variance of 1, and the autocorrelation of its formula', () => {
  const [noise, random] = [new CorrelatedNoise({ noiseCorrelation: 0.5, noiseSteps: 5 }, 1), seededRandom(1)]
  const values = Array.from({ length: 100_000 }, () => noise.next(0, standardNormal(random)))
  // With r = 0.8, lag k has 0.5 r^k + 0.5 * 0.6 r^(k - 1).
  for (const [lag, expected] of [1, 0.7, 0.56].entries()) {
    const found = values.reduce((sum, value, i) => sum + value * values.at(i - lag)!, 0) / values.length
    assert.ok(Math.abs(found - expected) < 0.02, `${found} at lag ${lag}`)
  }
})

for (const [algorithm, given] of [
  ['ppo', {}],
  ['ppo', { policyLag: 1 }],
  ['a2c', {}],
  ['sac', { learningStarts: 400, batchSize: 8 }],
] as const)
  test(`${algorithm} with ${JSON.stringify(given)} acts with correlated noise, and resumes bit for bit`, async () => {
    const settingsWith = (noiseCorrelation: number) =>
      algorithm === 'a2c'
        ? {
            ...presetSettings(algorithm, 'Pendulum-v1'),
            algorithm: { id: algorithm, hyperparameters: { noiseCorrelation }, horizonSteps: 500 },
          }
        : defaultSettings(algorithm, { id: 'Pendulum-v1', options: {} }, 500, { ...given, noiseCorrelation }, { layers: [8] })
    const all = [await trained(settingsWith(0.9)), await createLearner(settingsWith(0.9)), await trained(settingsWith(0))] as const
    all[1].restoreState(all[0].saveState({ replay: true }))
    for (const learner of all) for (let i = 0; i < 3; i++) learner.update()
    const [first, resumed, white] = all.map((learner) => learner.saveState({ replay: true }))
    assert.deepEqual(resumed, first)
    assert.notDeepEqual(white!.parameters, first!.parameters)
    for (const learner of all) learner.dispose()
  })

test('every ablation still fits the sources, and uses no unseen task', () => {
  for (const { patch, tasks } of Object.values(ABLATIONS)) {
    if (patch) assert.doesNotThrow(() => applied(patch))
    for (const task of tasks) assert.equal(TASKS[task.split('/')[0]!]!.isUnseen, undefined)
  }
})
