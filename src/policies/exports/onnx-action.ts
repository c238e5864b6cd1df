/**
 * Builds the output `action` of an ONNX model: the greedy action, as `predict` returns it. `sampled_action` is built in the same
 * way from noisy outputs.
 */
import type { ActionStage, PolicyFacts, StoredSpace } from '../../ports/policy.ts'
import { numberCount, restoredActions, shapeOf } from '../forms/restored-spaces.ts'
import { choicesIn } from '../observing.ts'
import { boundsOfPolicy } from '../policy-facts.ts'
import { type Dtype, dtypeOf, type Key, leavesIn, type Tensor } from './onnx-description.ts'
import { type Graph, int } from './onnx-graph.ts'

/** The largest distance between two neighbouring float32 values, as a fraction of their magnitude. */
const FLOAT32_STEP = 1.2e-7

export const SAMPLING_NOTE =
  'This policy works only with sampled actions, so read the ONNX output `sampled_action`, and not the greedy `action`. It is drawn from the softmax of `logits`, or from the Gaussian of `mean` and `logStd`.'

/** The values that an action is taken from: the masked `scores` of discrete actions, and the `mean` of continuous ones. */
export interface Heads {
  readonly scores: string | undefined
  readonly mean: string | undefined
}

/** Adds noise to `heads`, so that their greedy action is a sample of the policy. The largest logit with Gumbel noise follows the softmax. */
export function sampled(graph: Graph, { scores, mean }: Heads, logStd: string): Heads {
  const negativeLog = (x: string): string => graph.node('Neg', [graph.node('Log', [x])])
  // A draw of exactly 0 or 1 would give infinite noise, which could outweigh a mask.
  const uniform = (like: string): string =>
    graph.node('Clip', [graph.node('RandomUniformLike', [like]), graph.scalar(FLOAT32_STEP), graph.scalar(1 - FLOAT32_STEP)])
  const gaussian = (like: string): string => graph.node('Mul', [graph.node('RandomNormalLike', [like]), graph.node('Exp', [logStd])])
  return {
    scores: scores && graph.node('Add', [scores, negativeLog(negativeLog(uniform(scores)))]),
    mean: mean && graph.node('Add', [mean, gaussian(mean)]),
  }
}

/** An action as the policy's flat row has it. */
export interface FlatAction {
  /** For each discrete component, its index from 0 as a float32 [batch, 1]. */
  readonly indices: readonly string[]
  /** The continuous actions [batch, size] in the environment's units. Empty if there are none. */
  readonly numbers: readonly string[]
}

/** The greedy action of `heads`. Null if a custom algorithm's network lacks a head that its action space needs. */
export function flatAction(graph: Graph, { action }: PolicyFacts, { scores, mean }: Heads): FlatAction | null {
  const choices = choicesIn(action)
  const { size, stages } = action.kind === 'discrete' ? { size: 0, stages: [] } : action
  if ((choices.length > 0 && scores === undefined) || (size > 0 && mean === undefined)) return null
  let end = 0
  const indices = choices.map((n) => {
    end += n
    return graph.cast(graph.node('ArgMax', [graph.cut(scores!, end - n, end)], [int('axis', 1)]), 'float32')
  })
  // In float32, a rescaled action can lie just outside its bounds.
  const bounds = boundsOfPolicy(action)
  const inside: ActionStage = { kind: 'clip', low: bounds.map((pair) => pair?.[0] ?? null), high: bounds.map((pair) => pair?.[1] ?? null) }
  return { indices, numbers: size === 0 ? [] : [[...stages, inside].reduce((x: string, stage) => withActionStage(graph, x, stage), mean!)] }
}

/** An output that holds an action, or the part `key` of one. */
export interface ActionOutput extends Omit<Tensor, 'name'> {
  readonly key?: Key
  readonly value: string
}

