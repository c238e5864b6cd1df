/** The two rules of SAC's and DQN's general preset: centred values, and returns that end before an exploring action. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createEngine } from '../../src/engines/create.ts'
import { boxSpace } from '../../src/envs/contract/spaces.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { CentredValues } from '../../src/learn/networks/centred-values.ts'
import { duelingNetwork } from '../../src/learn/networks/networks.ts'
import type { SharedTransitions } from '../../src/ports/experience.ts'
import { defaultSettings } from '../support/tank.ts'
import { assertClose } from './helpers.ts'

const observationSpace = boxSpace([1], 0, 1)
const actionSpace = { kind: 'discrete', n: 2 } as const

async function dueling() {
  const engine = await createEngine('wasm', { deterministic: true })
  return engine.build(duelingNetwork({ torso: [], head: [] }, observationSpace, actionSpace), 1)
}

for (const [hasTerminated, bias, where] of [
  [false, 20, 'a fifth of reward / (1 - gamma)'],
  [true, 2, '2 where episodes terminate'],
] as const)
  test(`the bias of both networks settles at ${where}, and no other parameter moves`, async () => {
    const network = await dueling()
    const [online, target] = [network.allocate(), network.allocate()]
    const centred = CentredValues.of(network, ['value/bias'])!
    const at = network.slices.find(({ name }) => name === 'value/bias')!.offset
    const values = new Float32Array(network.parameterCount)
    for (let update = 0; update < 2_000; update++) {
      network.read(target, values)
      centred.follow(Float32Array.of(1 + 0.99 * values[at]!), Float32Array.of(0.99), hasTerminated, online, target)
    }
    for (const arena of [online, target]) {
      network.read(arena, values)
      assertClose(
        values,
        values.map((_, i) => (i === at ? bias : 0)),
        1e-2,
        1e-3,
      )
    }
  })

test("averaging moves the target network's bias too, and none of its weights", async () => {
  const learner = await createLearner(defaultSettings('apex', { id: 'Toy/Tank', options: {} }, 1_000, {}, { layers: [8] }))
  const { parameterCount, slices } = learner.description
  const targetNow = () => {
    const into = { parameters: new Float32Array(parameterCount), target: new Float32Array(parameterCount) }
    learner.snapshot(into)
    return into.target
  }
  const expected = targetNow()
  expected[slices.find(({ name }) => name === 'value/bias')!.offset]! += 3
  learner.mix(new Float32Array(parameterCount).fill(3))
  assert.deepEqual(targetNow(), expected)
  learner.dispose()
})

test('a network without the bias is not centred', async () => {
  assert.equal(CentredValues.of(await dueling(), ['critics/q1/bias']), null)
})

registerEnv('Toy/Endless', () => ({
  observationSpace,
  actionSpace,
  reset: () => ({ observation: Float32Array.of(0.5), info: {} }),
  step: (action) => ({ observation: Float32Array.of(0.5), reward: Number(action), terminated: false, truncated: false, info: {} }),
  close() {},
}))

/**
 * For each transition of a policy that hardly changes: the sum of the discounts of the steps after its first, and what those steps earned.
 */
async function returnsOf(greedyReturns: boolean, learningStarts = 64) {
  const rates = { learningRate: 1e-9, finalLearningRate: 1e-9, learningStarts }
  const hyperparameters = { gamma: 0.5, greedyReturns, environments: 1, epsilonBase: 0.9, epsilonExponent: 0, ...rates }
  const settings = defaultSettings('apex', { id: 'Toy/Endless', options: {} }, 1_000, hyperparameters, { layers: [8] })
  const learner = await createLearner({ ...settings, experienceShare: 1 })
  while (learner.steps < 400) learner.update()
  const { rewards, discounts, actions } = learner.offerExperience(400) as SharedTransitions
  learner.dispose()
  return [...discounts].map((discount, i) => ({ rest: 1 - 2 * discount, earnedLater: rewards[i]! - actions[i]! }))
}

test('after its first action, a greedy return has only greedy ones', async () => {
  // The observation is constant, so one action is always the greedy one. Action 0 earns nothing later, and action 1 earns `rest`.
  const isOfOneAction = (returns: Awaited<ReturnType<typeof returnsOf>>) =>
    returns.every(({ earnedLater }) => earnedLater === 0) || returns.every(({ earnedLater, rest }) => earnedLater === rest)
  const [greedy, plain] = [await returnsOf(true), await returnsOf(false)]
  assert.ok(isOfOneAction(greedy) && !isOfOneAction(plain))
  assert.deepEqual(new Set(greedy.map(({ rest }) => rest)), new Set([0, 0.5, 0.75, 0.875]))
  assert.deepEqual(new Set(plain.map(({ rest }) => rest)), new Set([0.875]))
})

test('before the first update no action counts as greedy, so every return has one step', async () => {
  assert.deepEqual(new Set((await returnsOf(true, 500)).map(({ rest }) => rest)), new Set([0]))
})
