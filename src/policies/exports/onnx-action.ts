/**
 * Builds the output `action` of an ONNX model: the greedy action, as `predict` returns it. `sampled_action` is built in the same
 * way from noisy outputs. The parts of a Dict or Tuple action are concatenated into one row.
 */
import type { ActionStage, PolicyFacts, StoredSpace } from '../../ports/policy.ts'
import { numberCount, restoredActions, shapeOf } from '../forms/restored-spaces.ts'
import { boundsOfPolicy } from '../policy-facts.ts'
import { FLOAT, type Graph, INT64, int } from './onnx-graph.ts'

/** The largest distance between two neighbouring float32 values, as a fraction of their magnitude. */
const FLOAT32_STEP = 1.2e-7

export const SAMPLING_NOTE =
  'This policy works only with sampled actions, so read the ONNX output `sampled_action`, and not the greedy `action`. It is drawn from the softmax of `logits`, or from the Gaussian of `mean` and `logStd`.'

/** The values that an action is taken from: the masked `scores` of discrete actions, and the `mean` of continuous ones. */
interface Heads {
  readonly scores: string | undefined
  readonly mean: string | undefined
}

/** Adds noise to `heads`, so that their greedy action is a sample of the policy. The largest logit with Gumbel noise follows the softmax. */
export function sampled(graph: Graph, { scores, mean }: Heads): Heads {
  const negativeLog = (x: string): string => graph.node('Neg', [graph.node('Log', [x])])
  // A draw of exactly 0 or 1 would give infinite noise, which could outweigh a mask.
  const uniform = (like: string): string =>
    graph.node('Clip', [graph.node('RandomUniformLike', [like]), graph.scalar(FLOAT32_STEP), graph.scalar(1 - FLOAT32_STEP)])
  const gaussian = (like: string): string => graph.node('Mul', [graph.node('RandomNormalLike', [like]), graph.node('Exp', ['logStd'])])
  return {
    scores: scores && graph.node('Add', [scores, negativeLog(negativeLog(uniform(scores)))]),
    mean: mean && graph.node('Add', [mean, gaussian(mean)]),
  }
}

/** Adds the greedy action of `heads` as the output `name`, unless a custom algorithm's network lacks a head that its action space needs. */
export function addAction(graph: Graph, facts: PolicyFacts, name: string, { scores, mean }: Heads): void {
  const { action, spaces, declaredSpaces, forms, roles } = facts
  const { choices, size, stages } = action.kind === 'discrete' ? { choices: [action.n], size: 0, stages: [] } : { choices: [], ...action }
  if ((choices.length > 0 && scores === undefined) || (size > 0 && mean === undefined)) return
  let end = 0
  const columns = choices.map((n) => {
    end += n
    return graph.node('Cast', [graph.node('ArgMax', [graph.cut(scores!, end - n, end)], [int('axis', 1)])], [int('to', FLOAT)])
  })
  // In float32, a rescaled action can lie just outside its bounds.
  const bounds = boundsOfPolicy(action)
  const inside: ActionStage = { kind: 'clip', low: bounds.map((pair) => pair?.[0] ?? null), high: bounds.map((pair) => pair?.[1] ?? null) }
  const numbers = size === 0 ? '' : [...stages, inside].reduce((x: string, stage) => withActionStage(graph, x, stage), mean!)
  const joined = (parts: readonly string[]) => graph.node('Concat', parts, [int('axis', 1)])
  let taken = 0
  const rowOf = (space: StoredSpace): string => {
    if ('parts' in space) return joined(space.parts.filter((part) => numberCount(part) > 0).map(rowOf))
    const [{ declared, isInteger }, count] = [restoredActions(space), numberCount(space)]
    const start = 'start' in declared ? Array.from([declared.start].flat(), Number) : [0]
    if (isInteger.length === 0) return graph.node('Add', [joined(columns.splice(0, count)), vector(graph, start)])
    taken += count
    const own = graph.cut(numbers, taken - count, taken)
    if (isInteger[0]) return graph.node('Round', [own])
    if (space.kind !== 'Box' || space.dtype !== 'float64' || !space.low || !space.high) return own
    return withActionStage(graph, own, {
      kind: 'clip',
      low: space.low.map((bound) => float32Within(bound, 1)),
      high: space.high.map((bound) => float32Within(bound, -1)),
    })
  }
  const space = roles ? undefined : (spaces ?? (forms === 'own' ? declaredSpaces : undefined))?.[0]?.action
  const row = space ? rowOf(space) : joined(size === 0 ? columns : [...columns, numbers])
  const flat = action.kind === 'discrete' && !space ? [] : [choices.length + size]
  const shape = space && !('parts' in space) ? shapeOf(space) : flat
  const type = (space ? restoredActions(space).isInteger.every(Boolean) : size === 0) ? INT64 : FLOAT
  graph.output(name, graph.node('Cast', [graph.reshaped(row, shape)], [int('to', type)]), ['batch', ...shape], type)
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
    return graph.node('Max', [graph.node('Min', [x, vector(graph, high)]), vector(graph, low)])
  }
  const scale = stage.low.map((low, i) => (stage.high[i]! - low) / (stage.from[1] - stage.from[0]))
  const shift = stage.low.map((low, i) => low - scale[i]! * stage.from[0])
  return graph.node('Add', [graph.node('Mul', [x, vector(graph, scale)]), vector(graph, shift)])
}

function vector(graph: Graph, values: readonly number[]): string {
  return graph.constant(Float32Array.from(values), [values.length])
}
