/**
 * Resolves a network spec, for every engine, into the shape of each layer, the slices of the parameters, and the outputs. A slice is one
 * named tensor in the flat parameter vector. The torso is the layers that all heads share, and a free vector is a trainable output that
 * does not depend on the input.
 *
 * The canonical order is: the layers of the observation's parts, the torso, the GRU (`memory/input`, `memory/state`), each head's hidden
 * layers, linear output and layers for table rows (tables.ts), and the free vectors. Within a layer the kernel (or a layer norm's gain)
 * precedes the bias. Critics come last, with the prefix `critics/`, so the actor's parameters are at the front. For the same reason, the
 * parts that only the head `value` reads come after the free vectors, with the prefix `value/`, and are followed by that head.
 *
 * Layers are numbered by kind from 1 (`conv1/kernel`, `dense2/bias`, `norm1/gain`). A head's hidden layers have its name as a prefix
 * (`value/dense1/kernel`), and a part's layers have `part/` and its name (`part/camera/conv1/kernel`). A head's output layer
 * (`value/kernel`) and a free vector (`logStd`) have only their name.
 *
 * A custom model lists its weights in its own order, followed by the free vectors; its `torso` and `heads` are empty.
 *
 * An invalid spec throws GrapevineError `bad_network`. Nothing large is allocated before the sizes have been checked.
 */

import type { HeadSpec, NetworkSpec, OwnModelSpec, PartSpec, Slice } from '../../ports/model.ts'
import { product } from '../../util/shapes.ts'
import type { NetworkOutput } from '../engine.ts'
import { encoderAt } from './encoder.ts'
import { dense, type Layer, type MemoryCell, memoryCell, outputSize, resolve } from './layers.ts'
import { MAX_NETWORK_PARTS } from './limits.ts'
import { bad, bearable, finite, named, positive, SliceList } from './slices.ts'
import { type RowHead, rowHeadsOf, type Table, tableOf } from './tables.ts'

/** Added to the variance by layer normalisation (PyTorch's default). */
export const LAYER_NORM_EPSILON = 1e-5

/** A part of the observation with its own layers: `size` floats from `offset` on, which the layers turn into `outputSize` floats. */
export interface Part {
  readonly name: string
  readonly offset: number
  readonly size: number
  readonly shape: readonly number[]
  readonly layers: readonly Layer[]
  /** Null unless the part is a table, whose pooled rows are its output. */
  readonly table: Table | null
  /** The layers of the shared encoder (encoder.ts), whose features are this part's output. The part then has no `layers`. */
  readonly encoder?: readonly Layer[]
  /** Set if the part's output goes to the head `value` instead of the torso. */
  readonly isCriticOnly?: true
  readonly outputSize: number
}

/** A chain of layers from the torso's output; the last one is the linear output of `size` units. */
export interface Head {
  readonly name: string
  readonly size: number
  readonly gain: number
  readonly layers: readonly Layer[]
  /**
   * The per-row outputs that tables add to this head (tables.ts). Their context vector is the input of the head's linear output or, in a
   * recurrent network, the torso's output.
   */
  readonly rows: readonly RowHead[]
}

export interface FreeVector {
  readonly name: string
  readonly initial: number
  readonly slice: Slice
}

export interface NetworkLayout {
  /** Floats of one observation. */
  readonly inputSize: number
  /** Empty if the whole observation is the torso's input. */
  readonly parts: readonly Part[]
  readonly torso: readonly Layer[]
  /** The GRU between torso and heads, or null. */
  readonly memory: MemoryCell | null
  readonly heads: readonly Head[]
  readonly vectors: readonly FreeVector[]
  readonly slices: readonly Slice[]
  readonly parameterCount: number
  /** Heads, then vectors, in the order of the spec. */
  readonly outputs: readonly NetworkOutput[]
  /** The critics' layout, or null. Their slices are included in `slices`. */
  readonly critics: NetworkLayout | null
}

