/** What leaves Grapevine computes what is computed here: plain TypeScript, ONNX Runtime and TensorFlow.js against the engine that trained. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as tf from '@tensorflow/tfjs'
import * as ort from 'onnxruntime-web'
import { layout } from '../../../src/engines/layout/layout.ts'
import { createWasmEngine } from '../../../src/engines/wasm/wasm.ts'
import { ForwardPass } from '../../../src/learn/networks/forward.ts'
import { encodeLayersModel } from '../../../src/policies/exports/layers-model.ts'
import { encodeOnnx } from '../../../src/policies/exports/onnx.ts'
import { policyOf } from '../../../src/policies/trained-policy.ts'
import type { NetworkSpec } from '../../../src/ports/model.ts'
import type { ObservationStage } from '../../../src/ports/policy.ts'
import { assertClose } from '../../learn/helpers.ts'
import {
  BATCH,
  BOX_TABLES,
  CLOCK,
  facts,
  head,
  JOBS,
  NETWORKS,
  paddedTo,
  ROW_COUNTS,
  reference,
  rowStages,
  SEQUENCES,
  SERVERS,
  someParts,
  takingParts,
  withParts,
} from '../../support/exported.ts'
import { someParameters, someValues } from '../../support/networks.ts'
import { runOnnx } from '../../support/onnx.ts'

for (const [name, spec] of Object.entries({ ...NETWORKS, ...BOX_TABLES })) {
  test(`${name}: plain TypeScript, ONNX Runtime and TensorFlow.js agree with the engine within 1e-5`, async () => {
    const { parameters, observations, outputs } = await reference(spec)
    const width = observations.length / BATCH

    const forward = new ForwardPass(facts(spec), parameters)
    for (let row = 0; row < BATCH; row++) {
      forward.run(observations.slice(row * width, (row + 1) * width))
      for (const { name: output, size } of spec.heads)
        assertClose(forward.output(output)!, outputs[output]!.slice(row * size, (row + 1) * size), 1e-5, 1e-5)
    }

    const results = await runOnnx(encodeOnnx({ facts: facts(spec), parameters }), spec, observations)
    for (const [output, values] of Object.entries(outputs)) assertClose(results[output]!.data as Float32Array, values, 1e-5, 1e-5)
    if (name === 'dueling') {
      const { value, advantage } = outputs
      const q = [...advantage!].map((a, i) => {
        const row = Math.floor(i / 3)
        return value![row]! + a - (advantage![3 * row]! + advantage![3 * row + 1]! + advantage![3 * row + 2]!) / 3
      })
      assertClose(results.q!.data as Float32Array, q, 1e-5, 1e-5)
    }

    await tf.setBackend('cpu')
    if (name in BOX_TABLES) {
      const message = /^A network that reads a table row by row cannot be exported for TensorFlow.js; use --format onnx/
      return assert.rejects(encodeLayersModel({ facts: facts(spec), parameters }, tf), { code: 'bad_network', message })
    }
    const files = await encodeLayersModel({ facts: facts(spec), parameters }, tf)
    const { modelTopology, weightsManifest, userDefinedMetadata } = JSON.parse(new TextDecoder().decode(files['model.json']))
    const loaded = await tf.loadLayersModel(
      tf.io.fromMemory({ modelTopology, weightSpecs: weightsManifest[0].weights, weightData: files['weights.bin'].slice().buffer }),
    )
    const predicted = loaded.predict(tf.tensor(observations, [BATCH, ...spec.input])) as tf.Tensor[]
    for (const [i, { name: output }] of spec.heads.entries()) {
      assert.equal(loaded.outputNames[i], output)
      assertClose(predicted[i]!.dataSync() as Float32Array, outputs[output]!, 1e-5, 1e-5)
    }
    for (const { name: vector } of spec.vectors) assertClose(userDefinedMetadata.vectors[vector], outputs[vector]!)
    loaded.dispose()
  })
}

test('an ONNX model makes the copies of a table itself', async () => {
  const spec: NetworkSpec = { input: [9], torso: [], heads: [head('logits', 2)], vectors: [] }
  const parameters = someParameters(spec, 5)
  const observe: ObservationStage[] = [
    { kind: 'append', from: 1, size: 4 },
    { kind: 'transpose', from: 5, size: 4, channels: 2 },
  ]
  const model = encodeOnnx({ facts: { ...facts(spec, observe), observationShape: [5] }, parameters })
  const { logits } = await runOnnx(model, { ...spec, input: [5] }, Float32Array.of(9, 1, 2, 3, 4))
  const forward = new ForwardPass(facts(spec), parameters)
  forward.run(Float32Array.of(9, 1, 2, 3, 4, 1, 3, 2, 4))
  assertClose(logits!.data as Float32Array, forward.output('logits')!, 1e-5, 1e-5)
})

test('the copies of a table come before the last action', async () => {
  const spec: NetworkSpec = { input: [7], torso: [], heads: [head('logits', 2)], vectors: [] }
  const parameters = someParameters(spec, 5)
  const observe: ObservationStage[] = [
    { kind: 'append', from: 1, size: 2 },
    { kind: 'lastAction', choices: [2], bounds: [] },
  ]
  const model = encodeOnnx({ facts: { ...facts(spec, observe), observationShape: [3] }, parameters })
  const { logits } = await runOnnx(model, { ...spec, input: [5] }, Float32Array.of(9, 3, 4, 0, 1))
  const forward = new ForwardPass(facts(spec), parameters)
  forward.run(Float32Array.of(9, 3, 4, 3, 4, 0, 1))
  assertClose(logits!.data as Float32Array, forward.output('logits')!, 1e-5, 1e-5)
})

test('normalising is part of the ONNX graph, for stacked frames as well', async () => {
  const spec: NetworkSpec = { input: [4], torso: [], heads: [head('logits', 2)], vectors: [] }
  const parameters = someParameters(spec, 5)
  const observe: ObservationStage[] = [
    { kind: 'normalise', clip: 1.5, epsilon: 1e-8, mean: [1, -1], variance: [4, 0.25] },
    { kind: 'stack', frames: 2, depth: 2 },
  ]
  const observed = Float32Array.of(3, -0.5, 100, -1)
  const { logits } = await runOnnx(encodeOnnx({ facts: facts(spec, observe), parameters }), spec, observed)
  const forward = new ForwardPass(facts(spec), parameters)
  // (3 - 1) / 2, (-0.5 + 1) / 0.5, clipped, 0
  forward.run(Float32Array.of(1, 1, 1.5, 0))
  assertClose(logits!.data as Float32Array, forward.output('logits')!, 1e-5, 1e-5)
})

type Parts = ReturnType<typeof someParts>

const engine = createWasmEngine({ deterministic: true })

/** The stages of a policy for `spec`: `rowStages`, and one that doubles the clock. */
function stagesFor(spec: NetworkSpec): ObservationStage[] {
  const runs = layout(spec).parts.flatMap(({ name, offset, size }) => (name === 'clock' ? { from: offset, size } : []))
  const clock: ObservationStage = { kind: 'normalise', runs, clip: 10, epsilon: 0, mean: [0, 0], variance: [0.25, 0.25] }
  return [...(runs.length > 0 ? [clock] : []), ...rowStages(spec)]
}

