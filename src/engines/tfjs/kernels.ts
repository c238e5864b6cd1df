/**
 * Replacements for kernels that a TensorFlow.js backend lacks or runs slowly, built from other operations. The WASM backend has no filter
 * gradient for convolutions. It also takes 15 to 20 times as long for a matrix product with a transposed operand, which every dense layer's
 * gradient needs.
 */
import type { KernelFunc, NamedAttrMap, NamedTensorInfoMap, Tensor, Tensor4D } from '@tensorflow/tfjs'

type Tfjs = typeof import('@tensorflow/tfjs')

/** Registers the replacement kernels, once per thread. Call this after the backend `wasm` is loaded. */
export function completeWasmBackend(tf: Tfjs): void {
  if (tf.getKernel('Conv2DBackpropFilter', 'wasm') != null) return
  const filterKernel = (({ inputs, attrs }: { inputs: NamedTensorInfoMap; attrs?: NamedAttrMap }) => {
    const { x, dy } = inputs as unknown as { x: Tensor4D; dy: Tensor4D }
    return tf.tidy(() => filterGradient(tf, x, dy, attrs ?? {}))
  }) as unknown as KernelFunc
  tf.registerKernel({ kernelName: 'Conv2DBackpropFilter', backendName: 'wasm', kernelFunc: filterKernel })
  const product = tf.getKernel('BatchMatMul', 'wasm')
  tf.unregisterKernel('BatchMatMul', 'wasm')
  const kernelFunc: KernelFunc = (call) => {
    const { transposeA, transposeB } = (call.attrs ?? {}) as { transposeA?: boolean; transposeB?: boolean }
    if (transposeA !== true && transposeB !== true) return product.kernelFunc(call)
    const { a, b } = call.inputs as unknown as { a: Tensor; b: Tensor }
    const first = (tensor: Tensor, wanted: boolean | undefined) => (wanted === true ? swapped(tensor) : tensor)
    return tf.tidy(() => tf.matMul(first(a, transposeA), first(b, transposeB)))
  }
  tf.registerKernel({ ...product, kernelFunc })
}

/**
 * Replaces tfjs-node's Step kernel, which fills an array in JavaScript for each ReLU gradient. Call this once per thread, after tfjs-node
 * is loaded.
 */
export function completeNativeBackend(tf: Tfjs): void {
  const step = tf.getKernel('Step', 'tensorflow')
  tf.unregisterKernel('Step', 'tensorflow')
  const kernelFunc: KernelFunc = (call) =>
    call.attrs?.alpha === 0 ? tf.tidy(() => tf.sign(tf.relu(call.inputs.x as Tensor))) : step.kernelFunc(call)
  tf.registerKernel({ ...step, kernelFunc })
}

function swapped(matrices: Tensor): Tensor {
  const axes = matrices.shape.map((_, i) => i)
  return matrices.transpose([...axes.slice(0, -2), axes.length - 1, axes.length - 2])
}

/**
 * Computes dL/d(filter)[h, w, c, f] as a convolution of x, with its batch and channel axes swapped, by dy dilated by the strides. Edge
 * pixels that the forward pass did not reach produce positions outside the filter, which are cut off.
 */
export function filterGradient(tf: Tfjs, x: Tensor4D, dy: Tensor4D, attributes: Readonly<Record<string, unknown>>): Tensor {
  const { strides, pad, dataFormat, dimRoundingMode, filterShape } = attributes as {
    strides: [number, number] | number
    pad: 'valid' | 'same' | number
    dataFormat: 'NHWC' | 'NCHW'
    dimRoundingMode?: 'floor' | 'round' | 'ceil'
    filterShape: [number, number, number, number]
  }
  if (dataFormat !== 'NHWC') throw new Error('convolutions of channels first cannot be trained on the backend wasm; put channels last')
  const { padInfo } = tf.backend_util.computeConv2DInfo(x.shape, filterShape, strides, 1, pad, dimRoundingMode)
  const { top, bottom, left, right } = padInfo
  const [height, width, channels, filters] = filterShape
  const images = tf
    .pad(x, [
      [0, 0],
      [top, bottom],
      [left, right],
      [0, 0],
    ])
    .transpose<Tensor4D>([3, 1, 2, 0])
  const errors = dy.transpose<Tensor4D>([1, 2, 0, 3])
  return tf
    .conv2d(images, errors, 1, 'valid', 'NHWC', strides)
    .slice([0, 0, 0, 0], [channels, height, width, filters])
    .transpose([1, 2, 0, 3])
}
