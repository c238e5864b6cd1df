/** A policy for a camera beside numbers acts outside Grapevine as inside: scaled, normalised, stacked and moved into its bounds alike. */
import { test } from 'node:test'
import { layout } from '../../../src/engines/layout/layout.ts'
import type { Environment } from '../../../src/envs/contract/types.ts'
import { makeVectorEnv, registerEnv } from '../../../src/envs/registry.ts'
import { wrapVector } from '../../../src/envs/wrappers/wrap.ts'
import { ForwardPass } from '../../../src/learn/networks/forward.ts'
import { encodeOnnx } from '../../../src/policies/exports/onnx.ts'
import { policyFacts } from '../../../src/policies/policy-facts.ts'
import { loadPolicy } from '../../../src/policy.ts'
import { sealTensors } from '../../../src/store/formats/sealed-tensors.ts'
import { policyTensors } from '../../../src/store/policy-file.ts'
import { seededRandom } from '../../../src/util/random.ts'
import { assertClose } from '../../learn/helpers.ts'
import { someParameters } from '../../support/networks.ts'
import { runOnnx } from '../../support/onnx.ts'
import { planOverPreset } from '../../support/task-plan.ts'

const ID = 'CameraAndArm-v0'

/** Six steps an episode. */
registerEnv(ID, () => {
  const random = seededRandom(1, 'camera')
  let steps = 0
  const look = () => ({
    arm: Float32Array.from({ length: 3 }, () => 1_000 + 5 * random.uniform()),
    camera: Float32Array.from({ length: 64 }, () => Math.floor(256 * random.uniform())),
    goal: Float32Array.of(random.uniform()),
  })
  const own = {
    observationSpace: {
      ...{ kind: 'dict' },
      spaces: {
        arm: { kind: 'box', shape: [3], low: 990, high: 1_010 },
        camera: { kind: 'box', shape: [8, 8], low: 0, high: 255 },
        goal: { kind: 'box', shape: [1], low: 0, high: 1 },
      },
    },
    actionSpace: { kind: 'box', shape: [2], low: [100, -1], high: [200, 1] },
    reset() {
      steps = 0
      return { observation: look(), info: {} }
    },
    step() {
      return { observation: look(), reward: 0, terminated: ++steps === 6, truncated: false, info: {} }
    },
  }
  return own as unknown as Environment
})

test('its file and its ONNX graph say what happens to an observation, and to an action', async () => {
  const { wrappers, network } = planOverPreset({ algorithm: 'ppo', environment: ID, environmentOptions: {}, hyperparameters: {} })
  const vector = wrapVector(makeVectorEnv(ID, 1), wrappers)
  const moments = { count: 10, mean: Float64Array.of(1_002, 1_003, 1_001), m2: Float64Array.of(20, 30, 40) }
  vector.moments.at(-1)!.setOwn(moments)
  for (const each of vector.moments) each.frozen = true
  const facts = policyFacts({
    ...{ environment: { id: ID, options: {} }, wrappers, algorithm: 'ppo', network, normalisers: vector.moments.map((each) => each.own()) },
    ...{ run: 'ab'.repeat(32), version: 1, steps: 1, returnMean: null },
  })
  const parameters = someParameters(network, 3)
  const policy = await loadPolicy(sealTensors(policyTensors({ facts, parameters }, layout(network).slices)))
  const forward = new ForwardPass(facts, parameters)
  // The same observations, as the environment gives them.
  const plain = makeVectorEnv(ID, 1)
  const [size, wide] = [68, 4 * 68]
  const out = (length: number) => ({
    ...{ observations: new Float32Array(length), finalObservations: new Float32Array(length) },
    ...{ rewards: new Float32Array(1), terminated: new Uint8Array(1), truncated: new Uint8Array(1) },
  })
  const [seen, raw] = [out(wide), out(size)]
  vector.reset(0, seen.observations)
  plain.reset(0, raw.observations)
  const frames: Float32Array[] = []
  for (let step = 0; step < 9; step++) {
    forward.run(seen.observations)
    const mean = forward.output('mean')!
    const expected = [150 + 50 * Math.min(Math.max(mean[0]!, -1), 1), Math.min(Math.max(mean[1]!, -1), 1)]
    assertClose(policy.act(raw.observations, { deterministic: true }) as Float32Array, expected, 1e-5, 1e-4)

    frames.push(raw.observations.slice())
    const last = [3, 2, 1, 0].map((age) => frames[Math.max(frames.length - 1 - age, 0)]!)
    const stacked = Float32Array.from([
      ...last.flatMap((frame) => [...frame.subarray(0, 3)]),
      ...Array.from({ length: 64 }, (_, i) => last.map((frame) => frame[3 + i]!)).flat(),
      ...last.map((frame) => frame[67]!),
    ])
    const graph = await runOnnx(encodeOnnx({ facts, parameters }), network, stacked)
    assertClose(graph.mean!.data as Float32Array, [...mean], 1e-4, 1e-4)

    vector.step(Float32Array.of(mean[0]!, mean[1]!), seen)
    plain.step(Float32Array.of(0, 0), raw)
    if (raw.terminated[0] === 0) continue
    frames.length = 0
    policy.reset()
  }
})
