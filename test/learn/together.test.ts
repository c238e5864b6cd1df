/**
 * Peers that collect rollouts together make the same updates as one peer that has all their environments, parameter for parameter. The one peer is
 * made here of the parts that a peer alone learns with; its environments draw as those of the peers do.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { optimiserSpec } from '../../src/engines/optimisers.ts'
import type { VectorBuffers } from '../../src/envs/types.ts'
import type { WrappedVector } from '../../src/envs/wrappers/wrap.ts'
import { HYPERPARAMETERS as A2C } from '../../src/learn/algorithms/a2c/hyperparameters.ts'
import { ActorCriticWorker } from '../../src/learn/algorithms/actor-critic-worker.ts'
import { Minibatches } from '../../src/learn/algorithms/minibatches.ts'
import { HYPERPARAMETERS as PPO_RULES } from '../../src/learn/algorithms/ppo/hyperparameters.ts'
import { PpoLoss } from '../../src/learn/algorithms/ppo/loss.ts'
import { withDefaults } from '../../src/learn/algorithms/rules.ts'
import { makeEnvironments } from '../../src/learn/collect/environments.ts'
import { Episodes } from '../../src/learn/collect/episodes.ts'
import { Rollout, type RolloutSource } from '../../src/learn/collect/rollout.ts'
import { createLearner, type LearnerCore } from '../../src/learn/learner.ts'
import { standardise } from '../../src/learn/maths/returns.ts'
import { linearSchedule } from '../../src/learn/maths/schedules.ts'
import type { Actions } from '../../src/learn/networks/heads/head.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import { type SeededRandom, seededRandom } from '../../src/util/random.ts'
import { parametersOf } from './toy.ts'

const PEERS = 4
const STEPS = 32
const ENVIRONMENTS = 8

const PLAN = { torso: [{ kind: 'dense', units: 16, activation: 'tanh' }], head: [] } as const

/** Of peer `i`: CartPole, a rollout of 32 steps of eight environments, so that each of four peers makes 8 of the steps. */
function settingsOf(algorithm: 'ppo' | 'a2c', i: number): LearnerSettings {
  const own = algorithm === 'ppo' ? { batchSize: 96, epochs: 3, normaliseAdvantages: 'always' } : { lambda: 0.9, normaliseAdvantages: true }
  const spaces = {
    observationSpace: { kind: 'box', shape: [4], low: new Float32Array(4), high: new Float32Array(4) },
    actionSpace: { kind: 'discrete', n: 2 },
  } as const
  return {
    ...{ modules: [], environment: { id: 'CartPole-v1', options: {} }, wrappers: [] },
    algorithm: {
      id: algorithm,
      hyperparameters: { environments: ENVIRONMENTS, rolloutLength: STEPS, learningRate: 0.01, finalLearningRate: 0.001, ...own },
      horizonSteps: 4_000,
    },
    network: actorCriticNetwork(PLAN, spaces.observationSpace, spaces.actionSpace),
    ...{ weightsSeed: 5, actorSeed: 100 * (i + 1), engine: 'wasm', deterministic: true, threads: 1, actors: 0 },
    ...{ threshold: null, untilSteps: null, experienceShare: 1 },
  }
}

/** One step of every peer, then everything that they made reaches all others. */
function stepTogether(peers: readonly LearnerCore[]): void {
  for (const peer of peers) peer.update()
  for (const [i, peer] of peers.entries()) {
    for (let part = peer.offerExperience(1); part !== null; part = peer.offerExperience(1)) {
      for (const [j, other] of peers.entries()) if (i !== j) assert.equal(other.takeExperience(`peer ${i}`, structuredClone(part)), true)
    }
  }
}

/** The environments of all peers as one vector: rows of the first peer first. */
function sideBySide(vectors: readonly WrappedVector[], seeds: readonly number[]): WrappedVector {
  const size = vectors[0]!.count
  const part = <T extends Actions | Uint8Array>(values: T, i: number) =>
    values.subarray((i * values.length) / vectors.length, ((i + 1) * values.length) / vectors.length) as T
  return {
    ...vectors[0]!,
    count: size * vectors.length,
    reset: (_, observations) => {
      for (const [i, vector] of vectors.entries()) vector.reset(seeds[i]!, part(observations, i))
    },
    step: (actions, out: VectorBuffers) => {
      for (const [i, vector] of vectors.entries()) {
        const { observations, rewards, terminated, truncated, finalObservations } = out
        vector.step(part(actions, i), {
          ...{ observations: part(observations, i), rewards: part(rewards, i), terminated: part(terminated, i) },
          ...{ truncated: part(truncated, i), finalObservations: part(finalObservations, i) },
        })
      }
    },
    close: () => undefined,
  }
}

