/** Preprocesses one observation at a time for a trained policy's network, exactly as the wrappers did in training. */

import { presentRows } from '../envs/contract/columns.ts'
import { actionRowSize, writeActionRow } from '../envs/wrappers/action-row.ts'
import { scaleImage } from '../envs/wrappers/image-scale.ts'
import { interleave } from '../envs/wrappers/planes.ts'
import { pushFrame, stackedWidth } from '../envs/wrappers/stacking.ts'
import { OUTCOME_SIZE } from '../envs/wrappers/trials/feedback.ts'
import type { ObservationStage, PolicyFacts } from '../ports/policy.ts'
import { product, requireLength } from '../util/shapes.ts'

/** For each Sequence, the rows beyond the number that a flat observation has room for: [rows, columns], row-major and without flags. */
export type Beyond = readonly number[][]

export interface Stage {
  readonly width: number
  /** Transforms the observation `x`. `beyond` has the rows of each Sequence that `x` has no room for, and is changed in place. */
  apply(x: Float32Array, beyond?: Beyond): Float32Array
  /** The stage's state within an episode. All zeros at the start of an episode. */
  readonly state?: Float32Array
  /** Takes note of the policy's action, in the environment's units. */
  acted?(action: ArrayLike<number>): void
}

type StageOf<K extends ObservationStage['kind']> = Extract<ObservationStage, { kind: K }>

/** The number of options in each discrete component of an action. Empty for continuous actions. */
export function choicesIn(action: PolicyFacts['action']): readonly number[] {
  return action.kind === 'discrete' ? [action.n] : action.kind === 'composite' ? action.choices : []
}

/**
 * The number of floats that the first stage takes: the observation plus, for a policy trained in meta-learning trials (several episodes of
 * one task), the last action, its reward, and a flag for the end of an episode.
 */
export function observedWidth({ observationShape, trialEpisodes, action }: PolicyFacts): number {
  const feedback = choicesIn(action).reduce((sum, n) => sum + n, OUTCOME_SIZE + (action.kind === 'discrete' ? 0 : action.size))
  return product(observationShape) + (trialEpisodes === undefined ? 0 : feedback)
}

/** Builds the stages in the order in which they are applied. `width` is the number of floats that the first stage takes. */
export function stagesOf(observe: readonly ObservationStage[], width: number, warn: Warn = () => undefined): readonly Stage[] {
  let wide = width
  return observe.map((stage) => {
    if (stage.kind === 'transpose') return copying(wide, (values, source) => interleave(stage, source, values))
    if (stage.kind === 'image') {
      requireLength('image', { length: Math.min(stage.size, wide - stage.from) }, stage.size)
      return copying(wide, (values) => scaleImage(stage, values))
    }
    if (stage.kind === 'append') {
      const { from, size } = stage
      requireLength('copy', { length: Math.min(size, wide - from) }, size)
      wide += size
      return copying(wide, (values, source) => values.copyWithin(source.length, from, from + size))
    }
    if (stage.kind === 'lastAction') {
      const made = lastAction(stage, wide)
      wide = made.width
      return made
    }
    if (stage.kind === 'normaliseRows') return rowNormalisation(stage, wide, warn)
    const made =
      stage.kind === 'stack' ? stack(stage, wide) : stage.kind === 'scale' ? scaling(stage, wide) : normalisation(stage, wide, warn)
    wide = made.width
    return made
  })
}

/** A stage that copies its input and lets `change` modify the copy. */
function copying(width: number, change: (values: Float32Array, source: Float32Array, beyond?: Beyond) => void): Stage {
  const out = new Float32Array(width)
  return {
    width,
    apply(x, beyond) {
      out.set(x)
      change(out, x, beyond)
      return out
    },
  }
}

type Normalising = StageOf<'normalise' | 'normaliseRows'>
type Warn = (message: string) => void

/** If an input that was constant in training changes by less than this fraction of its value, the change counts as rounding error. */
const ROUNDING = 1e-6

