/** A gossip peer sees only its share of a rollout, and must still give a rare event the weight that one learner would. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { registerEnv } from '../../src/envs/registry.ts'
import { boxSpace } from '../../src/envs/spaces.ts'
import { UpdateStep } from '../../src/learn/algorithms/update.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { assertClose } from '../learn/helpers.ts'
import { defaultSettings } from '../support/tank.ts'

let hasReachedGoal = false

/** Each step costs 1. One episode of the whole run reaches the goal. Each instance's first episode has a penalty, and so the lowest return. */
registerEnv('Toy/LuckyOnce', () => {
  let steps = 0
  return {
    observationSpace: boxSpace([1], 0, 1),
    actionSpace: { kind: 'discrete', n: 2 },
    reset: () => ({ observation: Float32Array.of(0), info: {} }),
    step() {
      const phase = ++steps % 50
      const terminated = steps === 75 && !hasReachedGoal
      hasReachedGoal ||= terminated
      return { observation: Float32Array.of(phase / 50), reward: steps === 1 ? -5 : -1, terminated, truncated: phase === 0, info: {} }
    },
    close() {},
  }
})

const settings = defaultSettings('ppo', { id: 'Toy/LuckyOnce', options: {} }, 100_000, {}, { layers: [8] })

test("one lucky visit of the goal does not end a gossip peer's novelty bonus", async () => {
  hasReachedGoal = false
  const learner = await createLearner(settings)
  learner.setDivision({ peers: 8, leastSteps: 0 })
  while (learner.steps < 4_000) learner.update()
  assert.ok(hasReachedGoal)
  assert.ok(learner.progress(false, null).statistics['train/novelty_bonus']! > 0)
  learner.dispose()
})

test("a custom algorithm's gradient is clipped where that gradient times its weight exceeds the limit", () => {
  const network = createWasmEngine({ deterministic: true }).build(settings.network, 1)
  const hyperparameters = { learningRate: 1, maxGradientNorm: 0.5 }
  const stepLength = (norm: number, share: number) => {
    const [parameters, gradient] = [network.allocate(), network.allocate()]
    const values = new Float32Array(network.parameterCount)
    network.write(gradient, values.with(0, norm))
    const update = new UpdateStep(network, parameters, { kind: 'sgd', momentum: 0 }, { ...settings.algorithm, hyperparameters })
    update.begin(0, 1)
    update.apply(gradient, share)
    network.read(parameters, values)
    return -values[0]!
  }
  assertClose([stepLength(3, 1), stepLength(3, 1 / 8), stepLength(30, 1 / 8)], [0.5, 3, 4])
})
