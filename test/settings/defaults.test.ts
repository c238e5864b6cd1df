/** Giving any flag its default value changes no manifest of a new run: for every algorithm and kind of environment, alone and beside other flags. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { declareAgent } from '../../src/envs/loading/program/task.ts'
import { ALGORITHMS } from '../../src/learn/algorithms/registry.ts'
import { resolveHyperparameters } from '../../src/learn/hyperparameters.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { planProgramRun } from '../../src/peer/joining/program-run.ts'
import { withTimes } from '../../src/peer/joining/timed.ts'
import type { ProgramOffer } from '../../src/ports/program.ts'
import { FLAGS } from '../../src/settings/flag-table.ts'
import { SETTING_NAMES } from '../../src/settings/flags.ts'
import { EXTRA_ASSIGNMENTS } from '../../src/settings/new-run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { custom } from '../support/one-step.ts'
import { examplePeerId } from '../support/peer-ids.ts'
import { SPEC } from '../support/program.ts'

type Values = Readonly<Record<string, unknown>>

const SELF = examplePeerId(1)
const SLOW = { stepMs: 5, collecting: 0.9, bytesPerSecond: 4_000, partBytes: 2_000 }

/** Flags and names of `--set` whose absence no value stands for. The `network` of `--set` covers `layers` and `convolutions`. */
const WITHOUT_DEFAULT =
  `accept expect init-from demonstrations rendezvous hosts requirements include exclude announce metrics nice network swarm-key allow max-memory until threshold
  eval-every program trialEpisodes layers criticLayers criticOnly normalize policy env_wrapper n_timesteps convolutions maxStepsPerSecond
  horizonSeconds planned-peers local-peers eval-env maxRows observationLayout usual-period run-options run-single index-group env-vars
  baseline local-rank`.split(/\s+/)

async function planned(flags: Values, program: ProgramOffer | null) {
  const asked = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 7, program })
  const settings = await withTimes(asked, async () => SLOW)
  const { run } = settings
  assert.ok('newRun' in run || 'program' in run)
  return {
    settings,
    manifest: 'newRun' in run ? planRun(run.newRun, seededRandom(1), SELF) : planProgramRun(run.program, seededRandom(1), SELF),
  }
}

/** The defaults that the table cannot hold, because they depend on the run or the machine. Undefined: this run has no such setting. */
function defaultsOf({ settings, manifest }: Awaited<ReturnType<typeof planned>>): { flags: Values; set: Values } {
  const { averaging, algorithm, environment, name, seed, network, wrappers } = manifest
  const { period, partner, rate, shrink = 1, periodTarget, outer } = averaging
  const isServed = averaging.strategy === 'server'
  const sharesReplay = ['sac Dial-v0', 'apex Camera-v0'].includes(`${algorithm?.id} ${environment?.id}`)
  const nesterov = outer?.momentum ? outer : undefined
  const flags = {
    ...{ algo: algorithm?.id, name, seed, period, partner: isServed ? undefined : partner, server: isServed ? SELF : undefined },
    ...{
      search: false,
      resume: false,
      set: {},
      listen: settings.listen,
      cores: settings.cores,
      engine: settings.engine,
      http: '127.0.0.1:0',
    },
    'share-experience': algorithm === undefined || algorithm.id === 'ppo' || sharesReplay ? 'auto' : 'none',
    ...{ 'data-dir': '~/.grapevine/default', 'peer-name': 'host' },
  }
  const set = {
    ...(algorithm && resolveHyperparameters(algorithm.id, algorithm.hyperparameters)),
    hindsight: algorithm && false,
    ...{
      horizonSteps: algorithm?.horizonSteps,
      horizonCounts: algorithm?.horizonCounts,
      horizonOpen: algorithm?.horizonOpen,
      opponent: environment?.players && 'random',
    },
    ...{ rateRule: rate?.rule ?? 'none', rateFrom: rate?.from, rateCap: rate?.cap, shrink, consensusTarget: periodTarget },
    ...{ outerLearningRate: nesterov?.learningRate, outerMomentum: nesterov?.momentum, network, wrappers, memory: network?.memory },
    activation: network && [...network.torso, ...network.heads[0]!.layers].findLast((layer) => layer.kind === 'dense')?.activation,
    logStdInit: network?.vectors[0]?.initial,
    actionHistory: wrappers && 0,
    frameStack: wrappers && (wrappers.find(({ id }) => id === 'frameStack')?.options.frames ?? 1),
    ...{
      addEnvironments: true,
      averageGradients: true,
      minPeriodMs: settings.minPeriodMs,
      checkpointSeconds: settings.checkpointMs / 1_000,
    },
  }
  return { flags, set }
}