export function scalesOf({ variance, epsilon, constants = [] }: Normalising): number[] {
  const scales = variance.map((value) => 1 / Math.sqrt(value + epsilon))
  for (const { at } of constants) scales[at] = 0
  return scales
}

/** Returns a function that normalises input `k`, and warns once if an input that was constant in training has changed. */
function normaliser(stage: Normalising, warn: Warn): (value: number, k: number) => number {
  const { mean, clip, constants = [] } = stage
  const scales = scalesOf(stage)
  const watched = mean.map((): string | null => null)
  for (const { at, name } of constants) watched[at] = name
  const shown = (value: number): number => Number(value.toPrecision(7))
  return (value, k) => {
    if (watched[k] !== null && Math.abs(value - mean[k]!) > ROUNDING * Math.abs(mean[k]!)) {
      warn(
        `The input ${watched[k]} was always ${shown(mean[k]!)} in training, and is ${shown(value)} now. The policy ignores it; if it matters, train with values that vary.`,
      )
      watched.fill(null)
    }
    return Math.min(Math.max((value - mean[k]!) * scales[k]!, -clip), clip)
  }
}

/** Equivalent to the wrapper normaliseObservations. */
function normalisation(stage: StageOf<'normalise'>, width: number, warn: Warn): Stage {
  const { mean, variance, runs } = stage
  const spans = runs ?? [{ from: 0, size: width }]
  const count = spans.reduce((sum, { size }) => sum + size, 0)
  requireLength('mean', mean, count)
  requireLength('variance', variance, count)
  const normalised = normaliser(stage, warn)
  return copying(width, (values) => {
    let k = 0
    for (const { from, size } of spans) {
      for (let i = from; i < from + size; i++, k++) values[i] = normalised(values[i]!, k)
    }
  })
}

function rowNormalisation(stage: StageOf<'normaliseRows'>, width: number, warn: Warn): Stage {
  const { sequence, from, rows, mean } = stage
  const columns = mean.length
  const normalised = normaliser(stage, warn)
  return copying(width, (values, _, beyond) => {
    const end = from + presentRows(values, from, { most: rows, columns, isSequence: true }) * (columns + 1)
    for (let at = from; at < end; at += columns + 1) for (let k = 0; k < columns; k++) values[at + k] = normalised(values[at + k]!, k)
    const more = beyond?.[sequence] ?? []
    for (let i = 0; i < more.length; i++) more[i] = Math.fround(normalised(more[i]!, i % columns))
  })
}

/** Equivalent to the wrapper scalePictures. */
function scaling({ pictures }: StageOf<'scale'>, width: number): Stage {
  return copying(width, (values) => {
    for (const { from, size, low, high } of pictures) {
      const scale = 1 / (high - low)
      for (let i = from; i < from + size; i++) values[i] = (values[i]! - low) * scale
    }
  })
}

/** Equivalent to the wrapper frameStack: an episode begins with its first observation repeated. */
function stack(stage: StageOf<'stack'>, width: number): Stage {
  const runs = 'runs' in stage ? stage.runs : [{ ...stage, cells: width / stage.depth }]
  requireLength(
    'stacked observation',
    { length: width },
    runs.reduce((sum, { cells, depth }) => sum + cells * depth, 0),
  )
  // Element 0 is 1 once the episode has begun. The stacked frames follow.
  const state = new Float32Array(1 + stackedWidth(runs))
  const out = state.subarray(1)
  return {
    width: out.length,
    state,
    apply(x) {
      pushFrame(runs, x, 0, out, 0, state[0] === 0)
      state[0] = 1
      return out
    },
  }
}

/** Equivalent to the wrapper lastAction. */
function lastAction(stage: StageOf<'lastAction'>, width: number): Stage {
  const state = new Float32Array(actionRowSize(stage))
  return {
    ...copying(width + state.length, (values) => values.set(state, width)),
    state,
    acted: (action) => writeActionRow(stage, action, state),
  }
}
