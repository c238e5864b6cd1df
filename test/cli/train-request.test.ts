/** The keywords of `grapevine.train` as flags. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { preset } from '../../src/learn/presets.ts'
import { callOf, type TrainRequest } from '../../src/session/train/request.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import type { Manifest } from '../../src/wire/manifest.ts'

function call(keywords: TrainRequest['keywords'], more: Partial<TrainRequest> = {}) {
  return callOf({ env: 'CartPole-v1', set: [], threshold: null, dataDir: '/run', steps: 5_000, join: null, keywords, ...more }, null)
}

function resolved(keywords: TrainRequest['keywords'], more: Partial<TrainRequest> = {}) {
  const { settings: flags, faults } = call(keywords, more).flags
  const settings = resolveSettings({ command: 'start', addresses: [], flags, faults, file: null, randomSeed: 1 })
  assert.ok('newRun' in settings.run)
  return { ...settings, ...settings.run.newRun }
}

test("a keyword is a hyperparameter under any library's name, or a flag", () => {
  const given = { n_epochs: 3, num_envs: 2, rollout_length: 16, finalClipRange: 0.1, lambda_: 0.5, layers: [8], eval_every: 9, http: false }
  const { hyperparameters, algorithm, layers, evalEvery, http } = resolved(given)
  const { epochs, environments, rolloutLength, finalClipRange, lambda } = hyperparameters
  assert.deepEqual([epochs, environments, rolloutLength, finalClipRange, lambda], [3, 2, 16, 0.1, 0.5])
  assert.deepEqual([algorithm, layers, evalEvery, http], ['ppo', [8], 9, null])
  assert.equal(resolved({ gamma: 0.9 }).algorithm, 'ppo')
})

test('schedules end with the steps, unless those are the limit of a goal or a horizon is given', () => {
  const calls = [{}, { horizon_steps: 70_000 }, { until: 'solved' }].map((keywords) => resolved(keywords))
  calls.push(resolved({}, { steps: null, totalSteps: 9_000 }))
  assert.deepEqual(
    calls.map(({ horizonCounts }) => horizonCounts),
    ['peer', undefined, undefined, 'total'],
  )
  assert.deepEqual(
    calls.map(({ horizonSteps, until }) => [horizonSteps, until]),
    [
      [5_000, { kind: 'steps', steps: 5_000 }],
      [70_000, { kind: 'steps', steps: 5_000 }],
      [preset('ppo', 'CartPole-v1').horizonSteps, { kind: 'solved', steps: 5_000 }],
      [9_000, { kind: 'total', total: 9_000 }],
    ],
  )
})

test('schedules end with the minutes, or with the steps if those come first', () => {
  const calls = [
    resolved({}, { steps: null, minutes: 2 }),
    resolved({ until: 'minutes=2' }),
    resolved({ deterministic: true }, { minutes: 2 }),
    resolved({ until: 'solved' }, { steps: null, minutes: 2 }),
  ]
  assert.deepEqual(
    calls.map(({ horizonSeconds, horizonCounts, until }) => [horizonSeconds, horizonCounts, until]),
    [
      [120, undefined, { kind: 'minutes', minutes: 2 }],
      [120, 'peer', { kind: 'steps', steps: 5_000, minutes: 2 }],
      [undefined, 'peer', { kind: 'steps', steps: 5_000, minutes: 2 }],
      [undefined, undefined, { kind: 'solved', minutes: 2 }],
    ],
  )
})

test('a call that continues a run trains for so many more minutes', () => {
  const until = (horizonSeconds: number) => {
    const manifest = { algorithm: { id: 'ppo', horizonSteps: 9, horizonSeconds } } as Manifest
    const request = { env: 'CartPole-v1', set: [], threshold: null, dataDir: '/run', steps: null, minutes: 2, join: null, keywords: {} }
    return callOf(request, { manifest, steps: 1, totalSteps: 1, runMs: 90_000 }).flags.settings.until
  }
  // A limit below the horizon counts from the start of the process.
  assert.deepEqual([until(120), until(600)], ['minutes=3.5', 'minutes=2'])
})

test('a joiner keeps what is its own, and leaves the rest to the run', () => {
  const { flags, ignored } = call({ seed: 1, gamma: 0.9, cores: 1, checkpoint_seconds: 5 }, { join: ['127.0.0.1:1'] })
  assert.deepEqual(ignored, ['seed', 'gamma'])
  assert.deepEqual(flags.settings, {
    'checkpoint-replay': true,
    cores: 1,
    until: 'steps=5000',
    'data-dir': '/run',
    set: ['checkpointSeconds=5'],
  })
})

test('a limit beside a goal or a plateau leaves the horizon open, in train, its settings file and start', () => {
  const task = { env: 'CartPole-v1', algo: 'ppo', preset: 'modern', threshold: 1 }
  const horizonOf = (flags: Readonly<Record<string, unknown>>) => {
    const { run } = resolveSettings({ command: 'start', addresses: [], flags: { ...flags, ...task }, file: null, randomSeed: 1 })
    assert.ok('newRun' in run)
    return [run.newRun.horizonOpen, run.newRun.horizonSteps, run.newRun.horizonCounts, run.newRun.horizonSeconds]
  }
  const open = horizonOf({})
  assert.equal(open[0], true)
  const request = { env: task.env, set: [], threshold: null, dataDir: '/run', steps: null, join: null, keywords: {} }
  for (const until of ['plateau', 'solved']) {
    for (const limit of ['steps=5M', 'total=5M', 'minutes=480']) assert.deepEqual(horizonOf({ until: `${until},${limit}` }), open)
    for (const limit of [{ steps: 5e6 }, { totalSteps: 5e6 }, { minutes: 480 }]) {
      const config = { path: 'run.yaml', flags: { until: `${until},steps=9M` }, set: {} }
      assert.deepEqual(horizonOf(callOf({ ...request, ...limit, keywords: { until } }, null).flags.settings), open)
      assert.deepEqual(horizonOf(callOf({ ...request, ...limit }, null, config).flags.settings), open)
    }
  }
})
