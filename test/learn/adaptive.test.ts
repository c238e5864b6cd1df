/** What the default PPO decides from spaces and budget, and what it adapts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { Adaptation, type Observed } from '../../src/learn/algorithms/ppo/adaptation.ts'
import { ppo } from '../../src/learn/algorithms/ppo/definition.ts'
import { HYPERPARAMETERS } from '../../src/learn/algorithms/ppo/hyperparameters.ts'
import { PolicyRate } from '../../src/learn/algorithms/ppo/policy-rate.ts'
import { withDefaults } from '../../src/learn/algorithms/rules.ts'
import { fittedPreset, type Situation } from '../../src/learn/defaults/recipe.ts'
import { smoothAmounts } from '../../src/learn/maths/amounts.ts'

const ROBOT = {
  observationSpace: boxSpace([17], -10, 10),
  actionSpace: boxSpace([6], -1, 1),
  storedBytes: 68,
  isFlags: false,
  isNormalised: true,
  policyLag: 0,
  agents: 1,
  budget: 100_000,
  given: {},
  searched: [],
}
const fitted = (more: Partial<Situation> = {}) => fittedPreset(ppo.presets['*'], { ...ROBOT, ...more })
const adapting = (given: Situation['given']) => new Adaptation(withDefaults(HYPERPARAMETERS, given))
const SEEN: Observed = { kl: 0.01, annealing: 1, steps: 100, terminated: false }

test('rollouts grow with the budget, and have eight updates', () => {
  const sizes = [1e3, 1e5, 1e6, 1e8].map((budget) => fitted({ budget }).hyperparameters)
  assert.deepEqual(
    sizes.map(({ rolloutLength }) => rolloutLength),
    [16, 64, 256, 2_048],
  )
  for (const { epochs, rolloutLength, batchSize } of sizes)
    assert.equal((Number(epochs) * 8 * Number(rolloutLength)) / Number(batchSize), 8)
  assert.equal(fitted({ budget: 1e10 }).hyperparameters.rolloutLength, 16_384)
  assert.equal(fitted({ given: { environments: 2 } }).hyperparameters.rolloutLength, 256)
})

test('what is given or searched is not adapted, and a low learning rate leaves the minibatches as they are', () => {
  const { hyperparameters: h } = fitted({ given: { learningRate: 3e-4, gamma: 0.9, entropyCoefficient: 0.1 }, searched: ['lambda'] })
  assert.deepEqual([h.adaptiveKl, h.leastLambda, h.explorationSteps, h.adaptiveLambda], [null, null, 0, false])
  assert.equal(h.batchSize, fitted().hyperparameters.batchSize)
  assert.deepEqual(fitted({ given: fitted().hyperparameters }), {
    ...fitted(),
    sizing: { ...fitted().sizing, given: ['environments', 'batchSize'] },
  })
})

test('the rate settles where the divergence is the wanted one, and never above the schedule', () => {
  for (const [klAtFullRate, annealing, expected] of [
    [1, 1, 0.1],
    [1, 0.25, 0.05],
    [0.001, 1, 1],
  ] as const) {
    const adaptation = adapting({ adaptiveKl: 0.01 })
    for (let i = 0; i < 100; i++) adaptation.observe({ ...SEEN, annealing, kl: klAtFullRate * adaptation.policyRate ** 2 }, 0)
    adaptation.observe({ ...SEEN, kl: Number.NaN }, 0)
    assert.ok(Math.abs(adaptation.policyRate - expected) < 1e-6)
  }
})

test('the horizon grows from the length of an episode, and a copy goes on alike', () => {
  const horizons = (ends: number) => {
    const [adaptation, copy] = [0, 1].map(() => adapting({ gamma: 1 - 1 / 480, gammaWarmupSteps: 1_000 })) as [Adaptation, Adaptation]
    adaptation.observe({ ...SEEN, steps: 600, ends }, 0)
    copy.numbers = adaptation.numbers
    return [0, 500, 1_000, 9_000].map((steps) => {
      copy.scheduleSteps = steps
      return Math.round(1 / (1 - copy.gamma))
    })
  }
  assert.deepEqual(horizons(5), [120, 240, 480, 480])
  assert.deepEqual(horizons(600), [30, 120, 480, 480])
  for (const few of [0, 1]) assert.deepEqual(horizons(few), [480, 480, 480, 480])
})

test('eight discrete components may move the policy as far as eight continuous actions', () => {
  const actionSpace = { kind: 'composite', choices: Array(8).fill(3), low: new Float32Array(), high: new Float32Array() } as const
  assert.equal(fitted({ actionSpace }).hyperparameters.adaptiveKl, fitted({ actionSpace: boxSpace([8], -1, 1) }).hyperparameters.adaptiveKl)
})

test('an amount shares its gradient with its neighbours, and with no other component or row', () => {
  const space = { kind: 'composite', choices: [2, 20], ordered: [false, true], low: new Float32Array(), high: new Float32Array() } as const
  const gradient = new Float32Array(44).with(23, 3).with(25, 1)
  smoothAmounts(space, gradient)
  const ofAmounts = Array.from({ length: 20 }, (_, i) => Math.tanh(0.5) * Math.exp(-Math.abs(i - 1)) + (i === 1 ? 0.1 : 0))
  for (const [i, expected] of [...Array(23).fill(0), 3, ...ofAmounts].entries()) assert.ok(Math.abs(gradient[i]! - expected) < 1e-6, `${i}`)
})

test('the short horizon holds until an episode terminates, and a copy goes on alike', () => {
  const [adaptation, copy] = [0, 1].map(() => adapting({ endlessGamma: 0.9, endlessLambda: 0.5 })) as [Adaptation, Adaptation]
  assert.deepEqual([adaptation.gamma, adaptation.lambda, adaptation.runningVariance(100).toFixed(6)], [0.9, 0.5, '10.000000'])
  for (const terminated of [true, false]) adaptation.observe({ ...SEEN, terminated }, 0)
  copy.numbers = adaptation.numbers
  assert.deepEqual([copy.gamma, copy.lambda, copy.runningVariance(0).toFixed(6)], [0.99, 0.95, '9.000000'])
})

test("the adapted rate scales the policy's step alone", () => {
  const spec = ppo.network(fitted().network, ROBOT.observationSpace, ROBOT.actionSpace)
  const network = createWasmEngine({ deterministic: true }).build(spec, 1)
  const [parameters, gradient] = [network.allocate(), network.allocate()]
  const values = new Float32Array(network.parameterCount).fill(-1)
  network.write(gradient, values)
  new PolicyRate(network, 2).scale(0.25, 1)
  network.step(network.createOptimiser({ kind: 'sgd', momentum: 0 }), parameters, gradient, 1, null)
  network.read(parameters, values)
  const moves = new Set(network.slices.map(({ name, offset }) => `${name.split('/')[0]} ${values[offset]}`))
  assert.deepEqual([...moves], ['mean 0.25', 'value 1', 'logStd 2'])
})
