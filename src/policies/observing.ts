/** What happens to an observation before a trained policy's network sees it: as the wrappers did it in training, one observation at a time. */

import { product } from '../engines/layout/slices.ts'
import { OUTCOME_SIZE } from '../envs/trials/feedback.ts'
import { interleave } from '../envs/wrappers/grid.ts'
import type { ObservationStage, PolicyFacts } from '../ports/policy.ts'
import { requireLength } from '../util/shapes.ts'

export interface Stage {
  readonly width: number
  apply(x: Float32Array): Float32Array
  /** What it keeps of an episode, which begins with zeros. */
  readonly state?: Float32Array
}

type StageOf<K extends ObservationStage['kind']> = Extract<ObservationStage, { kind: K }>

/** How many there are to choose from in each choice of an action. */
export function choicesIn(action: PolicyFacts['action']): readonly number[] {
  return action.kind === 'discrete' ? [action.n] : action.kind === 'composite' ? action.choices : []
}

/** Floats that the first stage takes: an observation and, in a trial, the feedback. */
export function observedWidth({ observationShape, trialEpisodes, action }: PolicyFacts): number {
  const feedback = choicesIn(action).reduce((sum, n) => sum + n, OUTCOME_SIZE + (action.kind === 'discrete' ? 0 : action.size))
  return product(observationShape) + (trialEpisodes === undefined ? 0 : feedback)
}

/** In the order in which they are applied; `width`: floats that the first takes. */
export function stagesOf(observe: readonly ObservationStage[], width: number): readonly Stage[] {
  let wide = width
  return observe.map((stage) => {
    if (stage.kind === 'transpose') return copying(wide, (values, source) => interleave(stage, source, values))
    const made = stage.kind === 'stack' ? stack(stage, wide) : stage.kind === 'scale' ? scaling(stage, wide) : normalisation(stage, wide)
    wide = made.width
    return made
  })
}

/** A stage that makes a copy, and lets `change` work on it. */
function copying(width: number, change: (values: Float32Array, source: Float32Array) => void): Stage {
  const out = new Float32Array(width)
  return {
    width,
    apply(x) {
      out.set(x)
      change(out, x)
      return out
    },
  }
}

/** As the wrapper normaliseObservations. */
function normalisation({ mean, variance, clip, epsilon, runs }: StageOf<'normalise'>, width: number): Stage {
  const spans = runs ?? [{ from: 0, size: width }]
  const count = spans.reduce((sum, { size }) => sum + size, 0)
  requireLength('mean', mean, count)
  requireLength('variance', variance, count)
  const scale = variance.map((value) => 1 / Math.sqrt(value + epsilon))
  return copying(width, (values) => {
    let k = 0
    for (const { from, size } of spans) {
      for (let i = from; i < from + size; i++, k++) values[i] = Math.min(Math.max((values[i]! - mean[k]!) * scale[k]!, -clip), clip)
    }
  })
}

/** As the wrapper scalePictures. */
function scaling({ pictures }: StageOf<'scale'>, width: number): Stage {
  return copying(width, (values) => {
    for (const { from, size, low, high } of pictures) {
      const scale = 1 / (high - low)
      for (let i = from; i < from + size; i++) values[i] = (values[i]! - low) * scale
    }
  })
}

/** As the wrapper frameStack: an episode begins with its first observation repeated. */
function stack(stage: StageOf<'stack'>, width: number): Stage {
  const runs = 'runs' in stage ? stage.runs : [{ ...stage, cells: width / stage.depth }]
  requireLength(
    'stacked observation',
    { length: width },
    runs.reduce((sum, { cells, depth }) => sum + cells * depth, 0),
  )
  // A flag for an episode that has begun, then the frames.
  const state = new Float32Array(runs.reduce((sum, { cells, depth, frames }) => sum + cells * depth * frames, 1))
  const out = state.subarray(1)
  return {
    width: out.length,
    state,
    apply(x) {
      const begun = state[0] === 1
      let from = 0
      let at = 0
      for (const { cells, depth, frames } of runs) {
        const stride = depth * frames
        for (let cell = 0; cell < cells; cell++, from += depth, at += stride) {
          const frame = x.subarray(from, from + depth)
          if (begun) out.copyWithin(at, at + depth, at + stride)
          for (let to = begun ? at + stride - depth : at; to < at + stride; to += depth) out.set(frame, to)
        }
      }
      state[0] = 1
      return out
    },
  }
}