export function layout(spec: NetworkSpec): NetworkLayout {
  if (spec.input.length !== 1 && spec.input.length !== 3) {
    throw bad(`a network's input must be [n] or [height, width, channels], and this one has ${spec.input.length} dimensions`)
  }
  for (const size of spec.input) positive(size, 'the input')
  bearable(product(spec.input), 'the input')
  if (spec.heads.length === 0) throw bad('a network needs at least one head, and this one has none')

  const slices = new SliceList()
  if (spec.own !== undefined) return ownLayout(spec, spec.own, slices)
  const acting = layersOf(spec, slices)
  if (spec.critics === undefined) return acting
  slices.prefix = CRITIC_SLICES
  const critics = layersOf(spec.critics, slices, acting)
  return { ...acting, critics, parameterCount: slices.count }
}

/** The beginning of the names of the critics' slices. */
export const CRITIC_SLICES = 'critics/'

/** The spec without its critics. */
export function actingPart({ critics: _, ...acting }: NetworkSpec): NetworkSpec {
  return acting
}

/** `actor` is given if `spec` describes its critics. */
function layersOf(spec: NetworkSpec, slices: SliceList, actor?: NetworkLayout): NetworkLayout {
  const parts = partsOf(spec, slices, actor)
  const read = parts.filter(({ isCriticOnly }) => !isCriticOnly)
  const torso = resolve(spec.torso, parts.length === 0 ? spec.input : [joinedSize(read)], '', slices)
  const memory = spec.memory === undefined ? null : memoryCell(product(torso.shape), spec.memory, slices)
  const top = memory === null ? torso.shape : [memory.units]
  const headOf = (head: HeadSpec, input: readonly number[]): Head => {
    named(head.name)
    positive(head.size, `the output of head ${head.name}`)
    finite(head.gain, `the gain of head ${head.name}`)
    const hidden = resolve(head.layers, input, `${head.name}/`, slices)
    const output = dense(head.name, product(hidden.shape), head.size, 'linear', slices)
    const rows = rowHeadsOf(head, read, memory === null ? output.inputs : product(torso.shape), slices)
    return { name: head.name, size: head.size, gain: head.gain, layers: [...hidden.layers, output], rows }
  }
  const critic = read.length < parts.length ? spec.heads.find(({ name }) => name === 'value') : undefined
  const heads = spec.heads.filter((head) => head !== critic).map((head) => headOf(head, top))
  const made = completed(spec, { parts, torso: torso.layers, memory, heads }, slices)
  if (critic === undefined) return made
  slices.prefix = 'value/'
  const all = parts.map((part, i) => (part.isCriticOnly ? { ...part, ...partLayers(spec.parts![i]!, 0, slices) } : part))
  slices.prefix = ''
  const value = headOf(critic, [product(top) + joinedSize(all.filter(({ isCriticOnly }) => isCriticOnly))])
  return { ...made, parts: all, heads: heads.toSpliced(spec.heads.indexOf(critic), 0, value), parameterCount: slices.count }
}

function joinedSize(parts: readonly Part[]): number {
  const size = parts.reduce((total, { outputSize }) => total + outputSize, 0)
  positive(size, 'what the parts make together')
  bearable(size, 'what the parts make together')
  return size
}

function partLayers(spec: PartSpec, actionSize: number, slices: SliceList): Pick<Part, 'layers' | 'table' | 'outputSize'> {
  const { layers, shape } = resolve(spec.layers, spec.shape, `part/${spec.name}/`, slices)
  const table = tableOf(spec, actionSize, slices)
  return { layers, table, outputSize: table?.pooledSize ?? product(shape) }
}

