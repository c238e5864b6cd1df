/**
 * The wrappers by the ids under which a run's settings name them, and `wrapVector`, which applies them to a vector environment, innermost
 * first.
 *
 *     const env = wrapVector(makeVectorEnv('Pendulum-v1', 16), [{ id: 'normaliseObservations', options: {} }])
 */

import { GrapevineError } from '../../util/errors.ts'
import { nearest } from '../../util/nearest.ts'
import type { BoxSpace, VectorEnvironment } from '../contract/types.ts'
import { boundActions, clipActions, rescaleActions, stickActions } from './actions.ts'
import { clipRewards } from './clip-rewards.ts'
import { copyPart } from './copy-part.ts'
import { asOnlyPart, markCriticOnly } from './critic-only.ts'
import { type EpisodeStatistics, keepEpisodes } from './episode-statistics.ts'
import { penaliseFaults } from './fault-penalty.ts'
import { asGrid } from './grid.ts'
import { refuseHoles, unmendedParts } from './holes.ts'
import { asImage } from './image.ts'
import { appendLastAction } from './last-action.ts'
import { type FaultAccount, type Layer, overlay, type Scaling, type Screen, type Training, type WrapContext } from './layer.ts'
import { type Moments, noMoments, type RunningMoments } from './moments.ts'
import { normaliseObservations, normaliseRewards } from './normalise.ts'
import { openBounds } from './open-bounds.ts'
import { screenOutliers } from './outliers.ts'
import { scalePictures } from './pictures.ts'
import { asTable } from './table.ts'
import { reportTaskRewards } from './task-rewards.ts'
import { limitSteps, stackFrames } from './time.ts'
import type { ValueNormaliser } from './values/normaliser.ts'
import { RETURN, STEP } from './values/units.ts'
import { normaliseValues } from './values/wrapper.ts'

export interface WrapperUse {
  readonly id: string
  readonly options: Readonly<Record<string, unknown>>
}

type Wrap = (
  inner: VectorEnvironment,
  options: Readonly<Record<string, unknown>>,
  context: WrapContext,
) => Layer & { readonly statistics?: EpisodeStatistics }

const wrappers: Readonly<Record<string, Wrap>> = {
  timeLimit: limitSteps,
  normaliseObservations,
  normaliseRewards,
  normaliseValues,
  screenOutliers,
  clipRewards,
  frameStack: stackFrames,
  lastAction: appendLastAction,
  image: asImage,
  scalePictures,
  grid: asGrid,
  table: asTable,
  copyPart,
  criticOnly: markCriticOnly,
  onlyPart: asOnlyPart,
  openBounds,
  clipAction: clipActions,
  boundAction: boundActions,
  rescaleAction: rescaleActions,
  stickyActions: stickActions,
  episodeStatistics: keepEpisodes,
}

/** A vector environment with everything that its wrappers keep. */
export interface WrappedVector extends VectorEnvironment {
  /** The normalisers' statistics, innermost first. They are saved with the policy and shared with other peers. */
  readonly moments: readonly RunningMoments[]
  /**
   * [n] The last step's rewards before any wrapper changed them, including the environment's own reward normalisers (task-rewards.ts),
   * except that screenOutliers replaces absurd values here too, and that
   * frequent faults lower a return (fault-penalty.ts). Null if no wrapper can change rewards.
   */
  readonly rawRewards: Float32Array | null
  /**
   * [n] For each row, a value of HELD if screenOutliers held the last step's values at the range of earlier episodes, and otherwise 0. Null
   * without that wrapper.
   */
  readonly held: Uint8Array | null
  /** What screenOutliers remembers, or null without that wrapper. */
  readonly screen: Screen | null
  /** What the penalty for faults remembers. Null if the environment has no `finalInfo`, and so cannot mark a fault. */
  readonly faultAccount: FaultAccount | null
  /** The scaling of normaliseObservations. Null without that wrapper, or if a later wrapper changes the observations. */
  readonly scaling: Scaling | null
  /** Scales stored rewards in place, if normaliseRewards has the option `deferred` and so passes them on unscaled. Otherwise null. */
  readonly scaleRewards: ((rewards: Float32Array) => void) | null
  /** The statistics of normaliseValues, or null without that wrapper. */
  readonly values: ValueNormaliser | null
  /** Changes the discount factor of the wrapper normaliseRewards or normaliseValues. Absent if neither wrapper is used. */
  readonly discount?: Layer['discount']
  /** The statistics of the outermost episodeStatistics wrapper, or null if there is no such wrapper. */
  readonly statistics: EpisodeStatistics | null
}

