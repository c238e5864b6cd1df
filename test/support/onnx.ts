/** ONNX Runtime, which only the slow tiers install. */
import * as ort from 'onnxruntime-web'
import type { NetworkSpec } from '../../src/ports/model.ts'

/** Outputs of an ONNX model for a batch of observations. */
export async function runOnnx(bytes: Uint8Array, spec: NetworkSpec, observations: Float32Array) {
  ort.env.wasm.numThreads = 1
  ort.env.logLevel = 'error'
  const session = await ort.InferenceSession.create(bytes)
  const results = await session.run({
    observation: new ort.Tensor('float32', observations, [observations.length / spec.input.reduce((a, b) => a * b, 1), ...spec.input]),
  })
  await session.release()
  return results
}
