/**
 * A trained network as a list of layers, for code that runs it without an engine: the small policy loader and the ONNX export. Built-in
 * networks and custom models have the same description (NetworkGraph). `resolveGraph` attaches the weights and shapes (without a batch
 * axis) to its layers.
 *
 * A description may come from an untrusted file. Anything that does not fit throws the GrapevineError `bad_network`, before anything large
 * is allocated.
 */

import type { Layer, MemoryCell } from '../../engines/layout/layers.ts'
import { type Head, LAYER_NORM_EPSILON, layout, type Part } from '../../engines/layout/layout.ts'
import type { RowHead, Table } from '../../engines/layout/tables.ts'
import type { NetworkSpec, Slice } from '../../ports/model.ts'
import type { GraphActivation, GraphLayer, NetworkGraph, PolicyFacts } from '../../ports/policy.ts'
import { GrapevineError } from '../../util/errors.ts'
import { product } from '../../util/shapes.ts'
import { MAX_GRAPH_FLOATS } from '../limits.ts'

export type Shape = readonly number[]

/**
 * The kinds of TableLayer. They are symbols, so that a policy file cannot contain them. Such layers therefore come only from `layout`,
 * which has validated them.
 */
export const POOLED_ROWS = Symbol('pooled rows')
export const ROW_OUTPUTS = Symbol('row outputs')

export type TableLayer = { readonly name: string; readonly inputs: readonly number[] } & (
  | {
      /** A layer that pools the rows of a table. Its inputs are the table's flat values and, in a critic, the action. */
      readonly kind: typeof POOLED_ROWS
      readonly table: Table
    }
  /**
   * A layer that adds the rows' own outputs to a head's. Its inputs are the pooled rows, the hidden layer that gives the rows their
   * context, and the head's outputs.
   */
  | { readonly kind: typeof ROW_OUTPUTS; readonly head: RowHead }
)

interface Graph extends Pick<NetworkGraph, 'outputs'> {
  readonly layers: readonly (GraphLayer | TableLayer)[]
}

export interface ResolvedLayer<Layer = GraphLayer<Slice> | TableLayer> {
  readonly layer: Layer
  /** The shapes of the layer's inputs. */
  readonly from: readonly Shape[]
  readonly shape: Shape
}

/** Throws `bad_network` for a custom model whose layers were not described. */
export function graphOf({ network, graph }: Pick<PolicyFacts, 'network' | 'graph'>): Graph {
  if (network.own === undefined) return layerGraph(network)
  if (graph !== undefined) return graph
  const message = `The network is a custom model (${network.own.id}), and the file holds its weights alone; export it again with \`grapevine export --network MODULE\`, or with \`grapevine export --format tfjs\` for TensorFlow.js.`
  throw new GrapevineError('bad_network', 'local', message)
}

function layerGraph(network: NetworkSpec): Graph {
  const { parts, torso, memory, heads } = layout(network)
  const layers: (GraphLayer | TableLayer)[] = []
  const add = (layer: GraphLayer | TableLayer) => layers.push(layer)
  const flattened = (value: number, size: number) => add({ name: 'flatten', inputs: [value], kind: 'reshape', shape: [size] })
  /** Appends the layers `chained` after the value `from`. Returns the last value's index, and whether that value is flat. */
  const chain = (chained: readonly Layer[], from: { readonly value: number; readonly flat: boolean }) => {
    let { value, flat } = from
    for (const layer of chained) {
      if (layer.kind === 'dense' && !flat) value = flattened(value, layer.inputs)
      value = add(graphLayer(layer, value))
      flat ||= layer.kind === 'dense'
    }
    return { value, flat }
  }
  const sliced = ({ name, offset, size }: Part) => add({ name, inputs: [0], kind: 'slice', start: offset, size })
  const made = parts.map((part): number => {
    const { name, shape, table } = part
    let value = sliced(part)
    if (table !== null) return add({ name, inputs: table.actions ? [value, sliced(parts.at(-1)!)] : [value], kind: POOLED_ROWS, table })
    if (shape.length > 1) value = add({ name, inputs: [value], kind: 'reshape', shape })
    const end = chain(part.layers, { value, flat: shape.length === 1 })
    return end.flat ? end.value : flattened(end.value, part.outputSize)
  })
  const joined = made.length === 0 ? 0 : add({ name: 'parts', inputs: made, kind: 'concatenate', axis: 0 })
  const seen = chain(torso, { value: joined, flat: joined > 0 || network.input.length === 1 })
  const start =
    memory === null
      ? seen
      : { value: add(gruLayer(memory, seen.flat ? seen.value : flattened(seen.value, memory.input.inputs))), flat: true }
  const outputOf = ({ name, layers: own, rows }: Head) => {
    const hidden = chain(own.slice(0, -1), start)
    const context = memory === null ? hidden.value : seen.value
    let { value } = chain(own.slice(-1), hidden)
    for (const head of rows) {
      const pooled = made[parts.findIndex(({ table }) => table === head.table)]!
      value = add({ name, inputs: [pooled, context, value], kind: ROW_OUTPUTS, head })
    }
    return { name, value }
  }
  return { layers, outputs: heads.map(outputOf) }
}

