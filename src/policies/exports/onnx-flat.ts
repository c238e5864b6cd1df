/**
 * The flat inputs of an ONNX model (onnx.ts), whose caller flattens observations and stacks frames.
 *
 * `observation` has every part but the Sequences, each with its frames joined, and then the last actions. A Sequence is an input
 * [batch, rows, columns] without flags or padding, which is named `observation` if there is no other part, and otherwise
 * `observation.NAME`. If the policy has `offsets`, these inputs are float64.
 */
import { actionRowSize } from '../../envs/wrappers/action-row.ts'
import type { PolicyFacts } from '../../ports/policy.ts'
import { product } from '../../util/shapes.ts'
import { shapeOf } from '../forms/restored-spaces.ts'
import { inputCopies, inputOffsets, inputPlanes, inputSequences, stackRuns } from './normalisation.ts'
import { type ObservedPart, observedSpaces } from './observed-parts.ts'
import type { FlatPart } from './onnx-description.ts'
import type { Graph } from './onnx-graph.ts'
import { outsideSequences, withoutSequences } from './onnx-tables.ts'

/** An observation as float32 values of the graph, less its offsets and not yet normalised. */
export interface Observed {
  /** All parts but the Sequences, laid out like the network's input. Empty if there are none. */
  readonly rest: string
  /** The rows [batch, rows, columns] of each Sequence. */
  readonly rows: readonly string[]
}

export function flatInputs(graph: Graph, facts: PolicyFacts): Observed {
  const sequences = inputSequences(facts)
  const { input } = facts.network
  const shape = input.with(0, withoutSequences(input[0]!, sequences))
  const offsets = inputOffsets(facts)
  const dtype = offsets === null ? 'float32' : 'float64'
  let rest = ''
  if (shape[0]! > 0) {
    const copies = inputCopies(facts).map(({ from, size }) => ({ from: withoutSequences(from, sequences), size }))
    const given = copies.reduce((left, { size }) => left - size, shape[0]!)
    const actions = actionPart(facts, given)
    const parts = flatParts(facts)?.concat(actions ?? [])
    const observation = graph.input({ name: 'observation', dtype, shape: shape.with(0, given), ...(parts && { parts }) })
    // The network reads the copies before the last actions.
    const whole = copies.reduce((x, { from, size }, i) => {
      const end = copies.slice(0, i).reduce((sum, copy) => sum + copy.size, actions?.start ?? given)
      return graph.joined([
        graph.cut(x, 0, end),
        graph.cut(x, from, from + size),
        ...(actions ? [graph.cut(x, end, end + actions.size)] : []),
      ])
    }, observation)
    const planes = inputPlanes(facts).map((each) => ({ ...each, from: withoutSequences(each.from, sequences) }))
    rest = graph.withChannelsLast(whole, shape[0]!, planes)
    if (offsets) rest = graph.lessOffsets(rest, outsideSequences(offsets.input, sequences), shape)
  }
  const rows = sequences.map(({ name, columns }, i) => {
    const suffix = rest === '' && sequences.length === 1 ? '' : `.${name}`
    const given = graph.input({ name: `observation${suffix}`, dtype, shape: [`rows${suffix}`, columns] })
    return offsets ? graph.lessOffsets(given, offsets.rows[i]!, [columns]) : given
  })
  return { rest, rows }
}

/** Describes the last actions, which end the `width` values of the input `observation`. Undefined if the policy sees none. */
function actionPart(facts: PolicyFacts, width: number): FlatPart | undefined {
  const stage = facts.observe.find((each) => each.kind === 'lastAction')
  if (stage === undefined) return undefined
  const { kind: _, ...action } = stage
  const frames = stackRuns(facts).at(-1)?.frames ?? 1
  const size = frames * actionRowSize(action)
  return { action, start: width - size, size, frames, shape: [actionRowSize(action)], axis: 0 }
}

/** Describes the observation's parts in the input `observation`. Undefined if the policy does not store its spaces. */
function flatParts(facts: PolicyFacts): readonly FlatPart[] | undefined {
  let start = 0
  return observedSpaces(facts)?.parts.flatMap((part) => {
    if (part.leaves[0]!.column !== undefined) return []
    const layout = layoutOf(facts, part)
    const size = layout.frames * part.size
    start += size
    return { key: part.leaves[0]!.key, start: start - size, size, ...layout }
  })
}

function layoutOf(facts: PolicyFacts, { from, size, leaves, ...part }: ObservedPart): Omit<FlatPart, 'key' | 'start' | 'size'> {
  const { frames = 1, depth = size } = stackRuns(facts).find((run) => run.from === from) ?? {}
  const turned = facts.observe.find((stage) => stage.kind === 'transpose' && stage.from === from)
  const channels = turned?.kind === 'transpose' ? turned.channels : part.channelsFirst ? part.shape[2]! : null
  const own = shapeOf(leaves[0]!.space)
  if (turned?.kind === 'transpose' && turned.depth !== undefined) {
    const shape = [turned.channels, size / turned.channels / turned.depth, turned.depth]
    return { frames, shape, axis: 0, ...(facts.network.input.length > 1 && { transpose: [1, 0, 2] }) }
  }
  if (channels !== null) {
    const shape = own.length === 3 && own[0] === channels && product(own) === size ? own : [channels, size / channels]
    return {
      frames,
      shape,
      axis: 0,
      ...(facts.network.input.length > 1 && { transpose: [...shape.keys()].map((i) => (i + 1) % shape.length) }),
    }
  }
  const shape = depth === size ? [size] : product(own) !== size ? [size / depth, depth] : own.at(-1) === depth ? own : [...own, depth]
  return { frames, shape, axis: shape.length - 1 }
}
