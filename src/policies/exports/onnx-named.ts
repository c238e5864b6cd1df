/**
 * The named inputs of an ONNX model (onnx.ts): one for each part of an observation, in the type and shape that the environment gives it.
 * The graph flattens them as training did, and keeps earlier frames as state (onnx-history.ts).
 *
 * An input is named by its keys, joined with dots. These names are declared first, so a part always keeps its name, and any other input or
 * output of that name gets an underscore.
 */
import { flatOffsets } from '../../envs/contract/options/offsets.ts'
import type { PolicyFacts } from '../../ports/policy.ts'
import { byCaller } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import { product } from '../../util/shapes.ts'
import { numberCount, restoredObservations, shapeOf } from '../forms/restored-spaces.ts'
import { type ObservedSpaces, observedSpaces } from './observed-parts.ts'
import { dtypeOf, type Leaf } from './onnx-description.ts'
import type { Observed } from './onnx-flat.ts'
import { type Graph, int } from './onnx-graph.ts'
import { type Remembering, withHistory } from './onnx-history.ts'

export interface NamedObserved extends Observed, Remembering {
  /** The action mask [batch, flags] as booleans, if the observation holds it. */
  readonly mask: string | undefined
  readonly spaces: ObservedSpaces
}

/** Throws `bad_policy` if the policy does not store one observation space. */
export function namedInputs(graph: Graph, facts: PolicyFacts): NamedObserved {
  const spaces = observedSpaces(facts) ?? refuse(facts)
  const all = flatOffsets(facts.offsets ?? [], facts.sequences ?? [], product(facts.observationShape))
  const read = spaces.parts.map(({ leaves, from }) => {
    let end = from
    return leaves.map((leaf) => {
      const start = end
      end += 'n' in leaf.space ? choicesOf(leaf).values.length : numberCount(leaf.space)
      const offsets = [...all.subarray(start, end)]
      return declared(graph, leaf, offsets.some((offset) => offset !== 0) ? offsets : null)
    })
  })
  const isSame = (one: Leaf, other: Leaf): boolean => JSON.stringify(one.key) === JSON.stringify(other.key)
  const masks = spaces.mask.map((leaf) => read.flat().find((given) => isSame(given.leaf, leaf)) ?? declared(graph, leaf, null))
  const [fixed, rows]: [string[], string[]] = [[], []]
  for (const [i, { size, shape, channelsFirst, leaves }] of spaces.parts.entries()) {
    const values = read[i]!.map((given) => flattened(graph, given))
    if (leaves[0]!.column !== undefined) rows.push(graph.joined(values, 2))
    else fixed.push(graph.withChannelsLast(values[0]!, size, channelsFirst ? [{ from: 0, size, channels: shape[2]! }] : []))
  }
  const flags = masks.map(({ name }) => graph.reshaped(graph.cast(name, 'float32'), [-1]))
  const mask = flags.length === 0 ? undefined : graph.cast(graph.joined(flags), 'bool')
  return { ...withHistory(graph, facts, fixed), rows, mask, spaces }
}

function refuse({ roles, declaredSpaces = [] }: PolicyFacts): never {
  const again = byCaller({ shell: 'export it from its data folder or checkpoint', python: 'load it from its data folder or checkpoint' })
  const why =
    roles !== undefined || declaredSpaces.length > 1
      ? 'its agents have different spaces. Use the flat input, which all agents share'
      : `its file does not describe the environment's spaces. Use the flat input, or ${again}`
  throw new GrapevineError('bad_policy', 'local', `This policy cannot be exported with named inputs, because ${why}.`)
}

/** The input of a leaf. */
interface Given {
  readonly leaf: Leaf
  readonly name: string
  /** One for each value of the leaf, or null if all are 0. */
  readonly offsets: readonly number[] | null
}

function declared(graph: Graph, leaf: Leaf, offsets: Given['offsets']): Given {
  const { key, column, space } = leaf
  const path = key.join('.') || 'observation'
  const name = graph.input({
    name: [path, ...(column ?? [])].join('.'),
    // A TypeScript environment's box states no type, and float32 would round away what its offsets are meant to keep.
    dtype: offsets !== null && !('dtype' in space) ? 'float64' : dtypeOf(space),
    shape: [...(column ? [`rows.${path}`] : []), ...shapeOf(space)],
    key,
    ...(column?.length && { column }),
  })
  return { leaf, name, offsets }
}

/** The values of an input as float32 [batch, size], or [batch, rows, size] in a Sequence. Discrete values are one-hot. */
function flattened(graph: Graph, { leaf, name, offsets }: Given): string {
  const count = numberCount(leaf.space)
  // A length of 0 keeps the number of rows.
  const flat = (x: string): string => graph.reshaped(x, leaf.column ? [0, count] : [count])
  if ('n' in leaf.space) return oneHot(graph, flat(graph.cast(name, 'int64')), leaf, name)
  return offsets ? graph.lessOffsets(flat(graph.cast(name, 'float64')), offsets, [count]) : flat(graph.cast(name, 'float32'))
}

/** For each flag of a discrete leaf's one-hot encoding: the index of the component that it belongs to, and the value that sets it. */
function choicesOf({ space }: Leaf): { readonly components: number[]; readonly values: number[] } {
  const { n, start } = restoredObservations(space, []) as { n: number | number[]; start: number | number[] }
  const [counts, starts] = [[n].flat(), [start].flat()]
  return {
    components: counts.flatMap((count, i) => new Array<number>(count).fill(i)),
    values: counts.flatMap((count, i) => Array.from({ length: count }, (_, k) => starts[i]! + k)),
  }
}

function oneHot(graph: Graph, x: string, leaf: Leaf, name: string): string {
  const { components, values } = choicesOf(leaf)
  const list = (numbers: readonly number[]): string => graph.constant(BigInt64Array.from(numbers, BigInt), [numbers.length])
  const axis = leaf.column ? 2 : 1
  const flags = graph.cast(graph.node('Equal', [graph.node('Gather', [x, list(components)], [int('axis', axis)]), list(values)]), 'float32')
  const unset = graph.node('Sub', [graph.scalar(numberCount(leaf.space)), graph.node('ReduceSum', [flags, graph.integers(axis)])])
  // A value that sets no flag makes this node fail. ONNX runtimes show the name of a failed node, so its name is the error message.
  const message = `the input ${name} has a value outside its space`
  return graph.node('Add', [flags, graph.node('Gather', [graph.vector([0]), graph.cast(unset, 'int64')], [], message)])
}
