/** Trials (`trialEpisodes`): what is kept and what is fed back, their defaults and refusals, and that an exported policy plays them as evaluation does. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { allocateActions, allocateBuffers } from '../../src/envs/contract/buffers.ts'
import type { OwnEnvironment } from '../../src/envs/contract/declared.ts'
import { makeEnv, makeVectorEnv, registerEnv, thresholdOf, variantKeeping } from '../../src/envs/registry.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import { evaluatePolicy } from '../../src/saved/evaluate-policy.ts'
import { settingsIn } from '../../src/settings/printed.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'
import { someParameters } from '../support/networks.ts'

type Options = Readonly<Record<string, unknown>>

/** It shows its variant, which is `shown` or drawn in reset, and pays noise. */
function noisy({ length = 1, shown, strict, reseeds, unseeded }: Options): OwnEnvironment {
  let random = seededRandom(0)
  const draw = () => (unseeded ? Math.random() : random.uniform())
  let [variant, steps] = [0, 0]
  return {
    observationSpace: { kind: 'box', shape: [1], low: 0, high: 1 },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed, stepSeed }) {
      if (seed !== undefined) random = seededRandom(seed)
      variant = Number(shown ?? draw())
      steps = 0
      if (reseeds && stepSeed !== undefined) random = seededRandom(stepSeed)
      return { observation: [variant] }
    },
    step() {
      if (strict === 'throws' && steps === length) throw new Error('reset first')
      const reward = strict === 'pays nothing' && steps >= Number(length) ? 0 : 2 * draw() - 1
      return { observation: [variant], reward, terminated: ++steps === length, truncated: false, info: { reward } }
    },
  }
}
registerEnv('Noisy-v0', noisy)

function played(id: string, options: Options, steps: number) {
  const vector = makeVectorEnv(id, 1, options)
  const out = allocateBuffers(vector)
  vector.reset(1, out.observations)
  return Array.from({ length: steps }, (_, step) => {
    const seen = [...out.observations]
    vector.step(allocateActions(vector.actionSpace, 1).fill(step % 2), out)
    const over = out.terminated[0]! + 2 * out.truncated[0]!
    return { seen, reward: out.rewards[0]!, over, info: over === 0 ? undefined : vector.finalInfo!(0) }
  })
}

/** For each value, where it came first. */
const firsts = (values: readonly unknown[]) => values.map((value) => values.indexOf(value))

function planned(flags: Options, values: unknown = {}) {
  const settings = resolveSettings({ command: 'start', addresses: [], flags, file: { path: 'run.yaml', values }, randomSeed: 77 })
  assert.ok('newRun' in settings.run)
  return { settings, manifest: planRun(settings.run.newRun, seededRandom(1), 'this peer') }
}

test('a trial is one episode, in which the last action, its reward and the end of an episode follow each observation', () => {
  const steps = played('Noisy-v0', { trialEpisodes: 2, length: 2, shown: 0.5, reseeds: true }, 5)
  const [a, b, c, d] = steps.map(({ reward }) => reward)
  assert.deepEqual(
    steps.map(({ seen, over }) => [...seen, over]),
    [
      [0.5, 0, 0, 0, 0, 0],
      [0.5, 1, 0, a, 0, 0],
      [0.5, 0, 1, b, 1, 0],
      [0.5, 1, 0, c, 0, 1],
      [0.5, 0, 0, 0, 0, 0],
    ],
  )
  assert.equal(Math.fround(Number(steps[3]!.info!.reward)), d)
})

test('the variant lasts for a trial, and the noise of the steps does not repeat', () => {
  const cases: readonly Options[] = [
    { length: 1 },
    { length: 100, maxEpisodeSteps: 1 },
    { length: 1, strict: 'throws', reseeds: true },
    { length: 2, reseeds: true },
    { length: 2, unseeded: true },
    { length: 2, shown: { drawnFrom: 0, drawnTo: 1 } },
  ]
  for (const options of cases) {
    const steps = played('Noisy-v0', { ...options, trialEpisodes: options.length === 2 ? 2 : 4 }, 8)
    assert.deepEqual(firsts(steps.map(({ seen }) => seen[0])), [0, 0, 0, 0, 4, 4, 4, 4], JSON.stringify(options))
    assert.equal(new Set(steps.map(({ reward }) => reward)).size, 8, JSON.stringify(options))
  }
})

test('a module whose noise would repeat is found out', () => {
  const keeping = (options: Options) => variantKeeping('Noisy-v0', { ...options, trialEpisodes: 2 })
  const cases = [
    {},
    { length: 2 },
    { strict: 'throws' },
    { strict: 'pays nothing' },
    { length: 2, reseeds: true },
    { length: 2, unseeded: true },
  ]
  assert.deepEqual(cases.map(keeping), ['steps', 'frozen', 'frozen', 'frozen', 'seed', 'seed'])
})

