/**
 * Exports a policy's network as an ONNX model (opset 17, float32).
 *
 * The input is `observation` [batch, ...network input]. Outputs have the network's names. Dueling networks add `q` [batch, actions], and
 * SAC adds `unit_action`, its greedy action in [-1, 1]. The last output is `action` (onnx-action.ts). A policy that needs sampling
 * also has `sampled_action`, and says so in the model's description and metadata. With action masks, `action_mask` [batch, actions] is a
 * second input, and a forbidden action's output is minus infinity.
 *
 * A Sequence is left out of `observation`, and is an input [batch, rows, columns] without flags or padding. That input is named
 * `observation` if there is no other part, and otherwise `observation.NAME`.
 *
 * A policy with `offsets` takes its observations as float64, and the graph subtracts them.
 *
 * The graph normalises the observation and transposes the images in a flat input to channels-last. The caller stacks frames, and carries
 * the recurrent state from the output `next_memory` to the input `memory` (both [batch, units], zeros at the start of an episode).
 */

import { layout } from '../../engines/layout/layout.ts'
import { graphOf, POOLED_ROWS, type ResolvedLayer, ROW_OUTPUTS, resolveGraph, type Shape } from '../../learn/networks/graph.ts'
import { sequencesOf } from '../../learn/networks/tables.ts'
import type { PolicyFacts, PolicyFile } from '../../ports/policy.ts'
import { Message } from '../../util/protobuf.ts'
import {
  type InputNormalisation,
  inputCopies,
  inputNormalisations,
  inputOffsets,
  inputPlanes,
  inputSequences,
  rowNormalisations,
} from './normalisation.ts'
import { addAction, SAMPLING_NOTE, sampled } from './onnx-action.ts'
import { BOOL, DOUBLE, FLOAT, Graph, int, ints } from './onnx-graph.ts'
import { OnnxTables, padded, paddedSize, withoutSequences } from './onnx-tables.ts'

const LARGEST_FLOAT = 3.4028234663852886e38
const OPSET = 17
/** The ONNX file format version that belongs to opset 17. */
const IR_VERSION = 8

/** Throws `bad_network` for a custom model whose layers are not described in `facts`. */
export function encodeOnnx({ facts, parameters }: PolicyFile): Uint8Array {
  const { network } = facts
  const { slices, vectors } = layout(network)
  const described = graphOf(facts)
  const layers = resolveGraph(described, network.input, slices)
  const graph = new Graph(parameters)
  const values = valuesOf(graph, facts, layers)
  const sizes = new Map<string, number>()
  const ends = new Map<string, string>()
  const isMasked = facts.masked === true
  const forbidden = isMasked ? graph.scalar(Number.NEGATIVE_INFINITY) : ''
  const allowed = (value: string) => (isMasked ? graph.node('Where', ['action_mask', value, forbidden]) : value)
  for (const { name, value } of described.outputs) {
    const { shape } = layers[value - 1]!
    const isDiscrete = DISCRETE_OUTPUTS.includes(name)
    if (isDiscrete && isMasked) graph.input('action_mask', BOOL, shape)
    graph.output(name, isDiscrete ? allowed(values[value]!) : values[value]!, ['batch', ...shape])
    ends.set(name, values[value]!)
    sizes.set(name, shape[0]!)
  }
  for (const { name, slice } of vectors) graph.output(name, graph.slice(slice), [slice.length])
  const { action } = facts
  if (action.kind === 'box' && action.stages.some(({ kind }) => kind === 'squash')) {
    graph.output('unit_action', graph.node('Tanh', [ends.get('mean')!]), ['batch', action.size])
  }
  const value = ends.get('value')
  const advantage = ends.get('advantage')
  if (value !== undefined && advantage !== undefined) {
    const mean = graph.node('ReduceMean', [advantage], [ints('axes', [1]), int('keepdims', 1)])
    const centred = graph.node('Sub', [advantage, mean])
    graph.output('q', allowed(graph.node('Add', [value, centred])), ['batch', sizes.get('advantage')!])
  }
  const scores = DISCRETE_OUTPUTS.find((name) => ends.has(name))
  const greedy = { scores, mean: ends.get('mean') }
  if (facts.needsSampling) addAction(graph, facts, 'sampled_action', sampled(graph, greedy))
  addAction(graph, facts, 'action', greedy)
  const model = new Message()
    .varint(1, IR_VERSION)
    .text(2, 'grapevine')
    .message(7, graph.encode(facts.environment.id))
    .message(8, new Message().text(1, '').varint(2, OPSET))
  if (facts.needsSampling) model.text(6, SAMPLING_NOTE).message(14, new Message().text(1, 'sampling').text(2, SAMPLING_NOTE))
  return model.encode()
}