/** Draws for each row what its own peer would draw. */
function drawsOf(streams: readonly SeededRandom[], rows: number): SeededRandom {
  let drawn = 0
  return { uniform: () => streams[Math.floor((drawn++ % rows) / (rows / streams.length))]!.uniform() } as SeededRandom
}

/** A rollout of the one peer, in the order in which all peers learn: one collector's after the other's. */
class InOrder implements RolloutSource {
  readonly terminates = false
  readonly absent = null
  readonly rows: number
  readonly observations: Float32Array
  readonly actions: Int32Array
  readonly masks = null
  readonly logProbs = null
  readonly memory = null
  readonly values: Float32Array
  readonly othersSteps = 0
  readonly #rollout: Rollout
  /** Where each row lies in the rollout. */
  readonly #from: readonly number[]

  constructor(rollout: Rollout, order: readonly number[], environments: number) {
    const all = environments * order.length
    this.rows = rollout.rows
    this.#rollout = rollout
    this.#from = order.flatMap((peer) =>
      Array.from(
        { length: rollout.rows / order.length },
        (_, i) => Math.floor(i / environments) * all + peer * environments + (i % environments),
      ),
    )
    this.observations = new Float32Array(rollout.observations.length)
    this.actions = new Int32Array(rollout.rows)
    this.values = new Float32Array(rollout.rows)
  }

  collect(parameters: Parameters<Rollout['collect']>[0]): true {
    this.#rollout.collect(parameters)
    this.#arrange(this.#rollout.observations, this.observations)
    this.#arrange(this.#rollout.actions, this.actions)
    this.#arrange(this.#rollout.values, this.values)
    return true
  }

  estimate(lambda: number, advantages: Float32Array, returns: Float32Array): void {
    const estimated = [new Float32Array(this.rows), new Float32Array(this.rows)] as const
    this.#rollout.estimate(lambda, ...estimated)
    this.#arrange(estimated[0], advantages)
    this.#arrange(estimated[1], returns)
  }

  state(): boolean {
    return true
  }

  dispose(): void {}

  #arrange(values: Actions, into: Actions): void {
    const width = values.length / this.rows
    for (const [row, from] of this.#from.entries()) into.set(values.subarray(from * width, (from + 1) * width), row * width)
  }
}

/** The one peer: its parameters after each of `iterations`. */
async function alone(algorithm: 'ppo' | 'a2c', iterations: number): Promise<readonly Float32Array[]> {
  const settings = Array.from({ length: PEERS }, (_, i) => settingsOf(algorithm, i))
  const seeds = settings.map(({ actorSeed }) => actorSeed)
  const environment = sideBySide(
    settings.map((own) => makeEnvironments(own, ENVIRONMENTS)),
    seeds,
  )
  const rows = ENVIRONMENTS * STEPS
  const engine = await createEngine('wasm', { deterministic: true, threads: 1 })
  const network = engine.build(settings[0]!.network, rows)
  const parameters = network.allocate()
  network.write(parameters, initialParameters(settings[0]!.network, 5))
  const policy = createPolicyHead(network, environment.actionSpace, rows)
  const random = drawsOf(
    seeds.map((seed) => seededRandom(seed, 'actions')),
    environment.count,
  )
  const episodes = new Episodes(environment.count, null)
  const rollout = new Rollout({ environment, network, policy, episodes, random, length: STEPS / PEERS, gamma: 0.99, seed: 0 })
  const collectors = seeds.map((seed) => seededRandom(seed, 'collector').uint32())
  const order = [...collectors.keys()].sort((one, other) => collectors[one]! - collectors[other]!)
  const source = new InOrder(rollout, order, ENVIRONMENTS)
  const gradient = network.allocate()
  const after: Float32Array[] = []
  const remember = () => {
    const copy = new Float32Array(network.parameterCount)
    network.read(parameters, copy)
    after.push(copy)
  }
  const rateAt = (iteration: number) => linearSchedule(0.01, 0.001, 4_000, iteration * rows)
  if (algorithm === 'a2c') {
    const own = withDefaults(A2C, settings[0]!.algorithm.hyperparameters)
    const optimiser = network.createOptimiser(optimiserSpec(own))
    const worker = new ActorCriticWorker({
      settings: own,
      environment: { ...environment, count: ENVIRONMENTS },
      network,
      episodes,
      random,
      seed: 0,
      rollout: source,
    })
    for (let i = 0; i < iterations; i++) {
      source.collect(parameters)
      assert.equal(worker.differentiate(parameters), true)
      network.step(optimiser, parameters, worker.gradient, rateAt(i), own.maxGradientNorm)
      remember()
    }
    return after
  }
  const own = withDefaults(PPO_RULES, settings[0]!.algorithm.hyperparameters)
  const optimiser = network.createOptimiser({ kind: 'adam', beta1: 0.9, beta2: own.optimiserDecay, epsilon: own.optimiserEpsilon })
  const floats = () => new Float32Array(rows)
  const samples = {
    ...{ observations: source.observations, actions: source.actions, masks: null, values: source.values, memory: null },
    logProbs: floats(),
    advantages: floats(),
    returns: floats(),
  }
  const loss = new PpoLoss(network, policy, own.batchSize)
  for (let i = 0; i < iterations; i++) {
    source.collect(parameters)
    source.estimate(own.lambda, samples.advantages, samples.returns)
    network.forward(parameters, samples.observations, rows)
    policy.evaluate(samples.actions, samples.logProbs)
    const minibatches = new Minibatches(samples, own.batchSize, seededRandom(5, 'minibatches', i * rows), network.inputs)
    for (let epoch = 0; epoch < own.epochs; epoch++) {
      minibatches.shuffle()
      for (let k = 0; k < minibatches.count; k++) {
        const batch = minibatches.take(k)
        standardise(batch.advantages)
        network.forward(parameters, batch.observations, batch.advantages.length)
        loss.evaluate(batch, own)
        network.backward(parameters, batch.observations, batch.advantages.length, gradient)
        network.step(optimiser, parameters, gradient, rateAt(i), own.maxGradientNorm)
      }
    }
    remember()
  }
  return after
}