export function wrapperIds(): string[] {
  return Object.keys(wrappers)
}

/** The empty running statistics of the wrapper `id`. Statistics whose size depends on the environment have size 0 here. */
export function emptyNormalisers(id: string): Moments[] {
  const sizes = { normaliseObservations: [0], normaliseRewards: [1], normaliseValues: [STEP.size, RETURN.size, 0] }[id] ?? []
  return sizes.map(noMoments)
}

/** Splits the statistics of all wrappers in `uses` into one list per wrapper. The list is empty for a wrapper without statistics. */
export function normalisersByWrapper(uses: readonly WrapperUse[], normalisers: readonly Moments[]): Moments[][] {
  const left = [...normalisers]
  return uses.map(({ id }) => left.splice(0, emptyNormalisers(id).length))
}

/**
 * Wraps `environment`. `shared` has the statistics of another vector with the same wrappers, which this vector's normalisers then update
 * too. Throws `unknown_wrapper` for an unknown id, and `option` or `wrapper` for a wrapper that does not suit the environment.
 */
export function wrapVector(
  environment: VectorEnvironment,
  uses: readonly WrapperUse[],
  shared: readonly RunningMoments[] = [],
  training: Training | null = null,
): WrappedVector {
  const moments: RunningMoments[] = []
  let wrapped = environment
  let rawRewards: Float32Array | null = null
  let held: Uint8Array | null = null
  let suspect: Layer['suspect']
  let screen: Screen | null = null
  let faultAccount: FaultAccount | null = null
  let statistics: EpisodeStatistics | null = null
  let scaling: Scaling | null = null
  let scaleRewards: WrappedVector['scaleRewards'] = null
  let values: ValueNormaliser | null = null
  let discount: Layer['discount']
  for (const { wrap, options } of layersOf(uses, environment)) {
    const layer: ReturnType<Wrap> = wrap(wrapped, options, { shared: shared.slice(moments.length), training, suspect, rawRewards })
    if (layer.environment.observationSpace !== wrapped.observationSpace) scaling = layer.scaling ?? null
    wrapped = layer.environment
    moments.push(...(layer.moments ?? []))
    values ??= layer.values ?? null
    rawRewards ??= layer.rawRewards ?? null
    held ??= layer.held ?? null
    suspect ??= layer.suspect
    screen ??= layer.screen ?? null
    faultAccount ??= layer.faultAccount ?? null
    scaleRewards ??= layer.scaleRewards ?? null
    discount ??= layer.discount
    statistics = layer.statistics ?? statistics
  }
  return {
    ...overlay(wrapped, { observationSpace: forNetworks(wrapped.observationSpace) }),
    moments,
    rawRewards,
    held,
    screen,
    faultAccount,
    scaling,
    scaleRewards,
    values,
    discount,
    statistics,
  }
}

/** The penalty for faults follows screenOutliers, so that no absurd reward sets its size, and no penalty is taken for an outlier. */
function layersOf(
  uses: readonly WrapperUse[],
  { finalInfo, taskReward, observationSpace }: VectorEnvironment,
): { wrap: Wrap; options: WrapperUse['options'] }[] {
  const layers = uses.map(({ id, options }) => ({ wrap: findWrapper(id), options }))
  const own = [...(taskReward ? [reportTaskRewards] : []), ...(finalInfo ? [penaliseFaults] : [])].map((wrap) => ({ wrap, options: {} }))
  layers.splice(uses.findIndex(({ id }) => id === 'screenOutliers') + 1, 0, ...own)
  const unmended = unmendedParts(observationSpace, uses)
  if (unmended.length > 0) layers.unshift({ wrap: (inner, _, context) => refuseHoles(unmended, inner, context), options: {} })
  return layers
}

/** Networks take [n] or [height, width, channels], so observations with any other number of axes are flattened. */
function forNetworks(space: BoxSpace): BoxSpace {
  const { shape, low } = space
  return shape.length === 1 || shape.length === 3 ? space : { ...space, shape: [low.length] }
}

function findWrapper(id: string): Wrap {
  const wrap = Object.hasOwn(wrappers, id) ? wrappers[id] : undefined
  if (wrap !== undefined) return wrap
  const like = nearest(id, wrapperIds())
  const hint = like.length === 0 ? `there are ${wrapperIds().join(', ')}` : `did you mean ${like.join(' or ')}?`
  throw new GrapevineError('unknown_wrapper', 'local', `Wrapper "${id}" is not known here; ${hint}`, { id, nearest: like })
}
