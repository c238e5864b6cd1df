/**
 * Describes the layers of a custom model as a graph without code, which the ONNX export and the small policy loader can run. An unsupported
 * layer throws the GrapevineError `network_layer`, whose data names the layer.
 */

import type { LayersModel, SymbolicTensor } from '@tensorflow/tfjs'
import { layout } from '../../engines/layout/layout.ts'
import { layerNames, type OwnModel } from '../../engines/own-models.ts'
import { GRAPH_ACTIVATIONS } from '../../learn/networks/graph.ts'
import type { GraphActivation, GraphLayer, NetworkGraph } from '../../ports/policy.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

type TfLayer = SymbolicTensor['sourceLayer']
/** A layer's constructor options, as TensorFlow.js serialises them. */
type Config = Readonly<Record<string, unknown>>

export function describeOwnModel({ model, spec }: OwnModel): NetworkGraph {
  const { slices } = layout(spec)
  const weights = new Map(model.weights.map((weight, i) => [weight, slices[i]!.name]))
  const names = layerNames(model)
  const layers: GraphLayer[] = []
  /**
   * Returns the index of the graph value for `tensor`. `known` caches these indices by tensor id; a nested model gets its own map, which
   * starts with its inputs.
   */
  const valueAt = (tensor: SymbolicTensor, known: Map<number, number>): number => {
    const found = known.get(tensor.id)
    if (found !== undefined) return found
    const inputs = tensor.inputs.map((input) => valueAt(input, known))
    const value = made(tensor, inputs)
    known.set(tensor.id, value)
    return value
  }
  const made = ({ sourceLayer, shape, outputTensorIndex = 0 }: SymbolicTensor, inputs: readonly number[]): number => {
    if (isModel(sourceLayer)) {
      const inside = new Map(sourceLayer.inputs.map(({ id }, i) => [id, inputs[i]!]))
      return valueAt(sourceLayer.outputs[outputTensorIndex]!, inside)
    }
    if (sourceLayer.getClassName() === 'Dropout') return inputs[0]!
    const name = names.get(sourceLayer.name) ?? sourceLayer.name
    const trained = sourceLayer.weights.map((weight) => weights.get(weight)!)
    return layers.push({ name, inputs, ...described(sourceLayer, name, trained, shape) })
  }
  const known = new Map([[model.inputs[0]!.id, 0]])
  return { layers, outputs: model.outputs.map((tensor, i) => ({ name: model.outputNames[i]!, value: valueAt(tensor, known) })) }
}

function isModel(layer: unknown): layer is LayersModel {
  return Array.isArray((layer as Partial<LayersModel>).layers)
}

type Kind = GraphLayer extends infer L ? (L extends GraphLayer ? Omit<L, 'name' | 'inputs'> : never) : never

/** `weights` has the names of the layer's weights, in the layer's order. `shape` is its output shape, batch axis first. */
function described(layer: TfLayer, name: string, weights: readonly string[], shape: SymbolicTensor['shape']): Kind {
  const config = layer.getConfig()
  const refuse = (what = '') => notDescribed(name, layer.getClassName(), what)
  const activation = (): GraphActivation => {
    const named = config.activation === 'swish' ? 'silu' : String(config.activation)
    const found = GRAPH_ACTIVATIONS.find((one) => one === named)
    if (found === undefined) throw refuse(` with the activation ${named}`)
    return found
  }
  // Keras writes channelsLast by default, and some layers write no data format at all.
  if (config.dataFormat === 'channelsFirst') throw refuse(' with channels first')
  const rank = shape.length
  switch (layer.getClassName()) {
    case 'Dense':
      return { kind: 'dense', kernel: weights[0]!, bias: weights[1] ?? null, activation: activation() }
    case 'Conv2D':
      if ([config.dilationRate ?? 1].flat().some((rate) => rate !== 1)) throw refuse(' with a dilation')
      return { kind: 'conv', kernel: weights[0]!, bias: weights[1] ?? null, activation: activation(), ...windowOf(config, refuse) }
    case 'MaxPooling2D':
    case 'AveragePooling2D': {
      const of = layer.getClassName() === 'MaxPooling2D' ? 'max' : 'average'
      return { kind: 'pool', of, size: pair(config.poolSize), ...windowOf(config, refuse) }
    }
    case 'LayerNormalization': {
      if (![config.axis].flat().every((axis) => axis === rank - 1 || axis === -1)) throw refuse(' over another axis than the last')
      const named = [...weights]
      const gain = config.scale === false ? null : named.shift()!
      return { kind: 'layerNorm', gain, bias: named[0] ?? null, epsilon: config.epsilon as number }
    }
    case 'Activation':
      return { kind: 'activation', activation: activation() }
    case 'ReLU':
      if (config.maxValue !== null && config.maxValue !== undefined) throw refuse(' with a highest value')
      return { kind: 'activation', activation: 'relu' }
    case 'Flatten':
    case 'Reshape':
      return { kind: 'reshape', shape: shape.slice(1) as number[] }
    case 'Concatenate': {
      const axis = config.axis as number
      return { kind: 'concatenate', axis: (axis < 0 ? rank + axis : axis) - 1 }
    }
    case 'Add':
      return { kind: 'add' }
    default:
      throw refuse()
  }
}

function windowOf(config: Config, refuse: (what: string) => Error): { strides: readonly [number, number]; padding: 'valid' | 'same' } {
  const { padding } = config
  if (padding !== 'valid' && padding !== 'same') throw refuse(` with the padding ${padding}`)
  return { strides: pair(config.strides), padding }
}

function pair(value: unknown): readonly [number, number] {
  const [first, second = first] = [value].flat() as number[]
  return [first!, second!]
}

function notDescribed(layer: string, kind: string, what: string): GrapevineError<'network_layer'> {
  const message = `The layer ${layer} (${kind}${what}) of this network is not supported by the ONNX export and the small loader; use ${flag('format', 'tfjs')}, or safetensors for the weights alone.`
  return new GrapevineError('network_layer', 'local', message, { layer, kind })
}
