/** Learning with a memory: a task that cannot be solved without one, and everything that acts in it afterwards. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { makeVectorEnv, registerEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import { Sequences } from '../../src/learn/algorithms/sequences.ts'
import { Collector, experienceShape } from '../../src/learn/collect/collector.ts'
import { Experience } from '../../src/learn/collect/experience.ts'
import { Rollout } from '../../src/learn/collect/rollout.ts'
import { samplingPolicy } from '../../src/learn/collect/sampling-policy.ts'
import { Evaluator } from '../../src/learn/evaluate/evaluate.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { ForwardPass } from '../../src/learn/networks/forward.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import { kernelPasses } from '../../src/platform/node/kernel-pass.ts'
import { Player } from '../../src/policies/player.ts'
import { policyOf } from '../../src/policies/trained-policy.ts'
import type { HyperValue, LearnerSettings } from '../../src/ports/learner-settings.ts'
import type { NetworkSpec } from '../../src/ports/model.ts'
import type { PolicyFacts } from '../../src/ports/policy.ts'
import { seededRandom } from '../../src/util/random.ts'
import { someParameters } from '../support/networks.ts'
import { assertClose } from './helpers.ts'
import { parametersOf, toySettings } from './toy.ts'

/** The first observation shows a cue, the others nothing; after LENGTH steps the last action pays 1 if it is the cue. */
const LENGTH = 5
registerEnv('Memory/Cue', () => {
  let random = seededRandom(0)
  let cue = 0
  let step = 0
  const seen = () => Float32Array.of(step === 0 ? 2 * cue - 1 : 0, step === LENGTH - 1 ? 1 : 0)
  return {
    observationSpace: { kind: 'box', shape: [2], low: Float32Array.of(-1, 0), high: Float32Array.of(1, 1) },
    actionSpace: { kind: 'discrete', n: 2 },
    reset({ seed } = {}) {
      if (seed !== undefined) random = seededRandom(seed)
      cue = random.below(2)
      step = 0
      return { observation: seen(), info: {} }
    },
    step(action) {
      const terminated = ++step === LENGTH
      return { observation: seen(), reward: terminated && action === cue ? 1 : 0, terminated, truncated: false, info: {} }
    },
    close() {},
  }
})

const network = (memory?: number): NetworkSpec => ({
  input: [2],
  torso: [{ kind: 'dense', units: 16, activation: 'tanh' }],
  ...(memory === undefined ? {} : { memory }),
  heads: [
    { name: 'logits', layers: [], size: 2, gain: 0.01 },
    { name: 'value', layers: [], size: 1, gain: 1 },
  ],
  vectors: [],
})

const rates = { learningRate: 0.01, finalLearningRate: 0.01, entropyCoefficient: 0.01 }
const CASES: Readonly<Record<string, readonly [Readonly<Record<string, HyperValue>>, number]>> = {
  // Rollouts begin and end in the middle of episodes.
  a2c: [{ ...rates, environments: 16, rolloutLength: 13, optimiser: 'adam' }, 300],
  impala: [{ ...rates, environments: 16, rolloutLength: 13, optimiser: 'adam' }, 300],
  ppo: [{ ...rates, environments: 16, rolloutLength: 13, batchSize: 64, epochs: 4 }, 60],
}

function settings(algorithm: string, memory?: number): LearnerSettings {
  const [hyperparameters] = CASES[algorithm]!
  return toySettings('Memory/Cue', {}, { network: network(memory), algorithm: { id: algorithm, hyperparameters, horizonSteps: 1e6 } })
}

async function learned(algorithm: string, memory?: number): Promise<Float32Array> {
  const learner = await createLearner(settings(algorithm, memory))
  for (let i = 0; i < CASES[algorithm]![1]; i++) learner.update()
  return parametersOf(learner)
}

async function evaluated(parameters: Float32Array, memory?: number): Promise<number> {
  const environment = wrapVector(makeVectorEnv('Memory/Cue', 10, {}), [])
  const evaluator = new Evaluator(environment, network(memory), await createEngine('wasm', { deterministic: true }))
  return evaluator.evaluate({ parameters, normalisers: [] }, { episodes: 200, deterministic: true, seed: 5 }).mean
}

for (const algorithm of Object.keys(CASES)) {
  test(`${algorithm} acts by a cue that it saw at the start with a memory, and guesses without`, async () => {
    const parameters = await learned(algorithm, 8)
    assert.equal(await evaluated(parameters, 8), 1)
    const forgetful = await evaluated(await learned(algorithm))
    assert.ok(forgetful < 0.7, `mean return ${forgetful} without a memory`)

    const facts = {
      network: network(8),
      observationShape: [2],
      observe: [],
      action: { kind: 'discrete', n: 2 },
    } as unknown as PolicyFacts
    const policy = policyOf({ facts, parameters })
    for (const cue of [0, 1, 1, 0]) {
      policy.reset()
      const actions = Array.from({ length: LENGTH }, (_, step) =>
        policy.act([step === 0 ? 2 * cue - 1 : 0, step === LENGTH - 1 ? 1 : 0], { deterministic: true }),
      )
      assert.equal(actions.at(-1), cue)
    }
  })
}