/** The action as one output. The parts of a Dict or Tuple are joined into one row. */
export function joinedAction(graph: Graph, facts: PolicyFacts, flat: FlatAction): ActionOutput {
  const { spaces, declaredSpaces, forms, roles } = facts
  const space = roles ? undefined : (spaces ?? (forms === 'own' ? declaredSpaces : undefined))?.[0]?.action
  if (!space) return plainAction(graph, facts, flat)
  const dtype = restoredActions(space).isInteger.every(Boolean) ? 'int64' : 'float32'
  return outputOf(graph, graph.joined(rowsOfLeaves(graph, space, flat)), dtype, 'parts' in space ? [numberCount(space)] : shapeOf(space))
}

/** One output for each part of `space`, in that part's type and shape. `space` is null if the environment takes flat actions. */
export function actionParts(graph: Graph, facts: PolicyFacts, space: StoredSpace | null, flat: FlatAction): readonly ActionOutput[] {
  if (space === null) return [{ ...plainAction(graph, facts, flat), key: [] }]
  const rows = rowsOfLeaves(graph, space, flat)
  return leavesIn(space).map(({ key, space: leaf }, i) => ({ ...outputOf(graph, rows[i]!, dtypeOf(leaf), shapeOf(leaf)), key }))
}

function plainAction(graph: Graph, { action }: PolicyFacts, { indices, numbers }: FlatAction): ActionOutput {
  const shape = action.kind === 'discrete' ? [] : [indices.length + action.size]
  return outputOf(graph, graph.joined([...indices, ...numbers]), numbers.length === 0 ? 'int64' : 'float32', shape)
}

function outputOf(graph: Graph, row: string, dtype: Dtype, shape: readonly number[]): ActionOutput {
  return { dtype, shape, value: graph.cast(graph.reshaped(row, shape), dtype) }
}

/** The values of each part of the action space `whole`, as a float32 row. */
function rowsOfLeaves(graph: Graph, whole: StoredSpace, { indices, numbers }: FlatAction): readonly string[] {
  const columns = [...indices]
  let taken = 0
  return leavesIn(whole).map(({ space }) => {
    const [{ declared, isInteger }, count] = [restoredActions(space), numberCount(space)]
    const start = 'start' in declared ? Array.from([declared.start].flat(), Number) : [0]
    if (isInteger.length === 0) return graph.node('Add', [graph.joined(columns.splice(0, count)), graph.vector(start)])
    taken += count
    const own = graph.cut(numbers[0]!, taken - count, taken)
    if (isInteger[0]) return graph.node('Round', [own])
    if (space.kind !== 'Box' || space.dtype !== 'float64' || !space.low || !space.high) return own
    return withActionStage(graph, own, {
      kind: 'clip',
      low: space.low.map((bound) => float32Within(bound, 1)),
      high: space.high.map((bound) => float32Within(bound, -1)),
    })
  })
}

/**
 * Returns a number whose float32 lies within a float64 bound: the bound itself, or a value just beside it in `direction`. Null if the bound
 * is infinite.
 */
function float32Within(text: string, direction: 1 | -1): number | null {
  const bound = Number(text)
  if (!Number.isFinite(Math.fround(bound))) return null
  return direction * Math.fround(bound) >= direction * bound ? bound : bound + direction * FLOAT32_STEP * Math.abs(bound)
}

function withActionStage(graph: Graph, x: string, stage: ActionStage): string {
  if (stage.kind === 'squash') return graph.node('Tanh', [x])
  if (stage.kind === 'clip') {
    const [low, high] = [stage.low.map((bound) => bound ?? -Infinity), stage.high.map((bound) => bound ?? Infinity)]
    return graph.node('Max', [graph.node('Min', [x, graph.vector(high)]), graph.vector(low)])
  }
  const scale = stage.low.map((low, i) => (stage.high[i]! - low) / (stage.from[1] - stage.from[0]))
  const shift = stage.low.map((low, i) => low - scale[i]! * stage.from[0])
  return graph.node('Add', [graph.node('Mul', [x, graph.vector(scale)]), graph.vector(shift)])
}
