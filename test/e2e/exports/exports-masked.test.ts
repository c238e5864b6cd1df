/** Exported policies play tic-tac-toe, which throws at a forbidden move, as freshly initialised: what they would like best is often forbidden. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as tf from '@tensorflow/tfjs'
import * as ort from 'onnxruntime-web'
import { layout } from '../../../src/engines/layout/layout.ts'
import { registerEnv } from '../../../src/envs/registry.ts'
import { preset, presetNetwork } from '../../../src/learn/presets.ts'
import { encodeLayersModel } from '../../../src/policies/exports/layers-model.ts'
import { encodeOnnx } from '../../../src/policies/exports/onnx.ts'
import { policyFacts } from '../../../src/policies/policy-facts.ts'
import { loadPolicy } from '../../../src/policy.ts'
import type { PolicyFile } from '../../../src/ports/policy.ts'
import { sealTensors } from '../../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../../src/store/policy-file.ts'
import { someParameters } from '../../support/networks.ts'
import { id as game, make } from '../../support/tic-tac-toe.ts'

const GAMES = 20

registerEnv(game, { make })

function player(algorithm: string, id = game): PolicyFile {
  const network = presetNetwork(algorithm, preset(algorithm, id).network, id, {}, [])
  const facts = policyFacts({
    environment: { id, options: {} },
    wrappers: [],
    algorithm,
    network,
    normalisers: [],
    run: 'ab'.repeat(32),
    version: 1,
    steps: 1,
    returnMean: null,
  })
  return { facts, parameters: someParameters(network, 5) }
}

type Choose = (observation: Float32Array, mask: Uint8Array) => Promise<number>

/** The choices of whole games. */
async function movesOf(choose: Choose): Promise<number[]> {
  const board = make()
  const moves: number[] = []
  for (let seed = 0; seed < GAMES; seed++) {
    let { observation, info } = board.reset({ seed })
    for (let over = false; !over;) {
      const move = await choose(observation, info.actionMask as Uint8Array)
      moves.push(move)
      const step = board.step(move)
      observation = step.observation
      info = step.info
      over = step.terminated
    }
  }
  return moves
}

const best = (values: ArrayLike<number>) => Array.from(values).reduce((most, value, i) => (value > values[most]! ? i : most), 0)

for (const [algorithm, onnxOutput, layersOutput] of [
  ['ppo', 'logits', 'logits'],
  ['apex', 'q', 'advantage'],
] as const) {
  test(`${algorithm}: no exported policy plays a forbidden move, and all play alike`, async (context) => {
    const policy = player(algorithm)
    const loaded = await loadPolicy(sealTensors(policyTensors(policy, layout(policy.facts.network).slices)))
    const moves = await movesOf(async (observation, actionMask) => loaded.act(observation, { deterministic: true, actionMask }) as number)

    ort.env.wasm.numThreads = 1
    ort.env.logLevel = 'error'
    const session = await ort.InferenceSession.create(encodeOnnx(policy))
    context.after(() => session.release())
    const withOnnx: Choose = async (observation, mask) => {
      const action_mask = new ort.Tensor('bool', mask, [1, 9])
      const outputs = await session.run({ observation: new ort.Tensor('float32', observation, [1, 9]), action_mask })
      assert.deepEqual([...outputs.action!.data], [BigInt(best(outputs[onnxOutput]!.data as Float32Array))])
      return Number(outputs.action!.data[0])
    }
    assert.deepEqual(await movesOf(withOnnx), moves)

    await tf.setBackend('cpu')
    const files = await encodeLayersModel(policy, tf)
    const { modelTopology, weightsManifest } = JSON.parse(new TextDecoder().decode(files['model.json']))
    const weightData = files['weights.bin'].slice().buffer
    const model = await tf.loadLayersModel(tf.io.fromMemory({ modelTopology, weightSpecs: weightsManifest[0].weights, weightData }))
    context.after(() => model.dispose())
    const withLayers: Choose = async (observation, mask) => {
      const outputs = model.predict([tf.tensor(observation, [1, 9]), tf.tensor(Array.from(mask), [1, 9])]) as tf.Tensor[]
      return best(outputs[model.outputNames.indexOf(layersOutput)]!.dataSync())
    }
    assert.deepEqual(await movesOf(withLayers), moves)
  })
}

test('an ONNX model that needs sampling says so, and draws allowed moves with the probabilities of its policy', async (context) => {
  const greedy = player('ppo')
  const policy: PolicyFile = { ...greedy, facts: { ...greedy.facts, needsSampling: true } }
  assert.doesNotMatch(Buffer.from(encodeOnnx(greedy)).toString('latin1'), /sampl/)
  const bytes = encodeOnnx(policy)
  assert.match(Buffer.from(bytes).toString('latin1'), /read the ONNX output `sampled_action`/)
  const session = await ort.InferenceSession.create(bytes)
  context.after(() => session.release())
  const [rows, mask] = [20_000, [0, 1, 1, 0, 1, 1, 1, 0, 1]]
  const outputs = await session.run({
    observation: new ort.Tensor('float32', new Float32Array(9 * rows), [rows, 9]),
    action_mask: new ort.Tensor('bool', Uint8Array.from(Array(rows).fill(mask).flat()), [rows, 9]),
  })
  const drawn = Array.from(outputs.sampled_action!.data as BigInt64Array, Number)
  const loaded = await loadPolicy(sealTensors(policyTensors(policy, layout(policy.facts.network).slices)))
  for (const [move, expected] of loaded.probabilities(new Float32Array(9), { actionMask: mask }).entries()) {
    const share = drawn.filter((one) => one === move).length / rows
    // The runtime seeds itself, so the margin is eight standard errors.
    assert.ok(Math.abs(share - expected) <= 8 * Math.sqrt((expected * (1 - expected)) / rows), `move ${move}: ${share} for ${expected}`)
  }
  assert.equal(new Set(outputs.action!.data as BigInt64Array).size, 1)
})

test('sampled continuous actions of an ONNX model have the spread of its policy', async (context) => {
  const greedy = player('ppo', 'Pendulum-v1')
  const policy: PolicyFile = { ...greedy, facts: { ...greedy.facts, needsSampling: true } }
  const session = await ort.InferenceSession.create(encodeOnnx(policy))
  context.after(() => session.release())
  const rows = 20_000
  const outputs = await session.run({ observation: new ort.Tensor('float32', new Float32Array(3 * rows), [rows, 3]) })
  const drawn = Float32Array.from(outputs.sampled_action!.data as Float32Array).sort()
  const loaded = await loadPolicy(sealTensors(policyTensors(policy, layout(policy.facts.network).slices)))
  const { mean, std } = loaded.meanAndStd(new Float32Array(3))
  // One standard deviation below the mean lie 15.87 % of a Gaussian. The margin is eight standard errors of that quantile.
  assert.ok(Math.abs(drawn[Math.round(0.1587 * rows)]! - Math.max(-2, mean[0]! - std[0]!)) < 0.09 * std[0]!)
  assert.ok(drawn[0]! >= -2 && drawn.at(-1)! <= 2)
})