test('a built-in environment begins each episode elsewhere, and a time limit ends an episode but not the trial', () => {
  const steps = played('CartPole-v1', { trialEpisodes: 2, maxEpisodeSteps: 2 }, 4)
  assert.deepEqual(
    steps.map(({ seen, over }) => `${seen.at(-1)} ${over}`),
    ['0 0', '0 0', '1 0', '0 1'],
  )
  assert.notEqual(steps[0]!.seen[0], steps[2]!.seen[0])
  assert.equal(thresholdOf('CartPole-v1', { trialEpisodes: 2 }), 950)
})

test('a run in trials gets a recurrent layer and rollouts of whole trials, also from a file and from what --dry-run printed', () => {
  const shape = ({ manifest: { network, algorithm } }: ReturnType<typeof planned>) => {
    const { environments, rolloutLength, gamma } = algorithm.hyperparameters
    return [algorithm.id, network.memory, network.input, environments, rolloutLength, gamma]
  }
  const bandit = planned({ env: 'Noisy-v0', set: ['trialEpisodes=10'] })
  assert.deepEqual(shape(bandit), ['ppo', 64, [5], 64, 20, 0.99])
  for (const algo of ['a2c', 'impala'])
    assert.deepEqual(shape(planned({ algo, env: 'Noisy-v0', set: ['trialEpisodes=10'] })), [algo, 64, [5], 8, 20, 0.99])
  const cartPole = planned({}, { set: { trialEpisodes: 2, memory: 8 } })
  assert.deepEqual(shape(cartPole), ['ppo', 8, [8], 8, 1_000, 0.999])
  assert.deepEqual(planned({}, settingsIn(JSON.parse(JSON.stringify(cartPole)))).manifest, cartPole.manifest)
  const { parts } = planned({ env: 'MinAtar/Breakout-v1', set: ['trialEpisodes=2'] }).manifest.network
  assert.deepEqual([parts![0]!.layers[0]!.kind, parts![1]!.shape], ['conv', [5]])
})

test('what cannot play trials is refused', () => {
  const refused = (flags: Options, message: RegExp) => assert.throws(() => planned({ set: ['trialEpisodes=2'], ...flags }), { message })
  for (const count of ['0', '2.5', 'many', 'null', '2..5', '100000'])
    refused({ set: [`trialEpisodes=${count}`] }, /^trialEpisodes \(--set\) must be a whole number from 1 to 65536, not [^\n]*$/)
  refused({ algo: 'apex' }, /^A recurrent layer \(--set trialEpisodes\) is for .*apex cannot learn with one[^\n]*$/)
  refused({ engine: 'tfjs' }, /needs --engine wasm/)
  refused({ env: 'ConnectFour-v0' }, /ConnectFour-v0 is a game of two players; leave them out\.$/)
  refused({ env: 'Spread-v0' }, /Spread-v0 has 3 agents; leave them out\.$/)
})

test('an exported policy plays trial after trial as evaluation does, and asks for the reward', async () => {
  const set = ['trialEpisodes=3', 'env.maxEpisodeSteps=4', 'memory=6', 'layers=8']
  const { environment, wrappers, network } = planned({ env: 'Pendulum-v1', set }).manifest
  const normalisers = [{ count: 1, mean: new Float64Array(6).fill(0.1), m2: new Float64Array(6).fill(2) }]
  const facts = policyFacts({
    environment,
    wrappers,
    network,
    normalisers,
    algorithm: 'ppo',
    run: '',
    version: 0,
    steps: 0,
    returnMean: null,
  })
  const file = { facts, parameters: someParameters(network, 5) }
  const engine = await createEngine('wasm', { deterministic: true })
  const [policy, single] = [policyOf(file), makeEnv(environment.id, environment.options)]
  let reward: number | undefined
  for (const seed of [3, 4]) {
    const { mean, lengths, episodes } = evaluatePolicy(file, engine, { episodes: 1, deterministic: true, seed })
    let sum = 0
    for (let episode = 0; episode < 3; episode++) {
      let { observation } = single.reset(episode === 0 ? { seed: episodes[0]!.seed! } : {})
      for (let step = 0; step < 4; step++) {
        ;({ observation, reward } = single.step(policy.act(observation, { deterministic: true, episodeStart: step === 0, reward })))
        sum += reward
      }
    }
    assert.equal(lengths[0], 12)
    assert.ok(Math.abs(mean - sum) < 1e-3, `${mean} and ${sum}`)
  }
  assert.throws(() => policy.act([0, 0, 0]), { code: 'reward' })
})