for (const algorithm of ['ppo', 'a2c'] as const) {
  test(`four peers that collect together make the updates of one with all their environments: ${algorithm}`, async () => {
    const iterations = 6
    const expected = await alone(algorithm, iterations)
    const peers = await Promise.all(Array.from({ length: PEERS }, (_, i) => createLearner(settingsOf(algorithm, i))))
    let made = 0
    for (let step = 0; made < iterations; step++) {
      assert.ok(step < 20 * iterations, 'an iteration takes four steps and one for its updates')
      const before = peers[0]!.updates
      stepTogether(peers)
      if (peers[0]!.updates === before) continue
      for (const [i, peer] of peers.entries()) assert.deepEqual(parametersOf(peer), expected[made], `peer ${i} after iteration ${made}`)
      made++
    }
    for (const peer of peers) {
      assert.equal(peer.scheduleSteps, iterations * ENVIRONMENTS * STEPS)
      // A quarter of them are its own.
      assert.equal(peer.steps, (iterations * ENVIRONMENTS * STEPS) / PEERS)
      peer.dispose()
    }
  })
}

test('PPO clips against the policy that acted, and how far that is counts not against targetKl', async () => {
  const settings = settingsOf('ppo', 0)
  const hyperparameters = { ...settings.algorithm.hyperparameters, learningRate: 1e-5, finalLearningRate: 1e-5, targetKl: 0.05 }
  const learner = await createLearner({ ...settings, algorithm: { ...settings.algorithm, hyperparameters } })
  const other = await createLearner(settingsOf('ppo', 1))
  // A whole rollout of a policy that gave each of its actions 0.9, where the learner's gives 0.5.
  for (let i = 0; i < STEPS; i++) {
    other.update()
    for (let part = other.offerExperience(1); part?.kind === 'rollout'; part = other.offerExperience(1))
      learner.takeExperience('other', { ...part, logProbs: part.logProbs.map(() => Math.log(0.9)) })
  }
  learner.update()
  const { statistics } = learner.progress(true, null)
  const ratio = 0.5 / 0.9
  assert.ok(Math.abs(statistics['train/approx_kl']! - (ratio - 1 - Math.log(ratio))) < 0.005)
  // Three epochs of three minibatches.
  assert.deepEqual([statistics['train/clip_fraction'], learner.updates], [1, 9])
  for (const peer of [learner, other]) peer.dispose()
})

test('a late part counts for PPO as if it had come in time', async () => {
  const settings = settingsOf('ppo', 0)
  // The first iteration moves the policy far, and the second next to nothing.
  const hyperparameters = { ...settings.algorithm.hyperparameters, learningRate: 0.05, finalLearningRate: 1e-9 }
  const algorithm = { ...settings.algorithm, hyperparameters, horizonSteps: STEPS * ENVIRONMENTS }
  const learner = await createLearner({ ...settings, algorithm })
  const clipFractions = []
  // Two whole rollouts, both of the first policy.
  for (const peer of [1, 2]) {
    const other = await createLearner(settingsOf('ppo', peer))
    while (other.steps < STEPS * ENVIRONMENTS) {
      other.update()
      learner.takeExperience(`peer ${peer}`, other.offerExperience(1)!)
    }
    other.dispose()
    learner.update()
    clipFractions.push(learner.progress(true, null).statistics['train/clip_fraction']!)
  }
  assert.ok(clipFractions[0]! > 0.2, `${clipFractions}`)
  assert.deepEqual([clipFractions[1], learner.steps, learner.updates], [0, 0, 18])
  learner.dispose()
})
