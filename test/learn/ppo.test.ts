import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { adamSpec } from '../../src/engines/optimisers.ts'
import type { Space } from '../../src/envs/contract/types.ts'
import { makeVectorEnv } from '../../src/envs/registry.ts'
import { wrapVector } from '../../src/envs/wrappers/wrap.ts'
import type { Samples } from '../../src/learn/algorithms/minibatches.ts'
import { PPO } from '../../src/learn/algorithms/ppo/algorithm.ts'
import { HYPERPARAMETERS } from '../../src/learn/algorithms/ppo/hyperparameters.ts'
import { PpoLoss } from '../../src/learn/algorithms/ppo/loss.ts'
import { withDefaults } from '../../src/learn/algorithms/rules.ts'
import { UpdateStep } from '../../src/learn/algorithms/update.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { sizerOf } from '../../src/learn/machine/run-sizes.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { actorCriticNetwork } from '../../src/learn/networks/networks.ts'
import { createPolicyHead } from '../../src/learn/networks/policy-head.ts'
import { seededRandom } from '../../src/util/random.ts'
import { assertClose } from './helpers.ts'
import { OBSERVED, settings, THREE } from './ppo-fixtures.ts'
import { parametersOf, update } from './toy.ts'

const PLANE: Space = { kind: 'box', shape: [2], low: Float32Array.of(-1, -1), high: Float32Array.of(1, 1) }

test('PPO finds the action that pays, counts every optimiser step, and reports it by the usual names', async () => {
  const learner = await createLearner(settings('Toy/Choice', { finalClipRange: 0.1 }, { threshold: 3.8 }))
  update(learner, 40)
  const { steps, updates, returnMean, statistics } = learner.progress(false, null)
  // 32 steps a rollout, in two minibatches, four times each.
  assert.deepEqual([steps, updates], [40 * 32, 40 * 8])
  assert.ok(returnMean! > 3.8, `mean return ${returnMean}`)
  assert.ok(learner.solved !== null)
  assert.deepEqual(Object.keys(statistics).sort(), [
    'rollout/ep_len_mean',
    'rollout/ep_rew_mean',
    'train/approx_kl',
    'train/clip_fraction',
    'train/clip_range',
    'train/entropy_loss',
    'train/epochs',
    'train/explained_variance',
    'train/gradient_norm',
    'train/learning_rate',
    'train/loss',
    'train/n_updates',
    'train/policy_gradient_loss',
    'train/skipped_updates',
    'train/value_loss',
  ])
  const done = (39 * 32) / 10_000
  assertClose([statistics['train/learning_rate']!, statistics['train/clip_range']!], [0.01 - 0.005 * done, 0.2 - 0.1 * done])
  learner.dispose()
})

test('PPO finds a continuous action', async () => {
  const learner = await createLearner(settings('Toy/Target', { environments: 16, batchSize: 64 }))
  update(learner, 100)
  const { returnMean, statistics } = learner.progress(false, null)
  assert.ok(returnMean! > -0.5, `mean return ${returnMean}`)
  assert.ok(statistics['train/std']! < 0.5, `deviation ${statistics['train/std']}`)
  learner.dispose()
})

test('the first update finds the policy that acted: ratio 1, no divergence, a loss of minus the mean advantage', async () => {
  const learner = await createLearner(settings('Toy/Choice', { batchSize: 32, epochs: 1 }))
  update(learner, 1)
  const { statistics } = learner.progress(false, null)
  assertClose([statistics['train/approx_kl']!, statistics['train/clip_fraction']!], [0, 0])
  assertClose([statistics['train/entropy_loss']!], [-Math.log(3)], 1e-3)
  // A batch of 32 is not standardised by itself; standardised advantages have a mean of 0.
  assert.ok(Math.abs(statistics['train/policy_gradient_loss']!) > 1e-3)
  const standardised = await createLearner(settings('Toy/Choice', { batchSize: 32, epochs: 1, normaliseAdvantages: 'always' }))
  update(standardised, 1)
  assertClose([standardised.progress(false, null).statistics['train/policy_gradient_loss']!], [0])
})