/** Adds the free vectors after the network's layers, and lists its outputs. */
function completed(
  spec: NetworkSpec,
  layers: Pick<NetworkLayout, 'parts' | 'torso' | 'memory' | 'heads'>,
  slices: SliceList,
): NetworkLayout {
  const vectors = freeVectors(spec, slices)
  const kindOf = (name: string) => (spec.own !== undefined && name === OWN_VECTOR ? 'vector' : 'head')
  const outputs: NetworkOutput[] = [
    ...spec.heads.map(({ name, size }): NetworkOutput => ({ name, size, kind: kindOf(name) })),
    ...vectors.map(({ name, slice }) => ({ name, size: slice.length, kind: 'vector' as const })),
  ]
  distinct(outputs)
  return {
    inputSize: product(spec.input),
    ...layers,
    vectors,
    slices: slices.all,
    parameterCount: slices.count,
    outputs,
    critics: null,
  }
}

function partsOf({ parts = [], input }: NetworkSpec, slices: SliceList, actor?: NetworkLayout): readonly Part[] {
  if (parts.length > MAX_NETWORK_PARTS)
    throw bad(`the network reads an observation in ${parts.length} parts, more than ${MAX_NETWORK_PARTS}`)
  let offset = 0
  const resolved = parts.map((spec): Part => {
    const { name, shape, layers } = spec
    // The parts of nested spaces have dots in their names.
    named(name.replaceAll('.', '_'))
    if (spec.table === undefined && shape.length !== 1 && shape.length !== 3)
      throw bad(`the part ${name} must be [n] or [height, width, channels], not [${shape}]`)
    for (const size of shape) positive(size, `the part ${name}`)
    const size = product(shape)
    const own = spec.isCriticOnly
      ? { layers: [], table: null, outputSize: size, isCriticOnly: true as const }
      : partLayers(spec, product(parts.at(-1)!.shape), slices)
    const part = { name, offset, size, shape, ...own }
    const encoder = actor && spec.isShared && layers.length === 0 ? encoderAt(actor, offset, size) : []
    offset += size
    return encoder.length === 0 ? part : { ...part, encoder, outputSize: outputSize(encoder.at(-1)!) }
  })
  if (parts.length > 0 && (input.length !== 1 || offset !== input[0]))
    throw bad(`the parts of an observation have ${offset} values together, and the network's input is [${input}]`)
  const names = parts.map(({ name }) => name)
  const twice = names.find((name, index) => names.indexOf(name) !== index)
  if (twice !== undefined) throw bad(`two parts of an observation are named ${twice}; give each its own name`)
  return resolved
}

/** The output of a custom model that must be the same for every row, and is treated like a built-in network's free vector. */
const OWN_VECTOR = 'logStd'

function ownLayout(spec: NetworkSpec, { weights }: OwnModelSpec, slices: SliceList): NetworkLayout {
  if (spec.torso.length > 0 || spec.heads.some(({ layers }) => layers.length > 0)) {
    throw bad('a network that is a custom model has no other layers, and this one lists some')
  }
  for (const { name, shape } of weights) {
    for (const size of shape) positive(size, `the weight ${name}`)
    slices.add(name, shape)
  }
  for (const { name, size } of spec.heads) {
    named(name)
    positive(size, `the output ${name}`)
  }
  return completed(spec, { parts: [], torso: [], memory: null, heads: [] }, slices)
}

/** Throws `bad_network` if the spec is a custom model. `what` names the feature that needs built-in layers, and `instead` is the advice. */
export function requireLayers({ own }: NetworkSpec, what: string, instead: string): void {
  if (own !== undefined) throw bad(`the network is a custom model (${own.id}), which ${what} cannot run; ${instead}`)
}

function freeVectors(spec: NetworkSpec, slices: SliceList): readonly FreeVector[] {
  return spec.vectors.map((vector): FreeVector => {
    named(vector.name)
    positive(vector.size, `vector ${vector.name}`)
    finite(vector.initial, `the initial value of vector ${vector.name}`)
    return { name: vector.name, initial: vector.initial, slice: slices.add(vector.name, [vector.size]) }
  })
}

function distinct(outputs: readonly NetworkOutput[]): void {
  const names = outputs.map((output) => output.name)
  const twice = names.find((name, index) => names.indexOf(name) !== index)
  if (twice !== undefined) throw bad(`two outputs of the network are named ${twice}; give each its own name`)
}
