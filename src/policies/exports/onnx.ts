/**
 * Exports a policy's network as an ONNX model (opset 17), which normalises observations itself. Its inputs are flat (onnx-flat.ts) or named
 * (onnx-named.ts), and both feed the same nodes. The metadata describes the model (onnx-description.ts).
 *
 * Outputs have the network's names. Dueling networks add `q` [batch, actions], and SAC adds `unit_action`, its greedy action in [-1, 1].
 * The output `action` is built by onnx-action.ts. A policy that needs sampling also has `sampled_action`, and says so in the model's
 * description and metadata. With action masks, `action_mask` [batch, actions] is a further input, and a forbidden action's output is minus
 * infinity.
 *
 * The caller carries the recurrent state from the output `next_memory` to the input `memory` (both [batch, units], zeros at the start of an
 * episode).
 */

import { layout } from '../../engines/layout/layout.ts'
import { graphOf, POOLED_ROWS, type ResolvedLayer, ROW_OUTPUTS, resolveGraph, type Shape } from '../../learn/networks/graph.ts'
import { sequencesOf } from '../../learn/networks/tables.ts'
import type { PolicyFacts, PolicyFile } from '../../ports/policy.ts'
import { Message } from '../../util/protobuf.ts'
import { inputSequences, rowNormalisations } from './normalisation.ts'
import { actionParts, flatAction, type Heads, joinedAction, SAMPLING_NOTE, sampled } from './onnx-action.ts'
import { flatInputs, type Observed } from './onnx-flat.ts'
import { Graph, int, ints } from './onnx-graph.ts'
import { type NamedObserved, namedInputs } from './onnx-named.ts'
import { normalised, normalisedInput } from './onnx-normalise.ts'
import { OnnxTables, padded, withoutSequences } from './onnx-tables.ts'

const OPSET = 17
/** The ONNX file format version that belongs to opset 17. */
const IR_VERSION = 8

/** Throws `bad_network` for a custom model whose layers are not described in `facts`, and `bad_policy` if the inputs cannot be named. */
export function encodeOnnx({ facts, parameters }: PolicyFile, inputs: 'flat' | 'named' = 'flat'): Uint8Array {
  const { network } = facts
  const { slices, vectors } = layout(network)
  const described = graphOf(facts)
  const layers = resolveGraph(described, network.input, slices)
  const graph = new Graph(parameters)
  const named = inputs === 'named' ? namedInputs(graph, facts) : null
  const values = valuesOf(graph, facts, layers, named ?? flatInputs(graph, facts))
  /** The value of each output, and the value before masking. */
  const ends = new Map<string, { readonly value: string; readonly unmasked: string; readonly shape: Shape }>()
  let mask = named?.mask
  const output = (name: string, unmasked: string, shape: Shape, isBatched = true): void => {
    const isMasked = facts.masked === true && DISCRETE_OUTPUTS.includes(name)
    if (isMasked) mask ??= graph.input({ name: 'action_mask', dtype: 'bool', shape })
    const value = isMasked ? graph.node('Where', [mask!, unmasked, graph.scalar(Number.NEGATIVE_INFINITY)]) : unmasked
    graph.output({ name, dtype: 'float32', shape }, value, isBatched)
    ends.set(name, { value, unmasked, shape })
  }
  for (const { name, value } of described.outputs) output(name, values[value]!, layers[value - 1]!.shape)
  for (const { name, slice } of vectors) output(name, graph.slice(slice), [slice.length], false)
  const { action } = facts
  const [mean, value, advantage] = ['mean', 'value', 'advantage'].map((name) => ends.get(name))
  if (action.kind === 'box' && action.stages.some(({ kind }) => kind === 'squash'))
    output('unit_action', graph.node('Tanh', [mean!.value]), [action.size])
  if (value !== undefined && advantage !== undefined) {
    const average = graph.node('ReduceMean', [advantage.unmasked], [ints('axes', [1]), int('keepdims', 1)])
    output('q', graph.node('Add', [value.value, graph.node('Sub', [advantage.unmasked, average])]), advantage.shape)
  }
  const greedy = { scores: DISCRETE_OUTPUTS.map((name) => ends.get(name)).find(Boolean)?.value, mean: mean?.value }
  if (facts.needsSampling) addAction(graph, facts, named, 'sampled_action', sampled(graph, greedy, ends.get('logStd')?.value ?? ''), true)
  addAction(graph, facts, named, 'action', greedy, !facts.needsSampling)
  return modelOf(graph, facts)
}

/** The outputs that have one value per discrete action. A network has at most one of them. */
const DISCRETE_OUTPUTS: readonly string[] = ['logits', 'advantage', 'q']

/** Adds the greedy action of `heads` as the output `name`, or one output for each part. `isTaken` marks the action that the caller takes. */
function addAction(graph: Graph, facts: PolicyFacts, named: NamedObserved | null, name: string, heads: Heads, isTaken: boolean): void {
  const flat = flatAction(graph, facts, heads)
  if (flat === null) return
  for (const { value, ...part } of named ? actionParts(graph, facts, named.spaces.action, flat) : [joinedAction(graph, facts, flat)]) {
    const tensor = { name: [name, ...(part.key ?? [])].join('.'), ...part }
    if (isTaken) graph.action(tensor, value)
    else graph.output(tensor, value)
  }
  if (isTaken) named?.acted(flat)
}

/** The metadata has no arguments of the environment, since those may be private. */
function modelOf(graph: Graph, { environment, needsSampling, trialEpisodes }: PolicyFacts): Uint8Array {
  const entry = (key: string, text: string): Message => new Message().text(1, key).text(2, text)
  const model = new Message()
    .varint(1, IR_VERSION)
    .text(2, 'grapevine')
    .message(7, graph.encode(environment.id))
    .message(8, new Message().text(1, '').varint(2, OPSET))
    .message(14, entry('grapevine', JSON.stringify({ ...graph.description, trialEpisodes })))
  if (needsSampling) model.text(6, SAMPLING_NOTE).message(14, entry('sampling', SAMPLING_NOTE))
  return model.encode()
}

/** Normalises `observed`, and adds the nodes of `layers`. Returns the ONNX name of each value of the network's graph, by value index. */
function valuesOf(graph: Graph, facts: PolicyFacts, layers: readonly ResolvedLayer[], observed: Observed): readonly string[] {
  const { network } = facts
  const sequences = inputSequences(facts)
  const width = network.input[0]!
  const rest = observed.rest && normalisedInput(graph, facts, observed.rest)
  const rows = sequences.map(({ columns }, i) => normalised(graph, observed.rows[i]!, [columns], rowNormalisations(facts, i)))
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