/** `given` after `stagesFor`. */
function normalised({ parts }: NetworkSpec, given: Parts): Parts {
  const ofRow = (row: number[]) => row.map((value, i) => Math.min(Math.max(i === 0 ? (value - 0.5) / 2 : 2 * (value + 1), -1.5), 1.5))
  return parts!.map(({ name, table }, i) =>
    table?.isSequence ? (given[i] as number[][]).map(ofRow) : (given[i] as number[]).map((value) => (name === 'clock' ? 2 : 1) * value),
  )
}

/** The inputs of an ONNX model for a batch with `given` twice. */
function inputsOf({ parts }: NetworkSpec, given: Parts): Record<string, ort.Tensor> {
  const twice = (values: number[], ...shape: number[]) => new ort.Tensor('float32', [...values, ...values], [2, ...shape])
  const rest = given.filter((_, i) => !parts![i]!.table?.isSequence).flat(2)
  const inputs: Record<string, ort.Tensor> = rest.length > 0 ? { observation: twice(rest, rest.length) } : {}
  for (const [i, { name, shape, table }] of parts!.entries())
    if (table?.isSequence)
      inputs[parts!.length === 1 ? 'observation' : `observation.${name}`] = twice(given[i]!.flat(), given[i]!.length, shape[1]! - 1)
  return inputs
}

