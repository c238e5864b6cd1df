/** Builds the graph of an ONNX model (opset 17) node by node. Values are named by strings, and have the batch as their first axis. */
import type { Planes } from '../../envs/wrappers/planes.ts'
import { type ResolvedLayer, type Shape, span, type WindowedLayer } from '../../learn/networks/graph.ts'
import type { Slice } from '../../ports/model.ts'
import type { GraphActivation, GraphLayer } from '../../ports/policy.ts'
import { Message } from '../../util/protobuf.ts'
import { type Description, DTYPES, type Dtype, type Input, type Key, type Tensor } from './onnx-description.ts'

/** A float32 input that an output of the step before feeds. */
export interface State {
  readonly name: string
  /** Declares `value` as the state of the next step. */
  next(value: string): void
}

/** ONNX needs each name to be unique. So an input or output whose name is taken gets underscores appended, and its method returns the name. */
export class Graph {
  readonly #parameters: Float32Array
  readonly #nodes: Message[] = []
  readonly #initialisers: Message[] = []
  readonly #inputs: Message[] = []
  readonly #outputs: Message[] = []
  readonly #names = new Set<string>()
  readonly #description: { [List in keyof Description]: Description[List][number][] } = { inputs: [], state: [], actions: [], outputs: [] }
  #count = 0

  constructor(parameters: Float32Array) {
    this.#parameters = parameters
  }

  get description(): Description {
    return this.#description
  }

