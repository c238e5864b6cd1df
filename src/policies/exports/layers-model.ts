/**
 * Exports a policy's network as a TensorFlow.js layers model: `model.json` and `weights.bin`.
 *
 * The input is the network's input, already normalised and stacked. The outputs have the names and order of the network's heads; a custom
 * model keeps its own outputs. SAC adds `action`, the deterministic action in [-1, 1]. Parameter vectors outside the layers, and everything
 * else needed to act, are in `userDefinedMetadata`. With action masks, `action_mask` (1 or 0 per action) is a second input, and a forbidden
 * action's output is in effect minus infinity.
 */

import type { io, LayersModel, SymbolicTensor, Tensor } from '@tensorflow/tfjs'
import type { Layer } from '../../engines/layout/layers.ts'
import { type FreeVector, LAYER_NORM_EPSILON, layout } from '../../engines/layout/layout.ts'
import { findOwnModel } from '../../engines/own-models.ts'
import type { Tfjs } from '../../engines/tfjs/backend.ts'
import { hasTables } from '../../learn/networks/tables.ts'
import type { PolicyFile } from '../../ports/policy.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/**
 * Subtracted from the output of a forbidden action. It far exceeds any logit or value, but is finite as a float32, because infinity times 0
 * would be NaN.
 */
const FORBIDDEN = 1e9

export interface LayersModelFiles {
  readonly 'model.json': Uint8Array
  readonly 'weights.bin': Uint8Array
}

/** Builds the model and returns its two files. `tf` may use any backend. */
export async function encodeLayersModel(policy: PolicyFile, tf: Tfjs): Promise<LayersModelFiles> {
  const { facts, parameters } = policy
  if (facts.network.own !== undefined) return encodeOwnModel(policy, tf)
  if (facts.network.memory !== undefined || hasTables(facts.network)) {
    const what = hasTables(facts.network) ? 'A network that reads a table row by row' : 'A recurrent network (GRU)'
    const message = `${what} cannot be exported for TensorFlow.js; use ${flag('format', 'onnx')} or safetensors.`
    throw new GrapevineError('bad_network', 'local', message)
  }
  const { parts, torso, heads, vectors, inputSize } = layout(facts.network)
  const weights: [string, Tensor[]][] = []
  const add = (layer: Layer, name: string, x: SymbolicTensor): SymbolicTensor => {
    const main = layer.kind === 'layerNorm' ? layer.gain : layer.kernel
    const tensor = ({ offset, length, shape }: typeof main) => tf.tensor(parameters.slice(offset, offset + length), [...shape])
    weights.push([name, [tensor(main), tensor(layer.bias)]])
    // A convolution's output is flattened row-major where a dense layer follows.
    const input = layer.kind === 'dense' && x.shape.length > 2 ? (tf.layers.flatten().apply(x) as SymbolicTensor) : x
    return layerOf(tf, layer, name).apply(input) as SymbolicTensor
  }
  const input = tf.input({ shape: [...facts.network.input], name: 'observation' })
  const made = parts.map(({ offset, size, shape, layers }) => {
    let end = partOf(tf, input, inputSize, offset, size, shape)
    for (const layer of layers) end = add(layer, plain(layer.name), end)
    return end.shape.length > 2 ? (tf.layers.flatten().apply(end) as SymbolicTensor) : end
  })
  let start = made.length === 0 ? input : made.length === 1 ? made[0]! : (tf.layers.concatenate().apply(made) as SymbolicTensor)
  for (const layer of torso) start = add(layer, plain(layer.name), start)
  const inputs = [input]
  const outputs = heads.map(({ name, layers, size }) => {
    const isMasked = facts.masked === true && (name === 'logits' || name === 'advantage')
    const last = isMasked ? `${name}_of_all` : name
    let end = start
    for (const [i, layer] of layers.entries()) end = add(layer, i === layers.length - 1 ? last : plain(layer.name), end)
    if (!isMasked) return end
    const mask = tf.input({ shape: [size], name: 'action_mask' })
    inputs.push(mask)
    const penalty = tf.layers.rescaling({ scale: FORBIDDEN, offset: -FORBIDDEN }).apply(mask) as SymbolicTensor
    return tf.layers.add({ name }).apply([end, penalty]) as SymbolicTensor
  })
  const { action } = facts
  if (action.kind === 'box' && action.stages.some(({ kind }) => kind === 'squash')) {
    const mean = outputs[heads.findIndex(({ name }) => name === 'mean')]!
    outputs.push(tf.layers.activation({ name: 'action', activation: 'tanh' }).apply(mean) as SymbolicTensor)
  }
  const model = tf.model({ inputs, outputs })
  for (const [name, tensors] of weights) model.getLayer(name).setWeights(tensors)
  try {
    return await filesOf(tf, model, { policy: facts, vectors: freeVectors(vectors, parameters) })
  } finally {
    model.dispose()
    tf.dispose(weights.flatMap(([, tensors]) => tensors))
  }
}

