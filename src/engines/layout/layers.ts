/**
 * The layers of a network: their shapes and the slices (named ranges of the flat parameter vector) that hold their weights. An invalid
 * layer throws GrapevineError `bad_network`.
 */
import type { Activation, LayerSpec, Slice } from '../../ports/model.ts'
import { product } from '../../util/shapes.ts'
import { bad, bearable, positive, type SliceList } from './slices.ts'

/** y = activation(x kernel + bias); kernel [inputs, units]. */
export interface DenseLayer {
  readonly kind: 'dense'
  readonly name: string
  readonly inputs: number
  readonly units: number
  readonly activation: Activation
  readonly kernel: Slice
  readonly bias: Slice
  /** With batch normalisation: y = activation(gain normalised(x kernel) + bias). */
  readonly gain?: Slice
}

/** Valid padding, NHWC; kernel [...size, channels, filters]. `input` and `output` are [height, width, channels] of one row. */
export interface ConvLayer {
  readonly kind: 'conv'
  readonly name: string
  readonly input: readonly [number, number, number]
  readonly output: readonly [number, number, number]
  /** Height and width of the kernel. */
  readonly size: readonly [number, number]
  readonly stride: number
  readonly activation: Activation
  readonly kernel: Slice
  readonly bias: Slice
}

/**
 * Layer normalisation over the last axis. A row has `groups` groups of `width` floats (the units, or the channels of one pixel). Each group
 * is normalised, scaled by gain [width] and shifted by bias [width].
 */
export interface NormLayer {
  readonly kind: 'layerNorm'
  readonly name: string
  readonly groups: number
  readonly width: number
  readonly initialGain: number
  readonly gain: Slice
  readonly bias: Slice
}

export type Layer = DenseLayer | ConvLayer | NormLayer

/**
 * A gated recurrent unit. `input` maps the torso's output to the gates, and `state` maps the hidden state to them. Both produce 3 * units
 * values in the order r, z, n (see ../gru.ts).
 */
export interface MemoryCell {
  readonly units: number
  readonly input: DenseLayer
  readonly state: DenseLayer
}

/** Floats that a layer reads per row. */
export function inputSize(layer: Layer): number {
  if (layer.kind === 'dense') return layer.inputs
  return layer.kind === 'conv' ? product(layer.input) : layer.groups * layer.width
}

/** Floats that a layer writes per row. */
export function outputSize(layer: Layer): number {
  if (layer.kind === 'dense') return layer.units
  return layer.kind === 'conv' ? product(layer.output) : layer.groups * layer.width
}

/** The slices of layers without batch normalisation, in canonical order. */
export function slicesOf(layers: readonly Layer[]): Slice[] {
  return layers.flatMap((layer) => (layer.kind === 'layerNorm' ? [layer.gain, layer.bias] : [layer.kernel, layer.bias]))
}

/** Turns layer specs into layers and adds their slices. Also returns the shape of the last layer's output. */
export function resolve(specs: readonly LayerSpec[], input: readonly number[], prefix: string, slices: SliceList) {
  const layers: Layer[] = []
  const counts = { dense: 0, conv: 0, norm: 0 }
  let shape = input
  for (const spec of specs) {
    const kind = spec.kind === 'layerNorm' ? 'norm' : spec.kind
    const name = `${prefix}${kind}${++counts[kind]}`
    if (spec.kind === 'dense') {
      positive(spec.units, name)
      const layer = dense(name, product(shape), spec.units, spec.activation, slices)
      layers.push(spec.batchNorm ? { ...layer, gain: slices.add(`${name}/gain`, [spec.units]) } : layer)
      shape = [spec.units]
    } else if (spec.kind === 'conv') {
      const layer = conv(name, spec, shape, slices)
      layers.push(layer)
      shape = layer.output
    } else {
      const width = shape.at(-1)!
      const gain = slices.add(`${name}/gain`, [width])
      const bias = slices.add(`${name}/bias`, [width])
      layers.push({ kind: 'layerNorm', name, groups: product(shape) / width, width, initialGain: spec.gain ?? 1, gain, bias })
    }
    bearable(product(shape), name)
  }
  return { layers, shape }
}

export function dense(name: string, inputs: number, units: number, activation: Activation, slices: SliceList): DenseLayer {
  const kernel = slices.add(`${name}/kernel`, [inputs, units])
  return { kind: 'dense', name, inputs, units, activation, kernel, bias: slices.add(`${name}/bias`, [units]) }
}

export function memoryCell(inputs: number, units: number, slices: SliceList): MemoryCell {
  positive(units, 'the recurrent layer')
  bearable(3 * units, 'the recurrent layer')
  const gates = (name: string, from: number) => dense(`memory/${name}`, from, 3 * units, 'linear', slices)
  return { units, input: gates('input', inputs), state: gates('state', units) }
}

function conv(name: string, spec: Extract<LayerSpec, { kind: 'conv' }>, shape: readonly number[], slices: SliceList): ConvLayer {
  const [height, width, channels] = shape
  if (height === undefined || width === undefined || channels === undefined) {
    throw bad(
      `${name} needs an input of [height, width, channels] and gets a flat one of ${shape[0]}; put convolutions before dense layers`,
    )
  }
  positive(spec.filters, name)
  const size = [spec.kernel, spec.kernelWidth ?? spec.kernel] as const
  for (const side of size) positive(side, `the kernel of ${name}`)
  positive(spec.stride, `the stride of ${name}`)
  if (size[0] > height || size[1] > width) {
    throw bad(`the ${size.join('x')} kernel of ${name} is larger than its ${height}x${width} input; make it smaller`)
  }
  const places = (length: number, side: number) => Math.floor((length - side) / spec.stride) + 1
  const kernel = slices.add(`${name}/kernel`, [...size, channels, spec.filters])
  return {
    kind: 'conv',
    name,
    input: [height, width, channels],
    output: [places(height, size[0]), places(width, size[1]), spec.filters],
    size,
    stride: spec.stride,
    activation: spec.activation,
    kernel,
    bias: slices.add(`${name}/bias`, [spec.filters]),
  }
}
