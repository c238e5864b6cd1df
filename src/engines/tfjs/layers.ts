/**
 * The forward and backward pass of one layer on TensorFlow.js tensors. The gradients are written out instead of using a gradient tape, and
 * native TensorFlow's fused operations are used if available. Call these inside `tidy`. Tensors may have any shape whose first axis is the
 * batch.
 */
import type { Tensor, Tensor4D } from '@tensorflow/tfjs'
import type { Activation } from '../../ports/model.ts'
import type { Layer, NormLayer } from '../layout/layers.ts'
import { LAYER_NORM_EPSILON } from '../layout/layout.ts'
import type { Tfjs, TfjsBackend } from './backend.ts'
import { filterGradient } from './kernels.ts'

/**
 * What a forward pass saves for the backward pass. `inner` is SiLU's input, or a layer norm's normalised input and 1 / standard deviation.
 */
export interface Trace {
  readonly input: Tensor
  readonly inner: readonly Tensor[]
  readonly output: Tensor
}

/** dL/d(kernel or gain), dL/d(bias), and dL/d(input) when it was asked for. */
export interface LayerGradients {
  readonly weight: Tensor
  readonly bias: Tensor
  readonly input: Tensor | null
}

/** Reshapes only if necessary. On native TensorFlow, even a reshape that changes nothing costs as much as a small layer. */
export function shaped(x: Tensor, shape: number[]): Tensor {
  return x.rank === shape.length && x.shape.every((length, i) => length === shape[i]) ? x : x.reshape(shape)
}

export function forwardLayer({ tf, native }: TfjsBackend, layer: Layer, weight: Tensor, bias: Tensor, x: Tensor): Trace {
  if (layer.kind === 'layerNorm') return forwardNorm(tf, layer, weight, bias, x)
  const input = shaped(x, [x.shape[0]!, ...(layer.kind === 'dense' ? [layer.inputs] : layer.input)])
  const product =
    layer.kind === 'dense'
      ? (native?.product(input, weight) ?? tf.matMul(input, weight))
      : tf.conv2d(input as Tensor4D, weight as Tensor4D, layer.stride, 'valid')
  const z = native?.run('BiasAdd', product, bias) ?? product.add(bias)
  product.dispose()
  return { input, inner: layer.activation === 'silu' ? [z] : [], output: activate(tf, layer.activation, z) }
}

/** `weight` is the layer's kernel or gain. `inputToo` also requests the gradient with respect to the input. */
export function backwardLayer(
  backend: TfjsBackend,
  layer: Layer,
  weight: Tensor,
  trace: Trace,
  dy: Tensor,
  inputToo: boolean,
): LayerGradients {
  if (layer.kind === 'layerNorm') return backwardNorm(weight, trace, dy)
  const { tf, native } = backend
  const { input, output } = trace
  const dz = backwardActivation(backend, layer.activation, trace, shaped(dy, output.shape))
  const bias = native?.run('BiasAddGrad', dz) ?? dz.sum(layer.kind === 'dense' ? 0 : [0, 1, 2])
  // tfjs-wasm multiplies 15 to 20 times faster when the matrices are transposed first.
  if (layer.kind === 'dense')
    return {
      weight: native?.product(input, dz, 'a') ?? tf.matMul(input.transpose(), dz),
      bias,
      input: inputToo ? (native?.product(dz, weight, 'b') ?? tf.matMul(dz, weight.transpose())) : null,
    }
  const [images, errors] = [input, dz] as [Tensor4D, Tensor4D]
  const attributes = { strides: layer.stride, pad: 'valid', dataFormat: 'NHWC', filterShape: weight.shape }
  return {
    weight:
      native === null
        ? filterGradient(tf, images, errors, attributes)
        : tf.engine().runKernel('Conv2DBackpropFilter', { x: images, dy: errors }, attributes),
    bias,
    input: inputToo ? tf.conv2dTranspose(errors, weight as Tensor4D, images.shape, layer.stride, 'valid') : null,
  }
}

/** y = gain (x - mean) / sqrt(variance + epsilon) + bias over the last axis [Ba et al. 2016, arXiv 1607.06450]. */
function forwardNorm(tf: Tfjs, layer: NormLayer, gain: Tensor, bias: Tensor, x: Tensor): Trace {
  const input = x.reshape([-1, layer.groups, layer.width])
  const centred = input.sub(input.mean(2, true))
  const scale = centred.square().mean(2, true).add(LAYER_NORM_EPSILON).rsqrt()
  const normalised = centred.mul(scale)
  return { input, inner: [normalised, scale], output: tf.add(normalised.mul(gain), bias) }
}

function backwardNorm(weight: Tensor, { input, inner }: Trace, gradient: Tensor): LayerGradients {
  const [normalised, scale] = inner as readonly [Tensor, Tensor]
  const dy = gradient.reshape(input.shape)
  const scaled = dy.mul(weight)
  const along = scaled.mul(normalised).mean(2, true)
  return {
    weight: dy.mul(normalised).sum([0, 1]),
    bias: dy.sum([0, 1]),
    input: scaled.sub(scaled.mean(2, true)).sub(normalised.mul(along)).mul(scale),
  }
}

function activate(tf: Tfjs, activation: Activation, z: Tensor): Tensor {
  if (activation === 'tanh') return tf.tanh(z)
  if (activation === 'relu') return tf.relu(z)
  return activation === 'silu' ? z.mul(tf.sigmoid(z)) : z
}

/** Returns dL/dz, the gradient before the activation. It is computed from the saved output if possible. */
function backwardActivation({ tf, native }: TfjsBackend, activation: Activation, { output, inner }: Trace, dy: Tensor): Tensor {
  if (activation === 'tanh') return native?.run('TanhGrad', output, dy) ?? dy.mul(tf.sub(1, output.square()))
  if (activation === 'relu') return native?.run('ReluGrad', dy, output) ?? dy.mul(tf.step(output))
  if (activation === 'linear') return dy
  const z = inner[0]!
  const gate = tf.sigmoid(z)
  return dy.mul(gate.mul(tf.add(1, z.mul(tf.sub(1, gate)))))
}
