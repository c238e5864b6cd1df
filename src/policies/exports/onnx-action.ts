/**
 * Builds the output `action` of an ONNX model: the greedy action, as `predict` returns it. The parts of a Dict or Tuple action are
 * concatenated into one row.
 */
import type { ActionStage, PolicyFacts, StoredSpace } from '../../ports/policy.ts'
import { numberCount, restoredActions, shapeOf } from '../forms/restored-spaces.ts'
import { boundsOfPolicy } from '../policy-facts.ts'
import { FLOAT, type Graph, INT64, int } from './onnx-graph.ts'

/** The largest distance between two neighbouring float32 values, as a fraction of their magnitude. */
const FLOAT32_STEP = 1.2e-7

/**
 * Adds the output `action`. `scores` names the masked outputs for discrete actions, and `mean` the means of continuous actions. If a custom
 * algorithm's network lacks an output that its action space needs, nothing is added.
 */
export function addAction(graph: Graph, facts: PolicyFacts, scores: string | undefined, mean: string | undefined): void {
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
  graph.output('action', graph.node('Cast', [graph.reshaped(row, shape)], [int('to', type)]), ['batch', ...shape], type)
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
