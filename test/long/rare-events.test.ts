/** A gossip peer sees only its share of a rollout, and must still give a rare event the weight that one learner would. */
import { test } from 'node:test'
import { createWasmEngine } from '../../src/engines/wasm/wasm.ts'
import { UpdateStep } from '../../src/learn/algorithms/update.ts'
import { assertClose } from '../learn/helpers.ts'
import { defaultSettings } from '../support/tank.ts'

const settings = defaultSettings('ppo', { id: 'CartPole-v1', options: {} }, 100_000, {}, { layers: [8] })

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