test('equal seeds give equal replicas, other actor seeds others', async () => {
  const [a, b, c] = await Promise.all([2, 2, 3].map((actorSeed) => createLearner(settings('Toy/Choice', {}, { actorSeed }))))
  for (const learner of [a!, b!, c!]) update(learner, 3)
  assert.deepEqual(parametersOf(a!), parametersOf(b!))
  assert.notDeepEqual(parametersOf(a!), parametersOf(c!))
})

test('rollouts and batches shrink at the next rollout, and are restored as small as they were', async () => {
  const [learner, other] = [await createLearner(settings('Toy/Choice')), await createLearner(settings('Toy/Choice'))]
  update(learner, 2)
  learner.setShrink(4)
  update(learner, 3)
  // 8 steps a rollout, in two minibatches, four times each.
  assert.deepEqual([learner.steps, learner.updates], [2 * 32 + 3 * 8, 5 * 8])
  other.restoreState(learner.saveState({ replay: false }))
  for (const each of [learner, other]) update(each, 1)
  assert.deepEqual([other.steps, other.updates], [learner.steps, learner.updates])
  learner.setShrink(1)
  update(learner, 1)
  assert.equal(learner.steps, 2 * 32 + 4 * 8 + 32)
})

test('updates on a rollout end once the policy has moved far enough', async () => {
  const learner = await createLearner(settings('Toy/Choice', { batchSize: 32, epochs: 50, targetKl: 1e-7 }))
  update(learner, 1)
  const { updates, statistics } = learner.progress(false, null)
  assert.equal(updates, 1)
  assert.equal(statistics['train/epochs'], 2)
  assert.ok(statistics['train/approx_kl']! > 1.5e-7)
  assert.equal(statistics['train/skipped_updates'], 0)
})

test('a truncated episode bootstraps from its final observation, a terminated one does not, and termination wins', async () => {
  const engine = await createEngine('wasm', { deterministic: true })
  const value = (options: Readonly<Record<string, boolean>>) => {
    const own = settings('Toy/Once', { gamma: 0.5, rolloutLength: 4, learningRate: 0.02, finalLearningRate: 0.002 })
    const makeEnvironments = (count: number) => wrapVector(makeVectorEnv('Toy/Once', count, options), [])
    const hyperparameters = withDefaults(HYPERPARAMETERS, own.algorithm.hyperparameters)
    const algorithm = new PPO({
      overlap: { isParallel: false, needsMore: () => true },
      remaking: { least: 1, make: () => assert.fail() },
      ...{ settings: own, engine, threads: null, makeEnvironments },
      warn: assert.fail,
      sizer: sizerOf(own),
      makeUpdateStep: (network, parameters) =>
        new UpdateStep(network, parameters, adamSpec(hyperparameters), { ...own.algorithm, hyperparameters }),
    })
    const { network, parameters } = algorithm
    network.write(parameters, initialParameters(own.network, 1))
    for (let i = 0; i < 200; i++) algorithm.iterate(i * 50, 1)
    network.forward(parameters, Float32Array.of(1, 0), 1)
    const [learned] = network.output('value')
    algorithm.dispose()
    return learned!
  }
  assertClose([value({ terminated: true })], [1], 0, 0.02)
  assertClose([value({ truncated: true })], [1 / (1 - 0.5)], 0, 0.04)
  assertClose([value({ terminated: true, truncated: true })], [1], 0, 0.02)
})

test('an update that is not finite changes nothing but a counter; training goes on after it', async () => {
  // Each of the four environments breaks in the steps 6 to 15 of its own: the rollouts of steps 1 to 8 and 9 to 16 hold such rewards.
  const environment = { id: 'gym:Broken-v0', options: { from: 6, to: 15 } }
  const learner = await createLearner(settings('gym:Broken-v0', { batchSize: 32 }, { environment }))
  const before = parametersOf(learner)
  update(learner, 2)
  assert.deepEqual(parametersOf(learner), before)
  update(learner, 1)
  assert.notDeepEqual(parametersOf(learner), before)
  const { updates, statistics } = learner.progress(false, null)
  assert.deepEqual([updates, statistics['train/skipped_updates']], [4, 2])
  assert.ok(Object.values(statistics).every(Number.isFinite))
})