test('what the network remembers while it learns is what it remembered when it acted', async () => {
  for (const [algorithm, changes] of Object.entries({ ppo: { batchSize: 208, epochs: 1 }, impala: { inlineLag: 0 } })) {
    const chosen = settings(algorithm, 8)
    const hyperparameters = { ...chosen.algorithm.hyperparameters, ...changes }
    const learner = await createLearner({ ...chosen, algorithm: { ...chosen.algorithm, hyperparameters } })
    for (let i = 0; i < 5; i++) learner.update()
    const divergence = learner.progress(false, null).statistics['train/approx_kl']!
    assert.ok(Math.abs(divergence) < 1e-9, `KL ${divergence} of ${algorithm}`)
  }
})

test('what follows a truncated episode is valued by what was seen in it', async () => {
  const random = seededRandom(1)
  const engine = await createEngine('wasm', { deterministic: true })
  const spec = { ...network(8), heads: [{ name: 'logits', layers: [], size: 3, gain: 1 }, network().heads[1]!] }
  const built = engine.build(spec, 24)
  const parameters = built.allocate()
  built.write(parameters, someParameters(spec, 4))
  // Episodes of three steps, as Toy/Ends shows them, and what it shows at their end.
  const seen = Float32Array.of(1, 0, 1, 1 / 3, 1, 2 / 3, -1, 1)
  built.forward(parameters, seen, 4, { states: new Float32Array(8) })
  const expected = built.output('value')[3]!

  const environment = () => wrapVector(makeVectorEnv('Toy/Ends', 3, { truncated: true }), [])
  const policy = createPolicyHead(built, environment().actionSpace)
  const episodes = { record: () => undefined }
  const rollout = new Rollout({
    ...{ environment: environment(), network: built, policy, episodes, random },
    length: 8,
    gamma: 0.9,
    seed: 0,
  })
  rollout.collect(parameters)
  const { truncated, nextValues } = rollout.trajectory
  const valued = [...nextValues].filter((_, row) => truncated[row] === 1)
  assert.equal(valued.length, 6)
  for (const value of valued) assert.ok(Math.abs(value - expected) < 1e-6, `${value} and not ${expected}`)

  const acting = environment()
  const experience = new Experience(experienceShape(acting, 8, spec))
  new Collector({ environment: acting, network: built, random, seed: 0 }, samplingPolicy).collect(parameters, 0, experience)
  const { last, finals } = Sequences.of(built, 24)!.ends(parameters, experience)
  built.forward(parameters, experience.finalObservations.subarray(0, 12), 6, finals)
  for (const value of built.output('value')) assert.ok(Math.abs(value - expected) < 1e-6, `${value} and not ${expected}`)
  // Two steps into the third episode.
  built.forward(parameters, seen.subarray(0, 6), 3, { states: new Float32Array(8) })
  const third = built.output('value')[2]!
  built.forward(parameters, experience.lastObservations, 3, last)
  for (const value of built.output('value')) assert.ok(Math.abs(value - third) < 1e-6, `${value} and not ${third}`)
})

test('a learner with a memory that is saved and restored goes on bit for bit', async () => {
  for (const algorithm of Object.keys(CASES)) {
    const chosen = { ...settings(algorithm, 8), environment: { id: 'CartPole-v1', options: {} }, network: { ...network(8), input: [4] } }
    const whole = await createLearner(chosen)
    for (let i = 0; i < 3; i++) whole.update()
    const state = structuredClone(whole.saveState({ replay: true }))
    const restored = await createLearner(chosen)
    restored.restoreState(state)
    for (const learner of [whole, restored]) for (let i = 0; i < 3; i++) learner.update()
    assert.deepEqual(restored.saveState({ replay: true }), whole.saveState({ replay: true }))
  }
})

test('whoever watches, and policies in programs, remember an episode and forget it at its end', async () => {
  // Large enough for programs to run it on an engine.
  const spec: NetworkSpec = { ...network(140), heads: [{ name: 'logits', layers: [], size: 3, gain: 1 }, network().heads[1]!] }
  const engine = await createEngine('wasm', { deterministic: true })
  const parameters = someParameters(spec, 4)
  // Episodes of three steps, as Toy/Ends shows them.
  const seen = [Float32Array.of(1, 0), Float32Array.of(1, 1 / 3), Float32Array.of(1, 2 / 3)]
  const forward = new ForwardPass({ network: spec }, parameters)
  const values = seen.map((observation) => {
    forward.run(observation)
    return forward.output('value')![0]!
  })

  const player = new Player(wrapVector(makeVectorEnv('Toy/Ends', 1, { terminated: true }), []), spec, engine, seededRandom(1))
  player.load({ parameters, normalisers: [] }, 1)
  assertClose(
    Array.from({ length: 6 }, () => player.step().value!),
    [...values, ...values],
  )

  const facts = { network: spec, observationShape: [2], observe: [], action: { kind: 'discrete', n: 3 } } as unknown as PolicyFacts
  const passOf = kernelPasses({ facts, parameters })!
  // The second takes over in the middle of an episode.
  const passes = [0, 1].map(() => passOf(parameters))
  const first = policyOf({ facts, parameters }, { pass: passes[0] })
  first.act(seen[0]!)
  first.act(seen[1]!)
  const second = policyOf({ facts, parameters }, { pass: passes[1], after: first })
  second.act(seen[2]!)
  assertClose(passes[1]!.output('value')!, [values[2]!])
  second.reset()
  second.act(seen[0]!)
  assertClose(passes[1]!.output('value')!, [values[0]!])
})
