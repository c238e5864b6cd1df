/** How critics are differentiated by the actions that they judge, and by nothing else: the way back without what is for the gradient of parameters. */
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
  const inner = input.gradient + (input.run - width) * 4
  const emit: Step = { kind: 'emit', inner, innerStride: input.stride * 4, target: actions.gradient, targetStride: width * 4, width }
  return {
    once: once.filter(({ kind }) => kind === 'transpose'),
    perChunk: [...above.filter(({ kind }) => !OF_PARAMETERS.includes(kind)).map(held), emit],
    actions,
  }
}

/** Each action is judged by itself, with the statistics of another batch. */
function held(step: Step): Step {
  return step.kind === 'batchNormGradient' ? { ...step, kind: 'heldNormGradient' } : step
}
