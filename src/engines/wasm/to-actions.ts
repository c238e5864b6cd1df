/**
 * How critics are differentiated by the actions that they judge, and by nothing else: the way back without what is for the gradient of parameters.
 * Each critic takes only the rows in which its output has a gradient, half of them under a minimum of two. Their activations move to the front of
 * the chunk for that, so nothing else can be differentiated afterwards.
 */
import type { HeadBuffers, Matrices, Value } from './matrices.ts'
import type { Program, Step } from './steps.ts'

export interface WayToActions extends Program {
  /** Whose gradient comes of it. */
  readonly actions: HeadBuffers
}

/** Steps for the gradient of parameters alone. */
const OF_PARAMETERS: readonly Step['kind'][] = ['denseWeights', 'convWeights']

/** `above`: steps from the outputs back to `input`, whose last `width` floats are the action; `once`: those before them. */
export function toActions(above: readonly Step[], once: readonly Step[], input: Value, width: number, matrices: Matrices): WayToActions {
  const actions = matrices.output('actions', width)
  const first = input.run - width
  const steps = above.filter(({ kind }) => !OF_PARAMETERS.includes(kind)).map((step) => narrowed(held(step), input, first))
  const ways = separateWays(steps, input)
  // Their number, then the rows.
  const picked = matrices.perRow(8)
  const emit: Step = {
    ...{ kind: 'emit', inner: input.gradient + first * 4, innerStride: input.stride * 4 },
    ...{ target: actions.gradient, targetStride: width * 4, width, offsets: picked },
  }
  const perChunk = (ways ?? [steps]).flatMap((way, index): Step[] => [
    { ...way[0]!, kind: 'pickRows', offsets: picked, ...(ways === null && { width: 0 }) },
    ...onPickedRows(way, picked),
    { ...emit, add: Math.min(index, 1) },
  ])
  return { once: once.filter(({ kind }) => kind === 'transpose'), perChunk, actions }
}

/** Each action is judged by itself, with the statistics of another batch. */
function held(step: Step): Step {
  return step.kind === 'batchNormGradient' ? { ...step, kind: 'heldNormGradient', source: 0 } : step
}

/** A product that gives the gradient at `input` leaves out the panels before column `first`. */
function narrowed(step: Step, input: Value, first: number): Step {
  if (step.kind !== 'denseInput' || step.inner !== input.gradient) return step
  const skipped = first & ~7
  const transposed = step.transposed! + skipped * step.panelRows! * 4
  return { ...step, source: 0, transposed, inner: step.inner + skipped * 4, columns: step.columns! - skipped }
}

/** The steps from each output to `input`, whose gradient each writes anew; null: outputs share some. */
function separateWays(steps: readonly Step[], input: Value): Step[][] | null {
  const isAtInput = ({ inner = 0 }: Step) => inner >= input.gradient && inner < input.gradient + input.stride * 4
  const ways = steps
    .filter(({ kind }) => kind === 'join')
    .map(({ target }) => {
      const reached = new Set([target])
      const way = steps.filter((step) => reached.has(step.target) && reached.add(step.inner ?? target))
      return way.map((step) => (isAtInput(step) ? { ...step, add: 0 } : step))
    })
  return ways.flat().length === steps.length && ways.every((way) => way.some(isAtInput)) ? ways : null
}

/** `steps` for the rows listed at `picked`, each after those that bring these rows of what it reads to the front. */
function onPickedRows(steps: readonly Step[], picked: number): Step[] {
  const kept = new Set([0])
  const keep = (source = 0, sourceStride = 0): Step[] => {
    if (sourceStride === 0 || kept.has(source)) return []
    kept.add(source)
    return [{ kind: 'keepRows', source, sourceStride, offsets: picked }]
  }
  return steps.flatMap((step) => [...keep(step.source, step.sourceStride), ...keep(step.saved, step.savedStride), { ...step, picked }])
}