/** The outputs that have one value per discrete action. A network has at most one of them. */
const DISCRETE_OUTPUTS: readonly string[] = ['logits', 'advantage', 'q']

/** Adds the model's inputs and the nodes of `layers`. Returns the ONNX name of each value of the network's graph, by value index. */
function valuesOf(graph: Graph, facts: PolicyFacts, layers: readonly ResolvedLayer[]): readonly string[] {
  const { network } = facts
  const sequences = inputSequences(facts)
  const width = network.input[0]!
  const shape = [withoutSequences(width, sequences), ...network.input.slice(1)]
  const offsets = inputOffsets(facts)
  const type = offsets === null ? FLOAT : DOUBLE
  const lessOffsets = (x: string, values: readonly number[] | undefined, axes: Shape) =>
    values === undefined
      ? x
      : graph.node('Cast', [graph.node('Sub', [x, graph.constant(Float64Array.from(values), axes)])], [int('to', FLOAT)])
  let rest = ''
  if (shape[0]! > 0) {
    const copies = inputCopies(facts).map(({ from, size }) => ({ from: withoutSequences(from, sequences), size }))
    const given = copies.reduce((left, { size }) => left - size, shape[0]!)
    graph.input('observation', type, shape.with(0, given))
    const whole = copies.reduce(
      (x, { from, size }) => graph.node('Concat', [x, graph.cut(x, from, from + size)], [int('axis', 1)]),
      'observation',
    )
    const planes = inputPlanes(facts).map((each) => ({ ...each, from: withoutSequences(each.from, sequences) }))
    const kept = (all: readonly number[]) =>
      all.filter((_, i) => !sequences.some((each) => i >= each.from && i < each.from + paddedSize(each)))
    const all = inputNormalisations(facts).map(({ mean, scale, clip }) => ({ mean: kept(mean), scale: kept(scale), clip: kept(clip) }))
    rest = normalised(
      graph,
      lessOffsets(graph.withChannelsLast(whole, shape[0]!, planes), offsets ? kept(offsets.input) : undefined, shape),
      shape,
      all,
    )
  }
  const rows = sequences.map(({ name, columns }, i) => {
    const suffix = rest === '' && sequences.length === 1 ? '' : `.${name}`
    graph.input(`observation${suffix}`, type, [`rows${suffix}`, columns])
    return normalised(graph, lessOffsets(`observation${suffix}`, offsets?.rows[i], [columns]), [columns], rowNormalisations(facts, i))
  })
  const isPadded = sequences.length > 0 && sequencesOf(network).length === 0
  const values = [isPadded ? padded(graph, width, rest, sequences, rows) : rest]
  const tables = new OnnxTables(graph)
  const added = ({ layer, ...shapes }: ResolvedLayer): string => {
    const inputs = layer.inputs.map((value) => values[value]!)
    if (layer.kind === POOLED_ROWS) return tables.pooled(layer.table, inputs[0]!)
    if (layer.kind === ROW_OUTPUTS) return tables.added(layer.head, inputs[1]!, inputs[2]!, shapes.shape[0]!)
    if (layer.kind !== 'slice' || layer.inputs[0] !== 0 || isPadded) return graph.layer({ layer, ...shapes }, inputs)
    const start = withoutSequences(layer.start, sequences)
    return rows[sequences.findIndex(({ from }) => from === layer.start)] ?? graph.cut(rest, start, start + layer.size)
  }
  for (const layer of layers) values.push(added(layer))
  return values
}

/** Adds the nodes that apply `normalisations` to `x`. `shape` is that of the last axes of `x`, which the normalisations cover. */
function normalised(graph: Graph, x: string, shape: Shape, normalisations: readonly InputNormalisation[]): string {
  // A scalar replaces a constant whose values are all equal, as they are for images.
  const isSame = (values: readonly number[]) => values.every((value) => value === values[0])
  const like = (values: readonly number[]) => (isSame(values) ? graph.scalar(values[0]!) : graph.constant(Float32Array.from(values), shape))
  return normalisations.reduce((value, { mean, scale, clip }) => {
    const scaled = graph.node('Mul', [graph.node('Sub', [value, like(mean)]), like(scale)])
    if (isSame(clip) && clip[0] === Number.POSITIVE_INFINITY) return scaled
    const most = clip.map((each) => Math.min(each, LARGEST_FLOAT))
    return graph.node('Max', [graph.node('Min', [scaled, like(most)]), like(most.map((each) => -each))])
  }, x)
}
