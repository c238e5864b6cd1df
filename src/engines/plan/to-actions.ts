/**
 * Plans the gradient of critics with respect to their actions only: the backward pass without the steps for parameter gradients. Each
 * critic processes only the rows in which its output gradient is non-zero, which is half of them if the loss uses the minimum of two
 * critics. Those rows' activations are moved to the front of their buffers. That overwrites the other rows, so another backward pass needs
 * a new forward pass.
 */
import type { HeadBuffers, Matrices, Value } from './matrices.ts'
import type { Program, Step } from './steps.ts'

export interface WayToActions extends Program {
  /** The buffers that receive the action gradient. */
  readonly actions: HeadBuffers
}

/** The kinds of step that compute only parameter gradients. */
const OF_PARAMETERS: readonly Step['kind'][] = ['denseWeights', 'convWeights', 'placeGradient']

/**
 * Plans the backward pass to the action. `above` are the backward steps from the outputs to `input`, whose last `width` floats are the
 * action. `once` are the steps that run before them.
 */
export function toActions(above: readonly Step[], once: readonly Step[], input: Value, width: number, matrices: Matrices): WayToActions {
  const actions = matrices.output('actions', width)
  const first = input.run - width
  const steps = above.filter(({ kind }) => !OF_PARAMETERS.includes(kind)).map((step) => narrowed(withFixedStatistics(step), input, first))
  const ways = pathsPerOutput(steps, input)
  // The list of picked rows: their count, then their indices.
  const picked = matrices.perRow(8)
  const emit = actionGradientStep(input, actions, picked)
  const perChunk = (ways ?? [steps]).flatMap((way, index): Step[] => [
    { ...way[0]!, kind: 'pickRows', offsets: picked, ...(ways === null && { width: 0 }) },
    ...onPickedRows(way, picked),
    { ...emit, add: Math.min(index, 1) },
  ])
  return { once: once.filter(({ kind }) => kind === 'transpose'), perChunk, actions }
}

/**
 * Like `toActions`, for critics in which the rows of a table also read the action. `steps` are the whole backward pass, and no samples are
 * skipped. `ofRows` create the steps that add the rows' gradients to the action's gradient.
 */
export function throughTables(
  steps: readonly Step[],
  once: readonly Step[],
  input: Value,
  width: number,
  matrices: Matrices,
  ofRows: readonly ((actions: HeadBuffers) => Step)[],
): WayToActions {
  const actions = matrices.output('actions', width)
  const picked = matrices.perRow(8)
  const perChunk: Step[] = [
    ...steps.filter(({ kind }) => !OF_PARAMETERS.includes(kind)).map(withFixedStatistics),
    { kind: 'pickRows', offsets: picked },
    actionGradientStep(input, actions, picked),
    ...ofRows.map((create) => create(actions)),
  ]
  return { once: once.filter(({ kind }) => kind === 'transpose'), perChunk, actions }
}

/** The step that writes the last floats of the gradient at `input` to the action's gradient. */
function actionGradientStep(input: Value, { gradient, size }: HeadBuffers, picked: number): Step {
  return {
    ...{ kind: 'emit', inner: input.gradient + (input.run - size) * 4, innerStride: input.stride * 4 },
    ...{ target: gradient, targetStride: size * 4, width: size, offsets: picked },
  }
}

/** Makes a batch normalisation's backward step treat its statistics as constants, so that the rows are independent. */
function withFixedStatistics(step: Step): Step {
  return step.kind === 'batchNormGradient' ? { ...step, kind: 'heldNormGradient', source: 0 } : step
}

/**
 * Makes the product that computes the gradient at `input` skip the columns before `first`, where the action begins. The weights are packed
 * in panels of eight columns, so only whole panels are skipped.
 */
function narrowed(step: Step, input: Value, first: number): Step {
  if (step.kind !== 'denseInput' || step.inner !== input.gradient) return step
  const skipped = first & ~7
  const transposed = step.transposed! + skipped * step.panelRows! * 4
  return { ...step, source: 0, transposed, inner: step.inner + skipped * 4, columns: step.columns! - skipped }
}

/**
 * Splits the steps into one path per output, each of which overwrites the gradient at `input`. Returns null if the outputs share any steps.
 */
function pathsPerOutput(steps: readonly Step[], input: Value): Step[][] | null {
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

/** Restricts `steps` to the rows listed at `picked`. Before each step, it inserts steps that move those rows of its inputs to the front. */
function onPickedRows(steps: readonly Step[], picked: number): Step[] {
  const kept = new Set([0])
  const keep = (source = 0, sourceStride = 0): Step[] => {
    if (sourceStride === 0 || kept.has(source)) return []
    kept.add(source)
    return [{ kind: 'keepRows', source, sourceStride, offsets: picked }]
  }
  return steps.flatMap((step) => [
    ...keep(step.source, step.sourceStride),
    ...keep(step.slopes, step.sourceStride),
    ...keep(step.saved, step.savedStride),
    { ...step, picked },
  ])
}
