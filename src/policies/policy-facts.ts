/**
 * Derives what a policy needs to act on its own from a run's environment, wrappers and network: the observation and action pipeline of
 * training, as plain values.
 */

import { actingPart } from '../engines/layout/layout.ts'
import { isConstant, resolveColumns, sampleSize } from '../envs/contract/columns.ts'
import { offsetsIn } from '../envs/contract/options/offsets.ts'
import { hasTrials, TRIAL_EPISODES, withoutTrials } from '../envs/contract/options/trials.ts'
import { normalisedSpans, type Span, sequencesIn, spansOf } from '../envs/contract/spans.ts'
import type { BoxSpace, Space } from '../envs/contract/types.ts'
import { findEnvironment } from '../envs/registry.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { declaredSpacesOf } from '../envs/rehearsal/fit/stored-spaces.ts'
import { type ActionBounds, boundsWithin, type Reach, UNBOUNDED } from '../envs/wrappers/actions.ts'
import { copiedRun } from '../envs/wrappers/copy-part.ts'
import { gridOf } from '../envs/wrappers/grid.ts'
import { imageOf } from '../envs/wrappers/image.ts'
import { actionRowOf } from '../envs/wrappers/last-action.ts'
import { type Moments, noMoments } from '../envs/wrappers/moments.ts'
import { MOST_MEAN_RETURN } from '../envs/wrappers/normalise.ts'
import { brightnesses } from '../envs/wrappers/pictures.ts'
import type { Planes } from '../envs/wrappers/planes.ts'
import { tableOf } from '../envs/wrappers/table.ts'
import { stackedRuns } from '../envs/wrappers/time.ts'
import { wrapFor } from '../envs/wrappers/upgrade-images.ts'
import { valueFacts } from '../envs/wrappers/values/units.ts'
import { readValueOptions } from '../envs/wrappers/values/wrapper.ts'
import { normalisersByWrapper, type WrapperUse } from '../envs/wrappers/wrap.ts'
import { LOG_STD_BOUNDS } from '../learn/maths/squashed.ts'
import type { NetworkSpec } from '../ports/model.ts'
import type { ActionStage, CriticUnits, ObservationStage, PolicyFacts } from '../ports/policy.ts'
import type { Normaliser } from '../ports/replica.ts'

export interface TrainedReplica {
  readonly environment: { readonly id: string; readonly options: Readonly<Record<string, unknown>> }
  /** Innermost first. */
  readonly wrappers: readonly WrapperUse[]
  readonly algorithm: string
  readonly network: NetworkSpec
  /** The statistics of the normalising wrappers, innermost first. */
  readonly normalisers: readonly Normaliser[]
  readonly instances?: number
  readonly run: string
  readonly version: number
  readonly steps: number
  readonly returnMean: number | null
}