function gruLayer({ input, state }: MemoryCell, value: number): GraphLayer {
  const weights = { kernel: input.kernel.name, bias: input.bias.name, stateKernel: state.kernel.name, stateBias: state.bias.name }
  return { name: 'memory', inputs: [value], kind: 'memory', ...weights }
}

function graphLayer(layer: Layer, value: number): GraphLayer {
  const common = { name: layer.name, inputs: [value], bias: layer.bias.name }
  if (layer.kind === 'layerNorm') return { ...common, kind: 'layerNorm', gain: layer.gain.name, epsilon: LAYER_NORM_EPSILON }
  const { activation } = layer
  if (layer.kind === 'dense') return { ...common, kind: 'dense', kernel: layer.kernel.name, activation }
  return { ...common, kind: 'conv', kernel: layer.kernel.name, strides: [layer.stride, layer.stride], padding: 'valid', activation }
}

/** `input` is the observation's shape, and `slices` are the network's parameter slices. All outputs must be flat. */
export function resolveGraph({ layers, outputs }: Graph, input: Shape, slices: readonly Slice[]): readonly ResolvedLayer[] {
  if (!Array.isArray(layers) || !Array.isArray(outputs)) throw networkError('its description is no list of layers and outputs')
  const shapes: Shape[] = [input]
  const weights = new Map(slices.map((slice) => [slice.name, slice]))
  let floats = 0
  const resolved = layers.map((layer: GraphLayer | TableLayer): ResolvedLayer => {
    const from = valuesAt(layer, shapes)
    const made = resolveLayer(layer, from, weights)
    floats += product(made.shape) + (layer.kind === POOLED_ROWS ? layer.table.rows * layer.table.units : 0)
    if (floats > MAX_GRAPH_FLOATS)
      throw networkError(`its layers make more than ${MAX_GRAPH_FLOATS} values of one observation up to ${layer.name}`)
    shapes.push(made.shape)
    return { ...made, from }
  })
  for (const { name, value } of outputs) {
    if (shapes[value]?.length !== 1) throw networkError(`its output ${name} is no flat value of its layers`)
  }
  return resolved
}

function valuesAt(layer: GraphLayer | TableLayer, shapes: readonly Shape[]): readonly Shape[] {
  if (typeof layer !== 'object' || layer === null) throw networkError('one of its layers is none')
  const { name, inputs, kind } = layer
  const many = kind === 'concatenate' || kind === 'add' || kind === POOLED_ROWS || kind === ROW_OUTPUTS
  const found = Array.isArray(inputs) ? inputs.map((value: number) => shapes[value]) : []
  if (found.length === 0 || (!many && found.length > 1) || found.includes(undefined)) {
    throw networkError(`its layer ${name} does not say which values before it are its inputs`)
  }
  return found as Shape[]
}