  input(wanted: Input): string {
    const input = { ...wanted, name: this.#input(wanted) }
    this.#description.inputs.push(input)
    return input.name
  }

  /** Declares the input `wanted` [batch, size], and with `next` the output `next_WANTED`. */
  state(wanted: string, size: number): State {
    const tensor = { name: wanted, dtype: 'float32', shape: [size] } as const
    const name = this.#input(tensor)
    const next = (value: string): void => {
      this.#description.state.push({ ...tensor, name, next: this.#output({ ...tensor, name: `next_${name}` }, value) })
    }
    return { name, next }
  }

  /** Declares `value` as an output of the model. */
  output(tensor: Tensor, value: string, isBatched = true): void {
    this.#description.outputs.push({ ...tensor, name: this.#output(tensor, value, isBatched) })
  }

  /** Like `output`, for the action that the caller is meant to take. */
  action(tensor: Tensor & { readonly key?: Key }, value: string): void {
    this.#description.actions.push({ ...tensor, name: this.#output(tensor, value) })
  }

  /** Adds a node with one output, and returns that output's name. */
  node(operator: string, inputs: readonly string[], attributes: readonly Message[] = [], wanted = `t${this.#count++}`): string {
    const name = this.#unique(wanted)
    this.#nodes.push(node(operator, inputs, name, attributes))
    return name
  }

  constant(values: Float32Array | Float64Array | BigInt64Array, shape: Shape): string {
    const name = this.#unique(`c${this.#count++}`)
    const tensor = new Message()
    for (const size of shape) tensor.varint(1, size)
    tensor
      .varint(2, DTYPES[values instanceof Float32Array ? 'float32' : values instanceof Float64Array ? 'float64' : 'int64'])
      .text(8, name)
    this.#initialisers.push(tensor.bytes(9, new Uint8Array(values.buffer, values.byteOffset, values.byteLength)))
    return name
  }

  scalar(value: number): string {
    return this.constant(Float32Array.of(value), [])
  }

  vector(values: readonly number[]): string {
    return this.constant(Float32Array.from(values), [values.length])
  }

  integers(...values: readonly number[]): string {
    return this.constant(BigInt64Array.from(values, BigInt), [values.length])
  }

  cast(x: string, dtype: Dtype): string {
    return this.node('Cast', [x], [int('to', DTYPES[dtype])])
  }

  joined(values: readonly string[], axis = 1): string {
    return values.length === 1 ? values[0]! : this.node('Concat', values, [int('axis', axis)])
  }

  /** Subtracts `offsets`, which cover the last axes `shape` of the float64 value `x`, and rounds the result to float32. */
  lessOffsets(x: string, offsets: readonly number[], shape: Shape): string {
    return this.cast(this.node('Sub', [x, this.constant(Float64Array.from(offsets), shape)]), 'float32')
  }

  slice({ offset, length, shape }: Slice): string {
    return this.constant(this.#parameters.slice(offset, offset + length), shape)
  }

  /** Transposes the images `all`, sorted by offset, to channels-last within `x`, which has flat rows of `width` values. */
  withChannelsLast(x: string, width: number, all: readonly Planes[]): string {
    if (all.length === 0) return x
    const pieces: string[] = []
    let end = 0
    for (const { from, size, channels, depth = 1 } of all) {
      if (from > end) pieces.push(this.cut(x, end, from))
      end = from + size
      const planes = this.reshaped(this.cut(x, from, end), [channels, size / channels / depth, depth])
      pieces.push(this.reshaped(this.node('Transpose', [planes], [ints('perm', [0, 2, 1, 3])]), [size]))
    }
    if (end < width) pieces.push(this.cut(x, end, width))
    return this.joined(pieces)
  }

  /** Adds the nodes of one layer. Takes the names of its inputs and returns the name of its output. */
  layer({ layer, from, shape }: ResolvedLayer<GraphLayer<Slice>>, inputs: readonly string[]): string {
    const [x] = inputs as [string]
    switch (layer.kind) {
      case 'dense': {
        const product = this.node('MatMul', [x, this.slice(layer.kernel)])
        return this.#activate(layer.activation, layer.bias === null ? product : this.node('Add', [product, this.slice(layer.bias)]))
      }
      case 'conv': {
        const { kernel, bias } = layer
        const weights = [this.#channelsFirst(kernel), ...(bias === null ? [] : [this.slice(bias)])]
        const window = this.#window(layer, from[0]!, kernel.shape)
        return this.#inChannelsFirst(x, (first) => this.#activate(layer.activation, this.node('Conv', [first, ...weights], window)))
      }
      case 'pool': {
        const window = [ints('kernel_shape', layer.size), ...this.#window(layer, from[0]!, layer.size)]
        return this.#inChannelsFirst(x, (first) => this.node(layer.of === 'max' ? 'MaxPool' : 'AveragePool', [first], window))
      }
      case 'layerNorm': {
        const width = shape.at(-1)!
        const gain = layer.gain === null ? this.constant(new Float32Array(width).fill(1), [width]) : this.slice(layer.gain)
        const bias = layer.bias === null ? [] : [this.slice(layer.bias)]
        return this.node('LayerNormalization', [x, gain, ...bias], [int('axis', -1), float('epsilon', layer.epsilon)])
      }
      case 'memory':
        return this.#gruStep(layer, x, shape[0]!)
      case 'activation':
        return this.#activate(layer.activation, x)
      case 'reshape':
        return this.reshaped(x, shape)
      case 'slice':
        return this.cut(x, layer.start, layer.start + layer.size)
      case 'concatenate':
        return this.node('Concat', inputs, [int('axis', layer.axis + 1)])
      case 'add':
        return this.node('Sum', inputs)
    }
  }

  encode(name: string): Message {
    const graph = new Message()
    for (const each of this.#nodes) graph.message(1, each)
    graph.text(2, name)
    for (const each of this.#initialisers) graph.message(5, each)
    for (const each of this.#inputs) graph.message(11, each)
    for (const each of this.#outputs) graph.message(12, each)
    return graph
  }

  cut(x: string, start: number, end: number, axis = 1): string {
    return this.node('Slice', [x, ...[start, end, axis].map((value) => this.integers(value))])
  }

  reshaped(x: string, shape: Shape): string {
    // A length of 0 keeps the batch size.
    return this.node('Reshape', [x, this.integers(0, ...shape)])
  }

  #unique(wanted: string): string {
    let name = wanted
    while (this.#names.has(name)) name += '_'
    this.#names.add(name)
    return name
  }

  #input({ name: wanted, dtype, shape }: Tensor): string {
    const name = this.#unique(wanted)
    this.#inputs.push(valueInfo(name, ['batch', ...shape], dtype))
    return name
  }

  #output({ name: wanted, dtype, shape }: Tensor, value: string, isBatched = true): string {
    const name = this.node('Identity', [value], [], wanted)
    this.#outputs.push(valueInfo(name, isBatched ? ['batch', ...shape] : shape, dtype))
    return name
  }

  /** One GRU step, with the same equations as engines/gru.ts. */
  #gruStep({ kernel, bias, stateKernel, stateBias }: Extract<GraphLayer<Slice>, { kind: 'memory' }>, x: string, units: number): string {
    const memory = this.state('memory', units)
    const inputGates = this.node('Add', [this.node('MatMul', [x, this.slice(kernel)]), this.slice(bias)])
    const stateGates = this.node('Add', [this.node('MatMul', [memory.name, this.slice(stateKernel)]), this.slice(stateBias)])
    const gate = (value: string, i: number) => this.cut(value, i * units, (i + 1) * units)
    const [reset, keep] = [0, 1].map((i) => this.node('Sigmoid', [this.node('Add', [gate(inputGates, i), gate(stateGates, i)])])) as [
      string,
      string,
    ]
    const fresh = this.node('Tanh', [this.node('Add', [gate(inputGates, 2), this.node('Mul', [reset, gate(stateGates, 2)])])])
    const kept = this.node('Mul', [keep, this.node('Sub', [memory.name, fresh])])
    const next = this.node('Add', [fresh, kept])
    memory.next(next)
    return next
  }

  /** Applies `work` to `x` transposed to channels-first, which ONNX's image operators need, and transposes the result back. */
  #inChannelsFirst(x: string, work: (first: string) => string): string {
    const first = this.node('Transpose', [x], [ints('perm', [0, 3, 1, 2])])
    return this.node('Transpose', [work(first)], [ints('perm', [0, 2, 3, 1])])
  }

  /** The kernel of a convolution as [filters, channels, height, width]. */
  #channelsFirst({ offset, length, shape }: Slice): string {
    const [height, width, channels, filters] = shape as [number, number, number, number]
    const kernel = this.#parameters.subarray(offset, offset + length)
    const turned = new Float32Array(length)
    for (let place = 0, from = 0; place < height * width; place++) {
      for (let channel = 0; channel < channels; channel++) {
        for (let filter = 0; filter < filters; filter++) turned[(filter * channels + channel) * height * width + place] = kernel[from++]!
      }
    }
    return this.constant(turned, [filters, channels, height, width])
  }

  #window({ strides, padding }: Pick<WindowedLayer, 'strides' | 'padding'>, input: Shape, size: Shape): readonly Message[] {
    const [rows, columns] = [0, 1].map((axis) => span(input[axis]!, size[axis]!, strides[axis]!, padding))
    return [ints('strides', strides), ints('pads', [rows!.before, columns!.before, rows!.after, columns!.after])]
  }

  #activate(activation: GraphActivation, x: string): string {
    if (activation === 'linear') return x
    if (activation === 'silu') return this.node('Mul', [x, this.node('Sigmoid', [x])])
    if (activation === 'relu6') return this.node('Clip', [x, this.scalar(0), this.scalar(6)])
    return this.node(OPERATORS[activation], [x])
  }
}

const OPERATORS = { tanh: 'Tanh', relu: 'Relu', elu: 'Elu', sigmoid: 'Sigmoid', softplus: 'Softplus' } as const

function node(operator: string, inputs: readonly string[], output: string, attributes: readonly Message[] = []): Message {
  const message = new Message()
  for (const input of inputs) message.text(1, input)
  message.text(2, output).text(3, `${operator} ${output}`).text(4, operator)
  for (const attribute of attributes) message.message(5, attribute)
  return message
}

export function int(name: string, value: number): Message {
  return new Message().text(1, name).varint(3, value).varint(20, 2)
}

function float(name: string, value: number): Message {
  return new Message().text(1, name).float(2, value).varint(20, 1)
}

export function ints(name: string, values: readonly number[]): Message {
  const message = new Message().text(1, name)
  for (const value of values) message.varint(8, value)
  return message.varint(20, 7)
}

function valueInfo(name: string, shape: readonly (number | string)[], dtype: Dtype): Message {
  const dimensions = new Message()
  for (const size of shape) {
    dimensions.message(1, typeof size === 'string' ? new Message().text(2, size) : new Message().varint(1, size))
  }
  const tensor = new Message().varint(1, DTYPES[dtype]).message(2, dimensions)
  return new Message().text(1, name).message(2, new Message().message(1, tensor))
}
