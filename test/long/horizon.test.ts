/** PPO's value targets, its choice of lambda, and its novelty bonus. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { ValueNormaliser } from '../../src/envs/wrappers/values/normaliser.ts'
import type { Samples } from '../../src/learn/algorithms/minibatches.ts'
import { Novelty, rarityOfRewards } from '../../src/learn/algorithms/ppo/novelty.ts'
import { PopArt } from '../../src/learn/algorithms/ppo/pop-art.ts'
import { FloatRows } from '../../src/learn/collect/observation-rows.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { initialParameters } from '../../src/learn/networks/initialise.ts'
import { valueIn } from '../../src/policies/inside.ts'
import { policyFacts } from '../../src/policies/policy-facts.ts'
import { assertClose, trajectoryOf } from '../learn/helpers.ts'
import { defaultSettings, trained } from '../support/tank.ts'

const shown = (step: number, length: number, oneHot: number) =>
  oneHot ? Float32Array.from({ length }, (_, i) => Number(i === step)) : Float32Array.of(step / length)

/** Episodes of `length` steps whose observation is a clock. An action of 1 pays 1 after `delay` steps, on top of `offset` in every step. */
registerEnv('Toy/Later', ({ length = 100, delay = 0, offset = 0, oneHot = 0 }) => {
  let actions: number[] = []
  const observe = () => shown(actions.length, Number(length), Number(oneHot))
  return {
    observationSpace: boxSpace([observe().length], 0, 1),
    actionSpace: { kind: 'discrete', n: 2 },
    reset() {
      actions = []
      return { observation: observe(), info: {} }
    },
    step(action) {
      actions.push(Number(action))
      const reward = Number(offset) + (actions[actions.length - 1 - Number(delay)] ?? 0)
      return { observation: observe(), reward, terminated: actions.length === length, truncated: false, info: {} }
    },
    close() {},
  }
})

const later = (options: Record<string, number>, steps: number, given = {}) =>
  defaultSettings('ppo', { id: 'Toy/Later', options }, steps, given)

test('PopArt standardises the targets, and the values of the critic stay what they were', () => {
  const { network: spec } = later({}, 1_000)
  const network = createWasmEngine({ deterministic: true }).build(spec, 3)
  const parameters = network.allocate()
  network.write(parameters, initialParameters(spec, 1))
  const normaliser = new ValueNormaliser({ gamma: 0.99, popArt: true }, [], 1)
  normaliser.moments[1].add(Float32Array.of(-1, 0, 3, 0), 2)
  const values = () => {
    const { mean, deviation } = normaliser.units()
    network.forward(parameters, Float32Array.of(0.1, 0.5, 1), 3)
    return network.output('value').map((value) => deviation * value + mean)
  }
  const before = values()
  const popArt = new PopArt(normaliser, network, parameters)
  const returns = Float32Array.of(99, 103)
  popArt.count(returns, null)
  popArt.normalise({ returns, values: new Float32Array(2) } as Samples, 2)
  // Of -1, 3, 99 and 103 the mean is 51, and the variance 2,504.
  assertClose(returns, [48 / Math.sqrt(2_504), 52 / Math.sqrt(2_504)])
  assertClose(values(), before, 0, 1e-4)
})

test('the first termination of an endless task ends the centring, and leaves the values what they were', () => {
  const network = createWasmEngine({ deterministic: true }).build(later({}, 1_000).network, 2)
  const normaliser = new ValueNormaliser({ gamma: 0.99, popArt: true }, [], 1)
  normaliser.moments[0].add(Float64Array.of(-1, 0, 0), 1)
  normaliser.moments[1].add(Float32Array.of(-2, 0, 2, 0), 2)
  const popArt = new PopArt(normaliser, network, network.allocate())
  popArt.remember()
  normaliser.moments[0].add(Float64Array.of(-1, 1, 1), 1)
  // A reward of -1 for ever is worth -100.
  assertClose(Object.values(popArt.units), [0, -100, 2])
  const returns = Float32Array.of(-102, -98)
  popArt.count(returns, null)
  popArt.normalise({ returns, values: new Float32Array(2) } as Samples, 2)
  popArt.remember()
  assertClose([...returns, ...Object.values(popArt.units)], [-1, 1, 0, -100, 2])
})

