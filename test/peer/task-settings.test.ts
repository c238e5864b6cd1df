/** Wrappers and networks as settings: written on the command line, in a file, or taken from what --dry-run printed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parse, stringify } from 'yaml'
import { planRun } from '../../src/peer/joining/create.ts'
import { derivedOf } from '../../src/settings/derived.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { GrapevineError } from '../../src/util/errors.ts'
import { seededRandom } from '../../src/util/random.ts'

function resolve(flags: Readonly<Record<string, unknown>>, values: unknown = {}) {
  const settings = resolveSettings({ command: 'start', addresses: [], flags, file: { path: 'run.yaml', values }, randomSeed: 77 })
  assert.ok('newRun' in settings.run)
  return { settings, found: settings.run.newRun, manifest: planRun(settings.run.newRun, seededRandom(1), 'this peer') }
}

test('a horizon that the end of a run implies counts the same steps, also from a printed file', () => {
  const horizon = ({ manifest: { algorithm } }: ReturnType<typeof resolve>) => [algorithm.horizonSteps, algorithm.horizonCounts]
  for (const [until, counts] of [
    ['steps=9k', 'peer'],
    ['total=9k', 'total'],
  ]) {
    const flags = { env: 'Acrobot-v1', algo: 'impala', until }
    const first = resolve(flags)
    const again = resolve({}, settingsIn(first))
    assert.deepEqual([horizon(first), horizon(again), again.settings.until], [[9_000, counts], [9_000, counts], first.settings.until])
    const set = { horizonSteps: 9_000 }
    for (const given of [resolve({ ...flags, set }), resolve({ set }, settingsIn(first, set))])
      assert.deepEqual(horizon(given), [9_000, undefined])
  }
  assert.match(told({ set: 'horizonCounts=all' }), /must be peer or total/)
  assert.match(told({ search: true, until: 'total=9k' }), /--set horizonSteps=N/)
})

test('schedules end at the minutes of a run, or never, unless something else is chosen; also from a printed file', () => {
  const horizon = ({ manifest: { algorithm } }: ReturnType<typeof resolve>) => {
    const { id: _, hyperparameters: __, ...fields } = algorithm
    return fields
  }
  const [steps, timed] = [{ horizonSteps: 1_000_000 }, { horizonSteps: 1_000_000, horizonSeconds: 28_800 }]
  const open = { ...steps, horizonOpen: true }
  for (const [flags, expected] of [
    [{ until: 'minutes=480' }, timed],
    [{ until: 'minutes=480,total=9k' }, { horizonSteps: 9_000, horizonCounts: 'total', horizonSeconds: 28_800 }],
    [{}, open],
    [{ until: 'solved,minutes=480' }, open],
    [{ until: 'minutes=480', deterministic: true }, open],
    [{ until: 'minutes=480', preset: 'classic' }, steps],
    [{ preset: 'classic' }, steps],
    [{ until: 'minutes=480', set: { horizonSteps: 9_000 } }, { horizonSteps: 9_000 }],
    [{ set: { horizonOpen: false } }, steps],
  ] as const) {
    const first = resolve({ env: 'Acrobot-v1', algo: 'impala', ...flags })
    assert.deepEqual([horizon(first), horizon(resolve({}, settingsIn(first)))], [expected, expected], JSON.stringify(flags))
  }
  assert.match(told({ deterministic: true, set: 'horizonSeconds=60' }), /follows the clock/)
  assert.match(told({ search: true, set: 'horizonOpen=true' }), /does not go with --search/)
  assert.match(told({ set: ['horizonOpen=true', 'horizonSeconds=60'] }), /without a budget/)
})

function told(flags: Readonly<Record<string, unknown>>): string {
  try {
    resolve(flags)
  } catch (error) {
    if (error instanceof GrapevineError) return error.message
  }
  return assert.fail('no fault was found')
}

test('--set takes wrappers, frames, layers and convolutions, and a file has them as lists', () => {
  const set = ['wrappers=normaliseObservations:clip=5,normaliseRewards', 'frameStack=2', 'layers=32,16', 'gamma=0.9']
  const { manifest } = resolve({ env: 'Pendulum-v1', algo: 'ppo', set })
  assert.deepEqual(manifest.wrappers, [
    { id: 'normaliseObservations', options: { clip: 5 } },
    { id: 'normaliseRewards', options: { gamma: 0.9 } },
    { id: 'frameStack', options: { frames: 2 } },
  ])
  assert.deepEqual(manifest.network.input, [6])
  assert.deepEqual(
    manifest.network.heads[0]!.layers.map((layer) => 'units' in layer && layer.units),
    [32, 16],
  )
  const listed = {
    set: {
      wrappers: [{ id: 'normaliseObservations', options: { clip: 5 } }, 'normaliseRewards'],
      frameStack: 2,
      layers: [32, 16],
      gamma: 0.9,
    },
  }
  assert.deepEqual(resolve({ env: 'Pendulum-v1', algo: 'ppo' }, listed).manifest, manifest)
  const convolved = resolve({ env: 'MinAtar/Breakout-v0', algo: 'ppo', set: ['convolutions=8x3/2,32', 'layers=none'] }).manifest.network
  assert.deepEqual(
    convolved.torso.map(({ kind }) => kind),
    ['conv', 'dense'],
  )
  assert.deepEqual(resolve({ env: 'Pendulum-v1', algo: 'ppo', set: 'wrappers=none' }).manifest.wrappers, [])
})

test('what makes no sense is refused in a sentence, before anything starts', () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [
      'wrappers=normalizeObservations',
      /^wrappers \(--set\) names no wrapper known here: "normalizeObservations"; did you mean normaliseObservations\?$/,
    ],
    ['wrappers=frameStack:frames', /^wrappers \(--set\) must be written like "normaliseObservations,frameStack:frames=4", or none, not /],
    ['wrappers=rescaleAction', /^The wrapper rescaleAction is for continuous actions, and this environment's are discrete\.$/],
    ['layers=big', /^layers \(--set\) must be written like "128,128", or none, not "big"\.$/],
    ['layers=0', /^layers \(--set\) must be written like /],
    ['frameStack=0', /^frameStack \(--set\) must be a whole number from 1 to 64, not 0\.$/],
    ['convolutions=8x3', /^convolutions \(--set\) are for image observations, and the observations of this environment have none\.$/],
    [
      'convolutions=32x',
      /^convolutions \(--set\) must be written like "16x8\/4,32x4\/2,256" \(filters x kernel \/ stride, then dense layers\), not "32x"\.$/,
    ],
  ]
  for (const [set, message] of cases) {
    assert.match(told({ set }), message, set)
  }
})

test('a task that nobody tuned has the horizon of --until; what was tuned keeps its own', () => {
  const horizon = (flags: Readonly<Record<string, unknown>>) => resolve(flags).found.horizonSteps
  assert.equal(horizon({ env: 'Acrobot-v1', algo: 'impala', until: 'steps=30000' }), 30_000)
  assert.equal(horizon({ env: 'Acrobot-v1', algo: 'impala', until: 'steps=30000', set: 'horizonSteps=7' }), 7)
  assert.equal(horizon({ until: 'steps=30000' }), 20_000)
})

test('what --dry-run printed is a settings file that founds the same run', () => {
  const cases: readonly Readonly<Record<string, unknown>>[] = [
    {},
    { env: 'Pendulum-v1', set: ['layers=32', 'env.maxEpisodeSteps=50', 'minPeriodMs=0'], until: 'minutes=5', lan: true, 'no-mdns': true },
    { env: 'LunarLander-v3', strategy: 'server', period: 'auto', outer: 'nesterov', http: '[::1]:9000', 'max-memory': '1GiB' },
    { env: 'CartPole-v1', algo: 'apex', 'share-experience': 0.1, moments: 'averaged', metrics: 'csv', seed: 5, name: 'x', until: 'solved' },
    { env: 'MinAtar/Breakout-v0', algo: 'ppo', preset: 'swarm', 'no-http': true, nice: 3, 'eval-every': 10_000, 'checkpoint-replay': true },
    { rendezvous: 'head:4001', 'swarm-key': 'swarm.key' },
    { env: 'CartPole-v1', continue: true, until: 'solved,steps=100k' },
  ]
  for (const flags of cases) {
    const { settings, manifest } = resolve({ seed: 3, ...flags })
    const { run: _, typed: _typed, ...local } = settings
    const printed = parse(
      stringify(
        { manifest, settings: local, derived: derivedOf(settings, { flags: { seed: 3, ...flags }, file: null }) },
        { aliasDuplicateObjects: false },
      ),
    )
    const again = resolve({}, settingsIn(printed))
    assert.deepEqual(again.manifest, manifest)
    const { run: __, typed: _typedAgain, ...localAgain } = again.settings
    // The print does not name the preset, so its number of environments counts as given.
    assert.deepEqual(localAgain, flags.preset === undefined ? local : { ...local, chosen: ['environments'] })
  }
  assert.deepEqual(settingsIn({ env: 'CartPole-v1' }), { env: 'CartPole-v1' })
})