function resolveLayer(
  layer: GraphLayer | TableLayer,
  from: readonly Shape[],
  weights: ReadonlyMap<string, Slice>,
): Omit<ResolvedLayer, 'from'> {
  const layerError = (what: string) => networkError(`its layer ${layer.name} ${what}`)
  const x = from[0]!
  const last = x.at(-1)!
  const weight = (name: string, rank: number): Slice => {
    const found = weights.get(name)
    if (found?.shape.length !== rank) throw layerError(`needs a weight of ${rank} dimensions where ${name} is named`)
    return found
  }
  const vector = (name: string | null, length: number): Slice | null => {
    const found = name === null ? null : weight(name, 1)
    if (found !== null && found.length !== length) throw layerError(`needs ${length} values where ${name} has ${found.length}`)
    return found
  }
  if ('activation' in layer && !GRAPH_ACTIVATIONS.includes(layer.activation))
    throw layerError(`has the unknown activation ${layer.activation}`)
  switch (layer.kind) {
    case 'dense': {
      const kernel = weight(layer.kernel, 2)
      const [inputs, units] = kernel.shape as [number, number]
      if (inputs !== last) throw layerError(`takes ${inputs} values and gets ${last}`)
      return { layer: { ...layer, kernel, bias: vector(layer.bias, units) }, shape: [...x.slice(0, -1), units] }
    }
    case 'conv': {
      const kernel = weight(layer.kernel, 4)
      const [height, width, channels, filters] = kernel.shape as [number, number, number, number]
      if (channels !== last) throw layerError(`takes ${channels} channels and gets ${last}`)
      const shape = [...outputSize(layer, x, [height, width], layerError), filters]
      return { layer: { ...layer, kernel, bias: vector(layer.bias, filters) }, shape }
    }
    case 'pool':
      if (layer.of !== 'max' && layer.of !== 'average') throw layerError(`pools by the unknown rule ${layer.of}`)
      return { layer, shape: [...outputSize(layer, x, layer.size, layerError), last] }
    case 'layerNorm':
      if (!(layer.epsilon > 0)) throw layerError(`has the epsilon ${layer.epsilon}, which must be above 0`)
      return { layer: { ...layer, gain: vector(layer.gain, last), bias: vector(layer.bias, last) }, shape: x }
    case 'memory': {
      const [kernel, stateKernel] = [weight(layer.kernel, 2), weight(layer.stateKernel, 2)]
      const [inputs, gates] = kernel.shape as [number, number]
      const units = gates / 3
      if (x.length !== 1 || inputs !== last) throw layerError(`takes ${inputs} values and gets ${shapeText(x)}`)
      if (String(stateKernel.shape) !== String([units, gates]))
        throw layerError(`has weights of ${shapeText(stateKernel.shape)} for its state`)
      const [bias, stateBias] = [vector(layer.bias, gates)!, vector(layer.stateBias, gates)!]
      return { layer: { ...layer, kernel, bias, stateKernel, stateBias }, shape: [units] }
    }
    case 'activation':
      return { layer, shape: x }
    case 'reshape':
      if (!Array.isArray(layer.shape) || !layer.shape.every(isSize) || product(layer.shape) !== product(x))
        throw layerError(`cannot make ${layer.shape} of ${shapeText(x)}`)
      return { layer, shape: layer.shape }
    case 'slice': {
      const { start, size } = layer
      if (x.length !== 1 || !isSize(size) || !Number.isSafeInteger(start) || start < 0 || start + size > last)
        throw layerError(`cannot take ${size} values from ${start} on of ${shapeText(x)}`)
      return { layer, shape: [size] }
    }
    case 'concatenate': {
      const { axis } = layer
      const rest = (shape: Shape) => String(shape.filter((_, i) => i !== axis))
      if (
        !Number.isSafeInteger(axis) ||
        x[axis] === undefined ||
        from.some((shape) => shape.length !== x.length || rest(shape) !== rest(x))
      )
        throw layerError(`cannot put ${from.map(shapeText).join(' and ')} together along axis ${axis}`)
      return { layer, shape: x.map((size, i) => (i === axis ? from.reduce((sum, shape) => sum + shape[axis]!, 0) : size)) }
    }
    case 'add':
      if (from.some((shape) => String(shape) !== String(x))) throw layerError(`cannot add ${from.map(shapeText).join(' and ')}`)
      return { layer, shape: x }
    case POOLED_ROWS:
      return { layer, shape: [layer.table.pooledSize] }
    case ROW_OUTPUTS:
      return { layer, shape: from[2]! }
    default:
      throw layerError(`is of the kind ${(layer as GraphLayer).kind}, which is not known here`)
  }
}

export const GRAPH_ACTIVATIONS: readonly GraphActivation[] = ['linear', 'relu', 'tanh', 'silu', 'elu', 'relu6', 'sigmoid', 'softplus']

export type WindowedLayer = Extract<GraphLayer<unknown>, { kind: 'conv' | 'pool' }>

function outputSize({ strides, padding }: WindowedLayer, x: Shape, size: Shape, layerError: (what: string) => Error): readonly number[] {
  if (x.length !== 3) throw layerError(`takes images [height, width, channels] and gets ${shapeText(x)}`)
  if (padding !== 'valid' && padding !== 'same') throw layerError(`has the unknown padding ${padding}`)
  for (const pair of [size, strides]) {
    if (!Array.isArray(pair) || pair.length !== 2 || !pair.every(isSize)) throw layerError(`has the size or strides ${pair}`)
  }
  if (padding === 'valid' && (size[0]! > x[0]! || size[1]! > x[1]!)) throw layerError(`is larger than its input of ${shapeText(x)}`)
  return [0, 1].map((axis) => span(x[axis]!, size[axis]!, strides[axis]!, padding).places)
}

/** The number of positions of a window of `size` along an axis of `length`, and the padding before and after. */
export function span(length: number, size: number, stride: number, padding: 'valid' | 'same') {
  if (padding === 'valid') return { places: Math.floor((length - size) / stride) + 1, before: 0, after: 0 }
  const places = Math.ceil(length / stride)
  const missing = Math.max((places - 1) * stride + size - length, 0)
  const before = Math.floor(missing / 2)
  return { places, before, after: missing - before }
}

function isSize(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 1
}

function shapeText(shape: Shape): string {
  return `[${shape.join(', ')}]`
}

function networkError(what: string): GrapevineError<'bad_network'> {
  return new GrapevineError('bad_network', 'local', `The network of this policy cannot be run here: ${what}.`)
}