test('lambda rises where actions pay later than the critic foresees, and falls where they pay at once', async () => {
  const lambdaWith = async (delay: number) => {
    // A policy that hardly moves keeps the evidence the same.
    const learner = await trained(
      later({ delay, length: 1_000 }, 30_000, { learningRate: 1e-9, batchSize: 1_024, rolloutLength: 128, epochs: 1 }),
    )
    const { statistics } = learner.progress(false, null)
    learner.dispose()
    return statistics['train/gae_lambda']!
  }
  // Lambda starts at 0.967.
  const [atOnce, delayed] = [await lambdaWith(0), await lambdaWith(30)]
  assert.ok(atOnce < 0.96 && delayed > 0.98, `${atOnce} and ${delayed}`)
})

test('a lambda or gamma that is given is not adapted', async () => {
  const learner = await trained(later({}, 2_000, { lambda: 0.95, gamma: 0.99 }))
  const { statistics } = learner.progress(false, null)
  learner.dispose()
  assert.deepEqual([statistics['train/gae_lambda'], statistics['train/gamma']], [0.95, 0.99])
})

for (const [length, oneHot] of [
  [1, 0],
  [10, 0],
  [5, 1],
] as const)
  test(`values are in the units of the rewards, in episodes of ${length} ${oneHot ? 'one-hot ' : ''}steps with an offset`, async () => {
    const settings = later({ length, oneHot, offset: 500 }, 8_000)
    const learner = await trained(settings)
    const parameters = new Float32Array(learner.description.parameterCount)
    learner.snapshot({ parameters, target: null })
    const replica = {
      ...settings,
      algorithm: 'ppo',
      normalisers: learner.normalisers().all,
      run: '',
      version: 0,
      steps: 0,
      returnMean: null,
    }
    const facts = policyFacts(replica)
    const network = createWasmEngine({ deterministic: true }).build(settings.network, 1)
    const arena = network.allocate()
    network.write(arena, parameters)
    for (const step of [0, length - 1]) {
      const input = shown(step, length, oneHot)
      network.forward(arena, input, 1)
      const output = (name: string) => (name === 'value' ? network.output(name) : null)
      const value = valueIn({ facts, observation: input, input, mask: Uint8Array.of(1, 1), critics: undefined, output })
      const expected = (501 * (1 - 0.997 ** (length - step))) / (1 - 0.997)
      assert.ok(Math.abs(value - expected) < 0.5, `${value} for ${expected}`)
    }
    learner.dispose()
  })

test('a resumed learner continues bit for bit with all that it adapted', async () => {
  const settings = defaultSettings('ppo', { id: 'MinAtar/Freeway-v0', options: {} }, 2_000, { environments: 2 }, { layers: [8] })
  const first = await trained(settings)
  const resumed = await createLearner(settings)
  resumed.restoreState(first.saveState({ replay: false }))
  for (const learner of [first, resumed]) for (let i = 0; i < 3; i++) learner.update()
  assert.ok(first.progress(false, null).statistics['train/novelty_bonus']! > 0)
  assert.deepEqual(resumed.saveState({ replay: false }), first.saveState({ replay: false }))
  for (const learner of [first, resumed]) learner.dispose()
})

test('an action gets credit for the first visits that follow it in its episode', () => {
  // Three of the five observations are first visits: the second episode begins at the fourth.
  const trajectory = trajectoryOf({ rewards: [[0, 0, 0, 0, 0]], discounts: [[1, 1, 0, 1, 1]], bootstrap: [0] })
  const advantages = new Float32Array(5).fill(1)
  new Novelty(1).add(trajectory, new FloatRows(Float32Array.of(1, 1, 2, 2, 2), 1), 10, advantages)
  assertClose(advantages, [1 + 10 * (-0.6 + 0.8 * 0.4), 1 + 10 * 0.4, 1, 1 + 10 * -0.6, 1])
})

test('rewards are rare until most episodes get one, or until one comes every 1,000 steps', () => {
  const rarity = (shareOfLowest: number, lengthMean: number | null) => rarityOfRewards({ shareOfLowest, lengthMean })
  assertClose(
    [rarity(0, null), rarity(1, 10), rarity(0.95, 100), rarity(0.95, 10), rarity(0.75, 5_000), rarity(0.5, 5_000)],
    [1, 1, 0.5, 0, 0.5, 0],
  )
})
