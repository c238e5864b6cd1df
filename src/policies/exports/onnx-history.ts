/**
 * Lays out one step's observation like the network's input, for a model with named inputs (onnx-named.ts). What the policy keeps from
 * earlier steps becomes a state of the model. A state of zeros begins an episode.
 */
import { type ActionRow, actionRowSize } from '../../envs/wrappers/action-row.ts'
import type { StackedRun } from '../../envs/wrappers/stacking.ts'
import type { PolicyFacts, SequenceFacts } from '../../ports/policy.ts'
import { choicesIn } from '../observing.ts'
import { inputSequences, placedRuns, stageWidths } from './normalisation.ts'
import type { FlatAction } from './onnx-action.ts'
import type { Graph } from './onnx-graph.ts'
import { withoutSequences } from './onnx-tables.ts'

export interface Remembering {
  /** All parts but the Sequences, laid out like the network's input. Empty if there are none. */
  readonly rest: string
  /** Completes the states that hold the action of this step. */
  acted(action: FlatAction): void
}

/** `parts` has the flattened parts of the observation, without its Sequences. */
export function withHistory(graph: Graph, facts: PolicyFacts, parts: readonly string[]): Remembering {
  const waiting: Remembering[] = []
  const followed = (x: string, by: Remembering): string => {
    waiting.push(by)
    return graph.joined([x, by.rest].filter(Boolean))
  }
  const own = parts.length === 0 ? '' : graph.joined(parts)
  const observed = facts.trialEpisodes === undefined ? own : followed(own, trialFeedback(graph, facts))
  const widths = stageWidths(facts)
  const flat = facts.observe.reduce((x, stage, i) => {
    const sequences = inputSequences({ ...facts, observe: facts.observe.slice(0, i) })
    const at = (from: number): number => withoutSequences(from, sequences)
    if (stage.kind === 'lastAction') return followed(x, lastAction(graph, stage))
    if (stage.kind === 'append') return graph.joined([x, graph.cut(x, at(stage.from), at(stage.from) + stage.size)])
    if (stage.kind === 'transpose') return graph.withChannelsLast(x, at(widths[i]!), [{ ...stage, from: at(stage.from) }])
    return stage.kind === 'stack' ? stacked(graph, x, placedRuns(stage, widths[i]!), sequences) : x
  }, observed)
  const acted = (action: FlatAction): void => {
    for (const each of waiting) each.acted(action)
  }
  const { input } = facts.network
  return { rest: input.length > 1 ? graph.reshaped(flat, input) : flat, acted }
}

/** Declares a state of `size` values behind the flag that says whether the episode `hasBegun` [batch, 1]. */
function flaggedState(graph: Graph, name: string, size: number) {
  const state = graph.state(name, 1 + size)
  return {
    hasBegun: graph.cast(graph.cut(state.name, 0, 1), 'bool'),
    values: (start: number, end: number): string => graph.cut(state.name, 1 + start, 1 + end),
    next: (values: readonly string[]): void =>
      state.next(graph.node('Pad', [graph.joined(values), graph.integers(0, 1, 0, 0), graph.scalar(1)])),
  }
}

/** Equivalent to the wrapper frameStack. The state `history` has all frames but the oldest, and an episode repeats its first frame. */
function stacked(graph: Graph, x: string, all: readonly (StackedRun & { from: number })[], sequences: readonly SequenceFacts[]): string {
  const runs = all.filter((run) => !sequences.some(({ from }) => from === run.from))
  const keptOf = ({ cells, depth, frames }: StackedRun): number => cells * depth * (frames - 1)
  const size = runs.reduce((sum, run) => sum + keptOf(run), 0)
  if (size === 0) return x
  const history = flaggedState(graph, 'history', size)
  const kept: string[] = []
  let end = 0
  const pieces = runs.map((run) => {
    const { cells, depth, frames } = run
    const from = withoutSequences(run.from, sequences)
    const values = graph.cut(x, from, from + cells * depth)
    if (frames === 1) return values
    end += keptOf(run)
    const frame = graph.reshaped(values, [cells, depth])
    const repeated = graph.reshaped(graph.node('Tile', [frame, graph.integers(1, 1, frames - 1)]), [-1])
    const older = graph.node('Where', [history.hasBegun, history.values(end - keptOf(run), end), repeated])
    const stack = graph.joined([graph.reshaped(older, [cells, depth * (frames - 1)]), frame], 2)
    kept.push(graph.reshaped(graph.cut(stack, depth, depth * frames, 2), [keptOf(run)]))
    return graph.reshaped(stack, [cells * depth * frames])
  })
  history.next(kept)
  return graph.joined(pieces)
}

/** Equivalent to the wrapper lastAction. */
function lastAction(graph: Graph, form: ActionRow): Remembering {
  const state = graph.state('last_action', actionRowSize(form))
  return { rest: state.name, acted: (action) => state.next(actionRow(graph, form, action)) }
}

/** What follows the observation in a trial (envs/wrappers/trials/feedback.ts). The caller gives the last reward, and says when an episode begins. */
function trialFeedback(graph: Graph, { action }: PolicyFacts): Remembering {
  const form = { choices: choicesIn(action), bounds: new Array<null>(action.kind === 'discrete' ? 0 : action.size).fill(null) }
  const reward = graph.input({ name: 'reward', dtype: 'float32', shape: [] })
  const isStart = graph.cast(graph.input({ name: 'episode_start', dtype: 'bool', shape: [] }), 'float32')
  const last = flaggedState(graph, 'last_action', actionRowSize(form))
  const feedback = graph.joined([last.values(0, actionRowSize(form)), ...[reward, isStart].map((x) => graph.reshaped(x, [1]))])
  return {
    rest: graph.node('Where', [last.hasBegun, feedback, graph.scalar(0)]),
    acted: (taken) => last.next([actionRow(graph, form, taken)]),
  }
}

/** Equivalent to `writeActionRow`. */
function actionRow(graph: Graph, { choices, bounds }: ActionRow, { indices, numbers }: FlatAction): string {
  const flags = indices.map((index, i) => graph.cast(graph.node('Equal', [index, graph.vector([...Array(choices[i]).keys()])]), 'float32'))
  const pairs = bounds.map((pair) => pair ?? [-1, 1])
  const [centres, scales] = [pairs.map(([low, high]) => (low + high) / 2), pairs.map(([low, high]) => 2 / (high - low || 1))]
  const scaled = numbers.map((x) => graph.node('Mul', [graph.node('Sub', [x, graph.vector(centres)]), graph.vector(scales)]))
  return graph.joined([...flags, ...scaled])
}