/** Throws the errors of the environment registry and the wrappers. */
export function policyFacts(replica: TrainedReplica): PolicyFacts {
  const { environment, wrappers, normalisers } = replica
  const { id, options } = environment
  const { input } = replica.network
  const spaces = wrappers.map((_, i) => spacesWith(id, options, wrappers.slice(0, i), input))
  const whole = spacesWith(id, options, wrappers, input)
  const names = findEnvironment(id, options).observationNames ?? []
  const observe: ObservationStage[] = []
  const act: ActionStage[] = []
  const kept = normalisersByWrapper(wrappers, normalisers)
  for (const [i, wrapper] of wrappers.entries()) {
    const inner = spaces[i]!
    if (wrapper.id === 'normaliseObservations') observe.push(...normalisations(wrapper, inner.observationSpace, kept[i]![0], names))
    if (wrapper.id === 'scalePictures') observe.push({ kind: 'scale', pictures: brightnesses(inner.observationSpace) })
    if (wrapper.id === 'copyPart') observe.push({ kind: 'append', ...copiedRun(inner.observationSpace, wrapper.options) })
    const shapeOf = { grid: gridOf, table: tableOf, image: imageOf }[wrapper.id]
    const planes = shapeOf?.(inner.observationSpace, wrapper.options).planes ?? null
    if (planes !== null) observe.push({ kind: 'transpose', ...planes })
    if (wrapper.id === 'lastAction') observe.push({ kind: 'lastAction', ...actionRowOf(inner.actionSpace, wrapper.options) })
    if (wrapper.id === 'image') observe.push({ kind: 'image', ...imageOf(inner.observationSpace, wrapper.options).scale })
    if (wrapper.id === 'frameStack') observe.push(stacking(wrapper, inner.observationSpace))
    if (wrapper.id === 'clipAction' || wrapper.id === 'boundAction' || 'reach' in wrapper.options) act.unshift(clipping(inner.actionSpace))
    if (wrapper.id === 'rescaleAction') act.unshift(rescaling(wrapper, inner.actionSpace))
  }
  const { actionSpace } = whole
  const inner = hasTrials(options) ? spacesWith(id, withoutTrials(options), [], input) : (spaces[0] ?? whole)
  const channelsFirst = input.length > 1 ? [] : channelsFirstImages((spaces[0] ?? whole).observationSpace)
  const sequences = sequencesIn(inner.observationSpace)
  const { version, storedSpaces } = findEnvironment(id, options)
  const declaredSpaces = declaredSpacesOf(id, options, inner)
  return {
    environment: { id, version, options, ...(whole.isGame ? { players: 2 } : {}) },
    wrappers,
    algorithm: replica.algorithm,
    network: actingPart(replica.network),
    observationShape: inner.observationSpace.shape,
    ...(sequences.length > 0 && { sequences }),
    ...(offsetsIn(options).length > 0 && { offsets: offsetsIn(options) }),
    ...(channelsFirst.length > 0 && { channelsFirst }),
    ...(hasTrials(options) ? { trialEpisodes: Number(options[TRIAL_EPISODES]) } : {}),
    observe,
    action: actionFacts(actionSpace, act, replica.network.heads.some(({ name }) => name === 'logStd') && !replica.network.own),
    ...criticUnitsOf(wrappers, normalisers),
    ...(whole.masked ? { masked: true } : {}),
    ...(inner.observationSpace.roles && { roles: inner.observationSpace.roles }),
    ...(storedSpaces && { spaces: storedSpaces }),
    ...(declaredSpaces && { declaredSpaces }),
    ...(replica.instances === undefined ? {} : { instances: replica.instances }),
    run: replica.run,
    version: replica.version,
    steps: replica.steps,
    returnMean: replica.returnMean,
  }
}

export function criticUnitsOf(wrappers: readonly WrapperUse[], normalisers: readonly Normaliser[]): CriticUnits {
  const at = wrappers.findLastIndex(({ id }) => id === 'normaliseRewards' || id === 'normaliseValues')
  if (at < 0) return {}
  const [wrapper, kept] = [wrappers[at]!, normalisersByWrapper(wrappers, normalisers)[at]!]
  return wrapper.id === 'normaliseValues'
    ? valueFacts(kept, readValueOptions(wrapper.options))
    : { rewardScale: deviation(wrapper, kept[0]) }
}

function spacesWith(id: string, options: Readonly<Record<string, unknown>>, wrappers: readonly WrapperUse[], input: readonly number[]) {
  const { observationSpace, actionSpace, actionMasks, movers } = wrapFor(input, describedVector(id, options), wrappers)
  return { observationSpace, actionSpace, masked: actionMasks !== undefined, isGame: movers !== undefined }
}

function channelsFirstImages(space: BoxSpace): Planes[] {
  return spansOf(space).flatMap(({ from, size, shape }, i) => (space.parts?.[i]?.channelsFirst ? { from, size, channels: shape[2]! } : []))
}

/**
 * The stages of the wrapper `normaliseObservations`: one stage for all parts of fixed size, and one for each Sequence. In the first, a
 * table repeats the statistics of its columns for every row.
 */
function normalisations(
  { options }: WrapperUse,
  space: BoxSpace,
  moments: Moments | undefined,
  names: readonly string[],
): ObservationStage[] {
  const { clip = 10, epsilon = 1e-8 } = options as { clip?: number; epsilon?: number }
  const { count, mean: sampled, m2 } = moments ?? noMoments(0)
  // Before the first sample, the mean is 0 and the variance is 1, as in RunningMoments.
  const [mean, variance] = [Float64Array.from(sampled), Float64Array.from(m2, (value) => (count === 0 ? 1 : value / count))]
  const spans = normalisedSpans(space)
  resolveColumns(spans, mean, variance)
  const statisticsOf = (span: Span, all: Float64Array): number[] => {
    const first = sampleSize(spans.slice(0, spans.indexOf(span)))
    const own = [...all.subarray(first, first + (span.rows?.columns ?? span.size))]
    return span.rows?.isSequence === false ? Array.from({ length: span.rows.most }, () => own).flat() : own
  }
  const statistics = (of: readonly Span[]) => {
    const own = {
      clip,
      epsilon,
      mean: of.flatMap((span) => statisticsOf(span, mean)),
      variance: of.flatMap((span) => statisticsOf(span, variance)),
    }
    const inputs = of.flatMap((span) => statisticsOf(span, mean).map((_, index) => ({ span, index })))
    const constants = inputs.flatMap(({ span, index }, at) =>
      isConstant(own.mean[at]!, own.variance[at]!, span.rows !== undefined) ? { at, name: inputName(space, span, index, names) } : [],
    )
    return constants.length === 0 ? own : { ...own, constants }
  }
  const fixed = spans.filter(({ rows }) => !rows?.isSequence)
  const isWhole = fixed[0]?.size === space.low.length && fixed[0].rows === undefined
  const runs = isWhole ? {} : { runs: fixed.map(({ from, size, rows }) => ({ from, size, ...(rows && { columns: rows.columns }) })) }
  const ofSequences = sequencesIn(space).flatMap(({ from, rows }, sequence): ObservationStage[] => {
    const own = spans.filter((span) => span.from === from)
    return own.length === 0 ? [] : [{ kind: 'normaliseRows', sequence, from, rows, ...statistics(own) }]
  })
  return fixed.length === 0 ? ofSequences : [{ kind: 'normalise', ...runs, ...statistics(fixed) }, ...ofSequences]
}

