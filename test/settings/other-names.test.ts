/** Stable-Baselines3's and CleanRL's names give the very run that ours do, from every source of settings. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALGORITHMS, algorithmNamed } from '../../src/learn/algorithms/registry.ts'
import { scaledIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { resolveSimulation } from '../../src/sim/options.ts'

type Values = Readonly<Record<string, unknown>>

function run(flags: Values, values?: Values) {
  const file = values === undefined ? null : { path: 'run.yaml', values }
  const { run: chosen } = resolveSettings({ command: 'start', addresses: [], flags, file, randomSeed: 1 })
  assert.ok('newRun' in chosen)
  const { asked: _, ...proposed } = chosen.newRun
  return proposed
}

test('each library’s names give the same run as ours', () => {
  const cases: readonly (readonly [Values, theirs: string, ours: string])[] = [
    [
      { algo: 'a2c' },
      'learning_rate=0.001 n_steps=7 ent_coef=0.1 normalize_advantage=true',
      'learningRate=0.001 rolloutLength=7 entropyCoefficient=0.1 normaliseAdvantages=true',
    ],
    [
      { algo: 'ppo' },
      'n_envs=2 n_epochs=3 clip_range=0.1 normalize_advantage=false',
      'environments=2 epochs=3 clipRange=0.1 normaliseAdvantages=never',
    ],
    [
      { algo: 'ppo' },
      'num-steps=32 minibatch_size=16 clip_coef=0.3 update_epochs=2',
      'rolloutLength=32 batchSize=16 clipRange=0.3 epochs=2',
    ],
    [{ algo: 'apex' }, 'buffer_size=5000 n_steps=5 learning_starts=10', 'replayCapacity=5000 nStep=5 learningStarts=10'],
    [{ algo: 'sac', env: 'Pendulum-v1' }, 'tau=0.02 target_entropy=auto', 'targetShare=0.02 targetEntropy=null'],
  ]
  for (const [flags, theirs, ours] of cases) {
    const expected = run({ ...flags, set: ours.split(' ') })
    assert.deepEqual(run({ ...flags, set: theirs.split(' ') }), expected)
    assert.deepEqual(run(flags, { set: theirs.split(' ') }), expected)
  }
  const simulated = (set: Values) => JSON.stringify(resolveSimulation({ set }), (key, value) => (key === 'asked' ? undefined : value))
  assert.equal(simulated({ n_steps: 7 }), simulated({ rolloutLength: 7 }))
})

test('dqn means apex', () => {
  assert.deepEqual(run({ algo: 'DQN' }), run({ algo: 'apex' }))
})

test('two names with different values are an error, unless one is a flag and the other in a file', () => {
  assert.throws(() => run({ set: ['learningRate=0.1', 'learning_rate=0.2'] }), {
    code: 'hyperparameter',
    message: /learningRate=0\.1 and learning_rate=0\.2 \(--set\) give the hyperparameter learningRate two different values/,
  })
  assert.equal(run({ set: ['n_steps=9', 'num_steps=9'] }).hyperparameters.rolloutLength, 9)
  assert.equal(run({ set: 'n_steps=9' }, { set: { rolloutLength: 4 } }).hyperparameters.rolloutLength, 9)
  assert.equal(run({ set: 'rolloutLength=9' }, { set: { n_steps: 4 } }).hyperparameters.rolloutLength, 9)
})

test('a name whose meaning differs is refused, with what to set instead', () => {
  for (const [flags, message] of [
    [{ algo: 'dqn', set: 'tau=0.5' }, /tau \(the target network is a full copy/],
    [{ algo: 'sac', env: 'Pendulum-v1', set: 'ent_coef=0.1' }, /set targetEntropy/],
  ] as const) {
    assert.throws(() => run(flags), { code: 'hyperparameter', message })
  }
})

test('over a printed run, the final learning rate follows the first under either name', () => {
  const schedules = { learningRate: 0.01, finalLearningRate: 0.001 }
  const printed = { manifest: { algorithm: { id: 'a2c', hyperparameters: schedules } }, derived: { schedules } }
  assert.deepEqual(scaledIn(printed, { learning_rate: 0.02 }), { finalLearningRate: 0.002 })
})

test('no name has two meanings in one algorithm', () => {
  for (const { id, hyperparameters, conversions = [] } of ALGORITHMS.map(algorithmNamed)) {
    const accepted = Object.entries(hyperparameters).flatMap(([name, { sb3 = name, cleanRl = name }]) => [...new Set([name, sb3, cleanRl])])
    const all = [...accepted, ...conversions.flatMap(({ names }) => names)]
    assert.equal(new Set(all).size, all.length, id)
  }
})
