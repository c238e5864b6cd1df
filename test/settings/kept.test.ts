/** A continued run keeps its settings, and the user is told of each given one that it does not have. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tellKeptSettings } from '../../src/daemon/warnings/kept-settings.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import type { Space } from '../../src/envs/contract/types.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { presetNames } from '../../src/learn/presets.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { RUN_FLAGS } from '../../src/settings/flag-table.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'

type Flags = Readonly<Record<string, unknown>>

function custom(id: string, actionSpace: Space): string {
  const seen = { observation: new Float32Array(3), info: {} }
  const step = () => ({ ...seen, reward: 1, terminated: true, truncated: false })
  registerEnv(id, () => ({ observationSpace: boxSpace([3], 0, 1), actionSpace, reset: () => seen, step }))
  return id
}

const resolved = (flags: Flags) => resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })

function planned(flags: Flags) {
  const { run } = resolved(flags)
  assert.ok('newRun' in run)
  return { ...planRun(run.newRun, seededRandom(1, 'nonce'), 'creator'), initialDigest: '' }
}

/** The events of a command with the flags `again`, which continues the run that the flags `created` made. */
function told(created: Flags, again: Flags): string {
  const lines: string[] = []
  const settings = resolved({ ...again, continue: true })
  tellKeptSettings(planned(created), {
    settings,
    warn: (_, message) => lines.push(`warning: ${message}`),
    emit: (event) => lines.push(`${event.event}: ${'message' in event && event.message}`),
  })
  return lines.join('\n')
}

const CHANGED: readonly Flags[] = [
  { env: 'Acrobot-v1' },
  { algo: 'a2c' },
  { seed: 2 },
  { name: 'other' },
  { strategy: 'pairwise' },
  { expect: 4 },
  { partner: 'ring' },
  { partner: 'graph:0-1 1-2' },
  { server: '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA', strategy: 'server' },
  { codec: 'int8' },
  { codec: 'subset:0.10' },
  { period: 7 },
  { period: 'auto' },
  { moments: 'reset' },
  { outer: 'nesterov' },
  { outer: 'rounds' },
  { robust: 'median' },
  { search: true },
  { 'share-experience': 0.1, algo: 'apex' },
  { 'share-experience': 'all', algo: 'apex' },
  ...['gamma=0.5', 'n_steps=64', 'horizonSteps=777', 'rateCap=3'].map((one) => ({ set: [one] })),
  { set: ['shrink=3'], algo: 'ppo' },
]

test('each changed setting of a run gets a warning, and a repeated or shortened command gets nothing', () => {
  for (const flags of CHANGED) {
    const [name] = Object.keys(flags)
    assert.match(
      told(name === 'share-experience' ? { algo: 'apex' } : {}, flags),
      new RegExp(`^warning: .*${name === 'set' ? '' : `--${name}`} is .* there and .* here`),
      name,
    )
    assert.deepEqual([told(flags, flags).replace(/^note: .* --expect is not applied again.$/, ''), told(flags, {})], ['', ''], name)
  }
  assert.equal(
    told({ codec: 'int8', set: ['gamma=0.9'] }, { codec: 'f32', set: ['gamma=0.5'] }),
    'warning: The run in the data folder can only continue with its own settings: --codec is int8 there and f32 here, and gamma is 0.9 there and 0.5 here. Leave the given ones out, or train with them in another --data-dir.',
  )
  assert.match(told({ outer: 'rounds' }, { cooperation: 'gossip' }), /--cooperation is auto there and gossip here/)
  for (const flags of [{ cooperation: 'gossip' }, { outer: 'none' }, { 'share-experience': 'all' }, { 'share-experience': 'none' }])
    assert.equal(told(flags, flags), '')
  // A new flag of the run needs a comparison. Other demonstrations are refused by the daemon.
  const others = ['cooperation', 'init-from', 'preset', 'demonstrations', 'usual-period']
  assert.deepEqual(
    Object.keys(RUN_FLAGS).filter((name) => !others.includes(name) && !CHANGED.some((flags) => name in flags)),
    [],
  )
})

test('settings that only shape a new run get a note, because a service repeats them', () => {
  assert.equal(
    told({ expect: 4 }, { 'init-from': 'policy.safetensors', expect: 4, set: ['memory=8'] }),
    'note: The run in the data folder continues as it was created, so --init-from, --expect and memory are not applied again.',
  )
})

test('a preset gets a warning if, and only if, the run was created from another', () => {
  const [arm, lever] = [custom('Arm-v0', boxSpace([2], -1, 1)), custom('Lever-v0', { kind: 'discrete', n: 2 })]
  const tasks = [
    ...['CartPole-v1', lever].flatMap((env) => ['ppo', 'a2c', 'a3c', 'impala', 'apex'].map((algo) => ({ env, algo }))),
    ...['Pendulum-v1', arm].flatMap((env) => ['ppo', 'sac'].map((algo) => ({ env, algo }))),
  ]
  const wrong: string[] = []
  for (const task of tasks) {
    const names = presetNames(task.algo, task.env)
    for (const until of ['steps=500', 'steps=10000000'])
      for (const [stored, preset] of names.flatMap((one) => names.map((other) => [one, other]))) {
        const [there, here] = [stored, preset].map((name) => JSON.stringify(planned({ ...task, until, preset: name }).algorithm))
        const isOther = there !== here
        if (told({ ...task, until, preset: stored }, { ...task, preset }).includes('--preset') !== isOther)
          wrong.push(`${task.env} ${task.algo} ${until}: ${stored}, then ${preset}`)
      }
  }
  assert.deepEqual(wrong, [])
})

test('the warning of a preset does not claim that the user chose the stored one', () => {
  const env = custom('Arm-v1', boxSpace([2], -1, 1))
  assert.match(told({ env }, { env, preset: 'classic' }), /: its hyperparameters are closer to --preset modern than to --preset classic\./)
  assert.match(told({ env, preset: 'classic' }, { env, preset: 'default' }), /closer to --preset classic than to --preset default\./)
})