/**
 * Slices `size` values at `offset` out of a flat input of `all` values, and reshapes them to `shape`. Keras has no slicing layer, so the
 * input is treated as an image and cropped.
 */
function partOf(tf: Tfjs, input: SymbolicTensor, all: number, offset: number, size: number, shape: readonly number[]): SymbolicTensor {
  const picture = tf.layers.reshape({ targetShape: [all, 1, 1] }).apply(input)
  const cropping: [[number, number], [number, number]] = [
    [offset, all - offset - size],
    [0, 0],
  ]
  const cropped = tf.layers.cropping2D({ cropping }).apply(picture)
  return tf.layers.reshape({ targetShape: [...shape] }).apply(cropped) as SymbolicTensor
}

/** Exports a custom model as its module built it. The module must have been registered in this thread. */
async function encodeOwnModel({ facts, parameters }: PolicyFile, tf: Tfjs): Promise<LayersModelFiles> {
  const { model } = findOwnModel(facts.network)
  const { slices, vectors } = layout(facts.network)
  for (const [i, weight] of model.weights.entries()) {
    const { offset, length, shape } = slices[i]!
    tf.tidy(() => void weight.write(tf.tensor(parameters.slice(offset, offset + length), [...shape])))
  }
  return filesOf(tf, model, { policy: facts, vectors: freeVectors(vectors, parameters) })
}

function freeVectors(vectors: readonly FreeVector[], parameters: Float32Array): Readonly<Record<string, readonly number[]>> {
  return Object.fromEntries(vectors.map(({ name, slice: { offset, length } }) => [name, [...parameters.subarray(offset, offset + length)]]))
}

function layerOf(tf: Tfjs, layer: Layer, name: string) {
  if (layer.kind === 'layerNorm') return tf.layers.layerNormalization({ name, epsilon: LAYER_NORM_EPSILON })
  const activation = layer.activation === 'silu' ? 'swish' : layer.activation
  if (layer.kind === 'dense') return tf.layers.dense({ name, units: layer.units, activation })
  const [, , filters] = layer.output
  return tf.layers.conv2d({ name, filters, kernelSize: [...layer.size], strides: layer.stride, padding: 'valid', activation })
}

async function filesOf(tf: Tfjs, model: LayersModel, metadata: object): Promise<LayersModelFiles> {
  let artifacts: io.ModelArtifacts | null = null
  await model.save(
    tf.io.withSaveHandler(async (saved) => {
      artifacts = saved
      return { modelArtifactsInfo: tf.io.getModelArtifactsInfoForJSON(saved) }
    }),
  )
  const { modelTopology, weightSpecs, weightData } = artifacts as unknown as io.ModelArtifacts
  const json = {
    format: 'layers-model',
    generatedBy: 'grapevine',
    modelTopology,
    weightsManifest: [{ paths: ['weights.bin'], weights: weightSpecs }],
    userDefinedMetadata: metadata,
  }
  return {
    'model.json': new TextEncoder().encode(JSON.stringify(json)),
    'weights.bin': new Uint8Array(tf.io.CompositeArrayBuffer.join(weightData)),
  }
}

/** Keras allows no slash in the name of a layer. */
function plain(name: string): string {
  return name.replaceAll('/', '_')
}
