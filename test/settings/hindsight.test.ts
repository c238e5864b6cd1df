/** Which runs get hindsight replay, and what their learners do with it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { registerOwnModule } from '../../src/envs/loading/own-module.ts'
import { requireProposed } from '../../src/peer/joining/proposed.ts'
import { dryRun } from '../../src/session/dry-run.ts'
import { forGoalPolicy } from '../../src/settings/alternatives.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { advanced, learnerOf, planned, tollModule } from './hindsight-fixtures.ts'

const tollEnv = await registerOwnModule(tollModule)
const CONTINUOUS = 'env.continuous=true'
const ZOO_ENTRY = [
  ...['policy=MultiInputPolicy', 'n_timesteps=20000', 'normalize=true', 'replay_buffer_class=HerReplayBuffer'],
  "replay_buffer_kwargs=dict(goal_selection_strategy='future', n_sampled_goal=4)",
]

test('goals select the algorithm and hindsight replay, unless it is turned off, and a printed run is read back', () => {
  for (const [set, flags, algorithm, isOn] of [
    [[], {}, 'apex', true],
    [[CONTINUOUS], {}, 'sac', true],
    [[CONTINUOUS, ...ZOO_ENTRY], { algo: 'sac' }, 'sac', true],
    [['hindsight=false'], {}, 'ppo', false],
    [['hindsight=false'], { algo: 'dqn' }, 'apex', false],
    [[], { preset: 'classic' }, 'ppo', false],
  ] as const) {
    const { settings, newRun, manifest } = planned([...set], flags)
    assert.deepEqual(
      [manifest.algorithm.id, manifest.algorithm.hyperparameters.hindsight ?? false, newRun.hindsightWarning],
      [algorithm, isOn, undefined],
    )
    assert.deepEqual(planned([], {}, settingsIn(JSON.parse(dryRun(settings, { flags: {}, file: null }, true)), {})).manifest, manifest)
  }
  assert.deepEqual(planned(['hindsight=true'], { algo: 'dqn' }).manifest, planned().manifest)
})

test('SAC replays more where observations are large, but for what is given', () => {
  const sizes = (set: string[], flags = {}) => {
    const { algorithm, network } = planned([CONTINUOUS, ...set], flags).manifest
    const { updatesPerStep, batchSize, learningStarts, hindsight } = algorithm.hyperparameters
    return [updatesPerStep, batchSize, learningStarts, network.torso.length, hindsight]
  }
  assert.deepEqual(sizes([]), [0.125, 128, 1_000, 2, true])
  assert.deepEqual(sizes(['env.bits=9']), [0.4, 256, 10_000, 3, true])
  assert.deepEqual(sizes(['env.bits=9', 'batch_size=128', 'layers=8'], { until: ['steps=20000'] }), [0.4, 128, 2_000, 1, true])
  assert.deepEqual(sizes(['env.bits=9', 'hindsight=true'], { preset: 'classic' }), [1, 256, 1_000, 2, true])
})

test('outliers are screened, except with the classic preset, which has the same hyperparameters for Ape-X', () => {
  const [usual, classic] = [planned().manifest, planned(['hindsight=true'], { preset: 'classic' }).manifest]
  assert.deepEqual([usual.wrappers, classic.wrappers], [[{ id: 'screenOutliers', options: {} }], []])
  assert.deepEqual(classic.algorithm.hyperparameters, usual.algorithm.hyperparameters)
})

test('an obstacle is a warning, and an error where hindsight replay was asked for', () => {
  for (const [set, flags, message] of [
    [['env.penalty=0.5'], {}, /computeReward gives -1 where step 1 gave -1.5/],
    [[], { algo: 'ppo' }, /it needs apex here, and ppo was chosen/],
    [['frameStack=2'], {}, /the wrapper frameStack changes goals/],
  ] as const) {
    assert.match(planned([...set], flags).newRun.hindsightWarning!, message)
    assert.throws(() => planned([...set, 'hindsight=true'], flags), { code: 'hindsight', message })
  }
  assert.match(planned(['n_epochs=2']).newRun.hindsightWarning!, /apex here, which does not accept the given settings/)
  assert.throws(() => planned(['nStep=0']), /nStep of apex must be/)
  assert.throws(() => planned(['hindsight=4']), /must be true or false/)
  assert.throws(() => planned(['hindsight=true'], { env: 'CartPole-v1' }), /it needs a single agent, achieved_goal and desired_goal/)
})

test('runs and policies without hindsight replay continue without it', () => {
  const { newRun, settings } = planned([], { algo: 'dqn' })
  assert.doesNotThrow(() => requireProposed(planned(['hindsight=false'], { algo: 'dqn' }).manifest, { newRun }, settings))
  assert.equal(forGoalPolicy(planned().newRun, planned([], { algo: 'ppo' }).manifest).algorithm, 'ppo')
  assert.equal(forGoalPolicy(newRun, planned().manifest), newRun)
  const { manifest: stacking } = planned(['frameStack=2'], { algo: 'dqn' })
  assert.match(forGoalPolicy(newRun, stacking).hindsightWarning!, /the wrapper frameStack/)
  assert.throws(() => forGoalPolicy(planned(['hindsight=true']).newRun, stacking), { code: 'hindsight' })
})

test('a learner resumes bit for bit with its replay buffer, and learns again without it', async () => {
  for (const kind of ['nStep=3', CONTINUOUS]) {
    const set = [kind, 'learningStarts=100', 'replayCapacity=150', 'batchSize=16', 'layers=8']
    const [whole, resumed, emptied] = [advanced(await learnerOf(set), 21), await learnerOf(set), await learnerOf(set)]
    resumed.restoreState(structuredClone(whole.saveState({ replay: true })))
    emptied.restoreState(structuredClone(whole.saveState({ replay: false })))
    assert.deepEqual(advanced(resumed, 50).saveState({ replay: true }), advanced(whole, 50).saveState({ replay: true }))
    assert.ok(advanced(emptied, 50).steps > whole.steps)
  }
})

test('a goal that never varies is normalised by the spread of the achieved ones', async () => {
  const [moments] = advanced(await learnerOf([CONTINUOUS]), 1).normalisers().all
  assert.ok(moments!.m2.every((sum) => sum / moments!.count > 0.1))
})

test('actor threads hand over the observations in which episodes terminate', async () => {
  const learner = advanced(await learnerOf(['env.bits=2'], 1), 5)
  const { statistics, steps } = learner.progress(false, null)
  learner.dispose()
  assert.ok(statistics['replay/size']! >= 1.5 * steps)
})

test('computeReward gets the infos of training, also from actor threads, in an instance that does not train', async () => {
  for (const actors of [0, 1]) {
    const learner = advanced(await learnerOf(['hindsight=true'], actors, { env: tollEnv }), 20)
    const { goalWarning, statistics } = learner.progress(false, null)
    learner.dispose()
    assert.deepEqual([goalWarning, statistics['train/skipped_updates']], [undefined, 0])
  }
})

test('a penalty that only appears during training is reported', async () => {
  const { goalWarning } = advanced(await learnerOf(['env.lateToll=20'], 0, { env: tollEnv }), 20).progress(false, null)
  assert.equal(goalWarning?.stopped, false)
})