for (const [name, spec] of Object.entries(SEQUENCES)) {
  test(`${name}: plain TypeScript and ONNX Runtime agree with the engine on any number of rows`, async () => {
    const parameters = someValues(layout(spec).parameterCount, -0.5, 0.5, 1)
    const file = { facts: { ...facts(spec, stagesFor(spec)), action: { kind: 'discrete', n: spec.heads[0]!.size } as const }, parameters }
    const session = await ort.InferenceSession.create(encodeOnnx(file))
    const pass = new ForwardPass(file.facts, parameters)
    const policy = takingParts(policyOf(file, { pass }), spec)
    const states = new Float32Array(spec.memory ?? 0)
    for (const count of ROW_COUNTS) {
      const given = someParts(spec, count, count)
      const memory = spec.memory && { memory: new ort.Tensor('float32', [...states, ...states], [2, spec.memory]) }
      const { roomy, flat } = paddedTo(spec, normalised(spec, given), 12)
      const network = engine.build(roomy, 1)
      const arena = network.allocate()
      network.write(arena, parameters)
      network.forward(arena, flat, 1, spec.memory ? { states, after: states } : undefined)
      if (count <= 5) assertClose([policy.value(paddedTo(spec, given, 5).flat)], network.output('value'), 1e-5, 1e-5)
      policy.act(given.length > 1 ? given : given[0]!)
      const results = await session.run({ ...inputsOf(spec, given), ...memory })
      for (const { name: output } of spec.heads) {
        const expected = network.output(output)
        assertClose(pass.output(output)!, expected, 1e-5, 1e-5)
        assertClose(results[output]!.data as Float32Array, [...expected, ...expected], 1e-5, 1e-5)
      }
      network.dispose()
    }
    await session.release()
  })
}

test('dense layers get the padding that they were trained with, and refuse more rows', async () => {
  const spec = withParts([CLOCK, JOBS, SERVERS], head('logits', 2))
  const network = { ...spec, parts: undefined }
  const file = { facts: { ...facts(spec, stagesFor(spec)), network }, parameters: someParameters(network, 3) }
  const session = await ort.InferenceSession.create(encodeOnnx(file))
  const [pass, plain] = [1, 2].map(() => new ForwardPass(file.facts, file.parameters)) as [ForwardPass, ForwardPass]
  const policy = takingParts(policyOf(file, { pass }), spec)
  for (const count of [0, 2, 5]) {
    const given = someParts(spec, count, count)
    plain.run(paddedTo(spec, normalised(spec, given), 5).flat)
    policy.act(given)
    const expected = plain.output('logits')!
    assertClose(pass.output('logits')!, expected, 1e-5, 1e-5)
    assertClose((await session.run(inputsOf(spec, given))).logits!.data as Float32Array, [...expected, ...expected], 1e-5, 1e-5)
  }
  const many = someParts(spec, 6, 1)
  assert.throws(() => policy.act(many), {
    code: 'shape',
    message: /^"jobs" has 6 rows, and the dense layers of this policy read at most 5/,
  })
  await assert.rejects(session.run(inputsOf(spec, many)))
  await session.release()
})