test('one reward that no loss bears costs the minibatches that it is in, not the whole rollout', async () => {
  const environment = { id: 'gym:Broken-v0', options: { from: 6, to: 6 } }
  const learner = await createLearner(
    settings('gym:Broken-v0', { environments: 1, rolloutLength: 16, batchSize: 2, epochs: 1 }, { environment }),
  )
  update(learner, 1)
  // The second of four episodes broke in its second step, which the first one looks ahead to: two samples in one or two of the eight minibatches.
  assert.ok(learner.updates >= 6 && learner.updates < 8, `${learner.updates}`)
  assert.equal(learner.progress(false, null).statistics['train/skipped_updates'], 1)
  learner.dispose()
})

test('ten bad updates in a row end the learner with the terms named', async () => {
  const environment = { id: 'gym:Broken-v0', options: { from: 1, to: 1e9 } }
  const learner = await createLearner(settings('gym:Broken-v0', {}, { environment }))
  update(learner, 9)
  assert.throws(() => learner.update(), {
    code: 'diverged',
    message: /^Training stopped because policy loss and value loss were no finite numbers/,
  })
})

for (const actionSpace of [THREE, PLANE]) {
  for (const valueClipRange of [null, 0.2]) {
    test(`the gradient of the whole loss agrees with finite differences (${actionSpace.kind}, value clip ${valueClipRange})`, async () => {
      const spec = actorCriticNetwork({ torso: [], head: [{ kind: 'dense', units: 4, activation: 'tanh' }] }, OBSERVED, actionSpace)
      const engine = await createEngine('wasm', { deterministic: true })
      const network = engine.build(spec, 6)
      const policy = createPolicyHead(network, actionSpace)
      const random = seededRandom(4)
      const canonical = initialParameters(spec, 3).map((value) => value + random.uniform() - 0.5)
      const parameters = network.allocate()
      network.write(parameters, canonical)
      const samples: Samples = {
        observations: Float32Array.from({ length: 12 }, () => 2 * random.uniform() - 1),
        actions: policy.allocate(6),
        masks: null,
        logProbs: new Float32Array(6),
        values: new Float32Array(6),
        advantages: Float32Array.of(1.5, -0.7, 0.4, -1.2, 0.9, -0.3),
        returns: new Float32Array(6),
        memory: null,
      }
      network.forward(parameters, samples.observations, 6)
      policy.sample(random, samples.actions)
      policy.evaluate(samples.actions, samples.logProbs)
      // Log ratios within and beyond the clip range and values on both sides of theirs, all away from where the loss has a kink.
      const offsets = [0.4, -0.4, -0.4, 0.4, 0.05, -0.05]
      for (let i = 0; i < 6; i++) {
        samples.logProbs[i]! -= offsets[i]!
        samples.values[i] = network.output('value')[i]! - 1.5 * offsets[i]!
        samples.returns[i] = network.output('value')[i]! + [1, -1, 1, -1, 0.5, 0.3][i]!
      }
      const loss = new PpoLoss(network, policy)
      const coefficients = { clipRange: 0.2, valueClipRange, valueCoefficient: 0.5, entropyCoefficient: 0.1 }
      const at = (values: Float32Array) => {
        network.write(parameters, values)
        network.forward(parameters, samples.observations, 6)
        return loss.evaluate(samples, coefficients).loss
      }
      at(canonical)
      const arena = network.allocate()
      network.backward(parameters, samples.observations, 6, arena)
      const gradient = new Float32Array(canonical.length)
      network.read(arena, gradient)

      const h = 1 / 128
      let error = 0
      let size = 0
      for (let i = 0; i < canonical.length; i++) {
        const shifted = (by: number) => at(canonical.map((value, j) => (j === i ? value + by : value)))
        const numeric = (shifted(h) - shifted(-h)) / (2 * h)
        error += (numeric - gradient[i]!) ** 2
        size += numeric ** 2
      }
      assert.ok(size > 0.01)
      assert.ok(Math.sqrt(error / size) < 1e-3, `relative error ${Math.sqrt(error / size)}`)
    })
  }
}