/** Gives all defaults together, and with `singly` each by itself too. */
async function check(base: Values, singly: boolean, program: ProgramOffer | null = null): Promise<void> {
  const usual = await planned(base, program)
  const ofRun = defaultsOf(usual)
  const known = (name: string, values: Values) => {
    assert.ok(name in values || WITHOUT_DEFAULT.includes(name), `This test does not know the default of ${name}.`)
    return values[name]
  }
  // A training loop refuses these with any value.
  const refused = program === null ? [] : ['env', 'engine', 'cores', 'actors', 'threads']
  const flags = SETTING_NAMES.filter((name) => !(name in base) && !refused.includes(name))
    .map((name) => [name, FLAGS[name]!.default ?? (FLAGS[name]!.type === 'switch' ? false : known(name, ofRun.flags))] as const)
    .filter(([, value]) => value !== undefined)
  for (const name of EXTRA_ASSIGNMENTS) known(name, ofRun.set)
  const set = Object.entries(ofRun.set).filter(([, value]) => value !== undefined)
  // The default horizon of a run without a budget is open, which a number of steps alone does not describe.
  const whole = (name: string) => (name === 'horizonSteps' && ofRun.set.horizonOpen ? { horizonOpen: true } : {})
  const each = [
    ...flags.map(([name, value]) => ({ [name]: value })),
    ...set.map(([name, value]) => ({ set: { [name]: value, ...whole(name) } })),
  ]
  for (const given of [...(singly ? each : []), { ...Object.fromEntries(flags), set: Object.fromEntries(set) }])
    assert.deepEqual(
      (await planned({ ...base, ...given }, program)).manifest,
      withGivenSizes(usual.manifest, Object(given.set)),
      JSON.stringify([base, given]),
    )
}

/** Under a rule, a size has no one default value. So the manifest names each size that was given, and a given fragment ends the rule. */
function withGivenSizes(manifest: Awaited<ReturnType<typeof planned>>['manifest'], set: Values) {
  if (manifest.algorithm?.freeInstances && 'environments' in set) {
    // The user's own single instance marks a real system.
    const { freeInstances: _, ...algorithm } = manifest.algorithm
    return { ...manifest, algorithm }
  }
  if (manifest.algorithm?.sizing === undefined) return manifest
  const { sizing, ...fixed } = manifest.algorithm
  const given = ['environments', 'batchSize'].filter((name) => name in set)
  return { ...manifest, algorithm: 'rolloutLength' in set ? fixed : { ...fixed, sizing: { ...sizing, given } } }
}

const TWO = { kind: 'discrete', n: 2 } as const
const AGENT = declareAgent({ observationSpace: { kind: 'box', shape: [2], low: -1, high: 1 }, actionSpace: TWO }).id
const DISCRETE = ['CartPole-v1', 'LunarLander-v3', 'MinAtar/Breakout-v0', 'Spread-v0', custom('Camera-v0', [32, 32, 3], TWO), AGENT]
const CONTINUOUS = ['Pendulum-v1', custom('Dial-v0', [2], boxSpace([1], -1, 1))]

for (const algo of ALGORITHMS)
  test(`with ${algo}`, async () => {
    for (const env of [...(algo === 'sac' ? [] : DISCRETE), ...(algo === 'apex' ? [] : CONTINUOUS)])
      await check({ algo, env }, algo === 'ppo')
  })

test('with no flags, a game and a training loop', async () => {
  await check({}, true)
  await check({ env: 'ConnectFour-v0' }, true)
  await check({}, true, { spec: SPEC, engine: 'a test', goesOn: false, folder: '/' })
})

test('SAC and Ape-X share their replay on a slow custom environment, but not on a built-in one, with agents or as classic', async () => {
  const shared = async (flags: Values) => (await planned(flags, null)).manifest.experience
  for (const [algo, env, others] of [
    ['sac', 'Dial-v0', ['Pendulum-v1', 'LunarLanderContinuous-v3']],
    ['apex', 'Camera-v0', ['CartPole-v1', 'Spread-v0', AGENT]],
  ] as const) {
    assert.deepEqual(await shared({ algo, env }), { share: 1, auto: true })
    for (const flags of [{ preset: 'classic' }, { 'share-experience': 'none' }, { deterministic: true }, ...others.map((env) => ({ env }))])
      assert.equal(await shared({ algo, env, ...flags }), undefined, JSON.stringify([algo, flags]))
  }
})

test('beside other flags', async () => {
  const others = {
    expect: [4, 12, 50],
    outer: ['rounds', 'none', 'nesterov'],
    'share-experience': ['none', 'adaptive', 'all'],
    strategy: ['pairwise', 'server'],
    partner: ['matching'],
    period: ['auto'],
    codec: ['int8'],
    search: [true],
    deterministic: [true],
    until: ['steps=5k'],
  }
  for (const env of ['LunarLander-v3', 'Dial-v0'])
    for (const [name, values] of Object.entries(others)) for (const value of values) await check({ env, [name]: value }, false)
  await check({ env: 'MinAtar/Breakout-v0', algo: 'ppo', preset: 'swarm' }, true)
})
