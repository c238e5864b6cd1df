/**
 * The wrappers by id, as the manifest names them, and how they are put around a vector environment, innermost first.
 *
 *   const env = wrapVector(makeVectorEnv('Pendulum-v1', 16), [{ id: 'normaliseObservations', options: {} }])
 */
import { GrapevineError } from '../../util/errors.ts'
import { nearest } from '../../util/nearest.ts'
import type { BoxSpace, VectorEnvironment } from '../types.ts'
import { clipActions, rescaleActions, stickActions } from './actions.ts'
import { clipRewards } from './clip-rewards.ts'
import { type EpisodeStatistics, keepEpisodes } from './episode-statistics.ts'
import { asGrid } from './grid.ts'
import type { Layer, Scaling, Training, WrapContext } from './layer.ts'
import type { Moments, RunningMoments } from './moments.ts'
import { normaliseObservations, normaliseRewards } from './normalise.ts'
import { screenOutliers } from './outliers.ts'
import { scalePictures } from './pictures.ts'
import { limitSteps, stackFrames } from './time.ts'
import { normaliseValues, VALUE_NORMALISER_SIZES, type ValueNormaliser } from './values.ts'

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
  scalePictures,
  grid: asGrid,
  clipAction: clipActions,
  rescaleAction: rescaleActions,
  stickyActions: stickActions,
  episodeStatistics: keepEpisodes,
}

/** A vector environment with everything that its wrappers keep. */
export interface WrappedVector extends VectorEnvironment {
  /** Moments of the normalisers, innermost first: part of the replica. */
  readonly moments: readonly RunningMoments[]
  /** [n] rewards of the last step before any wrapper changed them; null where none does (then the step's own are raw). */
  readonly rawRewards: Float32Array | null
  /** Of normaliseObservations, where nothing changes observations after it; null elsewhere. */
  readonly scaling: Scaling | null
  /** Of a deferred normaliseRewards; null without one. */
  readonly scaleRewards: ((rewards: Float32Array) => void) | null
  /** Of normaliseValues; null without one. */
  readonly values: ValueNormaliser | null
  /** Changes the gamma of normaliseRewards or normaliseValues; absent without one. */
  readonly discount?: Layer['discount']
  /** Of the outermost episodeStatistics; null without one. */
  readonly statistics: EpisodeStatistics | null
}

/** Ids of all wrappers. */
export function wrapperIds(): string[] {
  return Object.keys(wrappers)
}

/** The normalisers of a wrapper before any sample. Those of normaliseObservations have the size 0 here, since theirs depends on the environment. */
export function emptyNormalisers(id: string): Moments[] {
  const sizes = { normaliseObservations: [0], normaliseRewards: [1], normaliseValues: VALUE_NORMALISER_SIZES }[id] ?? []
  return sizes.map((size) => ({ count: 0, mean: new Float64Array(size), m2: new Float64Array(size) }))
}

/** Deals the normalisers of a replica out to its wrappers: one list for each wrapper, which is empty if it keeps no statistics. */
export function normalisersByWrapper(uses: readonly WrapperUse[], normalisers: readonly Moments[]): Moments[][] {
  const left = [...normalisers]
  return uses.map(({ id }) => left.splice(0, emptyNormalisers(id).length))
}

/**
 * Throws `unknown_wrapper` for an id that is none, `option` or `wrapper` for one that does not suit the environment. `shared`: the moments of
 * another vector in the same wrappers, which this one's normalisers count into.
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
  let statistics: EpisodeStatistics | null = null
  let scaling: Scaling | null = null
  let scaleRewards: WrappedVector['scaleRewards'] = null
  let values: ValueNormaliser | null = null
  let discount: Layer['discount']
  for (const { id, options } of uses) {
    const layer = findWrapper(id)(wrapped, options, { shared: shared.slice(moments.length), training })
    if (layer.environment.observationSpace !== wrapped.observationSpace) scaling = layer.scaling ?? null
    wrapped = layer.environment
    moments.push(...(layer.moments ?? []))
    values ??= layer.values ?? null
    rawRewards ??= layer.rawRewards ?? null
    scaleRewards ??= layer.scaleRewards ?? null
    discount ??= layer.discount
    statistics = layer.statistics ?? statistics
  }
  return {
    ...bound(wrapped),
    observationSpace: forNetworks(wrapped.observationSpace),
    moments,
    rawRewards,
    scaling,
    scaleRewards,
    values,
    discount,
    statistics,
  }
}

/** Networks take [n] or [height, width, channels]: matrices, and whatever has more dimensions, become vectors. */
function forNetworks(space: BoxSpace): BoxSpace {
  const { shape, low } = space
  return shape.length === 1 || shape.length === 3 ? space : { ...space, shape: [low.length] }
}

/** The methods of an environment that may be a class instance, whose methods a spread leaves behind. */
function bound(environment: VectorEnvironment): VectorEnvironment {
  const { actionMasks, team, movers, begin, taken, finalInfo, ignore, restart, saveState, restoreState, render } = environment
  return {
    count: environment.count,
    observationSpace: environment.observationSpace,
    actionSpace: environment.actionSpace,
    reset: (seed, observations) => environment.reset(seed, observations),
    step: (actions, out) => environment.step(actions, out),
    close: () => environment.close(),
    ...(actionMasks === undefined ? {} : { actionMasks }),
    ...(team === undefined ? {} : { team }),
    ...(movers === undefined ? {} : { movers }),
    ...(begin === undefined ? {} : { begin: begin.bind(environment) }),
    ...(taken === undefined ? {} : { taken: taken.bind(environment) }),
    ...(finalInfo === undefined ? {} : { finalInfo: finalInfo.bind(environment) }),
    ...(ignore === undefined ? {} : { ignore: ignore.bind(environment) }),
    ...(restart === undefined ? {} : { restart: restart.bind(environment) }),
    ...(saveState === undefined ? {} : { saveState: saveState.bind(environment) }),
    ...(restoreState === undefined ? {} : { restoreState: restoreState.bind(environment) }),
    ...(render === undefined ? {} : { render: render.bind(environment) }),
  }
}

function findWrapper(id: string): Wrap {
  const wrap = Object.hasOwn(wrappers, id) ? wrappers[id] : undefined
  if (wrap !== undefined) return wrap
  const like = nearest(id, wrapperIds())
  const hint = like.length === 0 ? `there are ${wrapperIds().join(', ')}` : `did you mean ${like.join(' or ')}?`
  throw new GrapevineError('unknown_wrapper', 'local', `Wrapper "${id}" is not known here; ${hint}`, { id, nearest: like })
}