/** The name of an input value, for warnings. `names` are the names that the environment gives the values of a flat observation. */
function inputName(space: BoxSpace, { from, size, rows }: Span, index: number, names: readonly string[]): string {
  const part = space.parts?.[spansOf(space).findIndex((span) => span.from === from)]
  const name = part?.name || 'observation'
  if (rows !== undefined) return `${name}[:, ${part?.columns?.[index % rows.columns] ?? index % rows.columns}]`
  return names.length === space.low.length ? names[from + index]! : size === 1 ? name : `${name}[${index}]`
}

/** What the wrapper normaliseRewards divides rewards by. */
function deviation({ options: { epsilon = 1e-8, deferred } }: WrapperUse, moments: Moments | undefined): number {
  if (!moments?.count) return 1
  const least = deferred ? moments.mean[0]! / MOST_MEAN_RETURN : 0
  return Math.sqrt(Math.max(moments.m2[0]! / moments.count, least * least) + Number(epsilon))
}

function stacking({ options }: WrapperUse, space: BoxSpace): ObservationStage {
  const runs = stackedRuns(space, options)
  return runs.length === 1 ? { kind: 'stack', frames: runs[0]!.frames, depth: runs[0]!.depth } : { kind: 'stack', runs }
}

function actionFacts(space: Space, stages: readonly ActionStage[], isSquashed: boolean): PolicyFacts['action'] {
  if (space.kind === 'discrete') return { kind: 'discrete', n: space.n }
  const first = isSquashed
    ? [{ kind: 'squash', logStd: LOG_STD_BOUNDS } as const, rescaling({ id: '', options: {} }, space)]
    : [clipping(space)]
  const numbers = { size: space.low.length, stages: [...first, ...stages] }
  return space.kind === 'box' ? { kind: 'box', ...numbers } : { kind: 'composite', choices: space.choices, ...numbers }
}

/** The bounds of a policy's continuous actions, which are those of its last postprocessing stage. Null marks an unbounded action. */
export function boundsOfPolicy(action: PolicyFacts['action']): ActionBounds {
  const stages = action.kind === 'discrete' ? [] : action.stages.filter((stage) => stage.kind !== 'squash')
  const clip = stages.findLast(({ kind }) => kind === 'clip')
  const { low = [], high = [] } = stages.at(-1) ?? {}
  const isOpen = (bound: number | null | undefined): boolean => bound === null || Math.abs(bound ?? 0) >= UNBOUNDED
  return low.map((least, i) => (isOpen(clip?.low[i]) || isOpen(clip?.high[i]) ? null : [least!, high[i]!]))
}

function clipping(space: Space): ActionStage {
  const { low, high } = boundsOf(space)
  const bounds = (values: Float32Array) => [...values].map((value) => (Number.isFinite(value) ? value : null))
  return { kind: 'clip', low: bounds(low), high: bounds(high) }
}

function rescaling({ options }: WrapperUse, space: Space): ActionStage {
  const { low: from = -1, high: to = 1, reach } = options as { low?: number; high?: number; reach?: Reach }
  // Unbounded action dimensions are not rescaled.
  const bounds = boundsWithin(space, reach).map((pair) => pair ?? [from, to])
  return { kind: 'rescale', from: [from, to], low: bounds.map(([low]) => low), high: bounds.map(([, high]) => high) }
}

/** The bounds of an action's continuous dimensions. Empty for a discrete space. */
function boundsOf(space: Space): Pick<BoxSpace, 'low' | 'high'> {
  return space.kind === 'discrete' ? { low: new Float32Array(0), high: new Float32Array(0) } : space
}
