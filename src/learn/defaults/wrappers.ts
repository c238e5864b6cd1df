/** Chooses the wrappers of a new run from its preset or its spaces, the policy that it starts from, and the creator's choices. */

import { isFar } from '../../envs/contents/bounds.ts'
import { sampleSize } from '../../envs/contract/columns.ts'
import { NORMALISER_VALUES_MAX } from '../../envs/contract/limits.ts'
import { normalisedSpans, openVectors, spansOf } from '../../envs/contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../../envs/contract/types.ts'
import { isAtari } from '../../envs/python/tasks/atari.ts'
import { actionBounds } from '../../envs/wrappers/actions.ts'
import { brightnesses } from '../../envs/wrappers/pictures.ts'
import { type WrapperUse, wrapVector } from '../../envs/wrappers/wrap.ts'
import type { HyperValue } from '../../ports/learner-settings.ts'
import type { Architecture } from '../../ports/tensors.ts'
import { assignment } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { AlgorithmDefinition, Preset } from '../algorithms/definition.ts'
import { suitsGames } from '../games-support.ts'
import { hasPicture, isConvolutional } from '../networks/pictures.ts'
import { CLASSIC_PRESET } from '../presets.ts'
import type { Task } from '../task.ts'
import { entryWrappers } from './entry.ts'
import { USUAL_FRAMES, withHistory } from './history.ts'
import { holesProblem, imagesIn, measuredIn, needsFrames } from './images.ts'
import { inheritedWrappers } from './inherited.ts'
import { withActionRanges } from './inherited-units.ts'
import { hasNarrowBounds, normalisationOf, SCREEN_OUTLIERS, withNormalisers, withValueNormaliser } from './normalisers.ts'
import { gridsIn } from './shapes.ts'
import { tableWrappers } from './tables.ts'

interface Basis {
  readonly preset: Preset
  /** Whether the preset was tuned for this environment, or is an entry of rl-zoo3. */
  readonly isTuned: boolean
  /** The policy whose wrappers the run inherits. */
  readonly source: Architecture | undefined
}

/**
 * The wrappers, innermost first. The user's own list comes first in precedence, then the wrappers of the policy that the run starts from,
 * then those of a tuned preset, and last the defaults for the spaces. `withGamma` completes them once the run's gamma is known.
 */
export function planWrappers(task: Task, basis: Basis, inner: VectorEnvironment): readonly WrapperUse[] {
  const withImages = (images: readonly WrapperUse[]) => wrappersAfter(images, task, basis, inner)
  const images = defaultImages(task, basis, inner)
  const measured = withImages(images)
  // A given network keeps the input that it was written for.
  const fits =
    images.length === 0 || !task.network || String(wrapVector(inner, measured).observationSpace.shape) === String(task.network.input)
  const wrappers = fits ? measured : withImages([])
  const problem = holesProblem(inner.observationSpace, measuredIn(task).contents, wrappers)
  if (problem !== null) throw new GrapevineError('usage', 'local', problem)
  return wrappers
}

/**
 * The `image` wrappers of a new run. There are none for a game's boards, or where images keep Stable-Baselines3's scale of 0 to 1: with a
 * tuned preset or an entry of rl-zoo3, in Atari games, and for a custom model.
 */
export function defaultImages(task: Task, { isTuned }: Pick<Basis, 'isTuned'>, inner: VectorEnvironment): readonly WrapperUse[] {
  const { observationLayout: layout, network } = task
  const isOwn = task.hasOwnModel || task.wrappers !== undefined || (network !== undefined && !isConvolutional(network))
  const isUsual = layout !== 'image' && (inner.movers !== undefined || isAtari(task.environment, task.environmentOptions))
  return isTuned || isOwn || isUsual ? [] : imagesIn(inner.observationSpace, inner.actionSpace, measuredIn(task).contents, layout)
}

function wrappersAfter(
  images: readonly WrapperUse[],
  task: Task,
  { preset, isTuned, source }: Basis,
  raw: VectorEnvironment,
): readonly WrapperUse[] {
  const { algorithm, innerWrappers = [] } = task
  const inner = images.length === 0 ? raw : wrapVector(raw, images)
  const normalisation = normalisationOf(algorithm, task.hyperparameters)
  // `tables` mark parts of the observation as rows, and `views` append flat or transposed copies of those parts.
  const { tables, views } = tableWrappers(task, inner, isTuned)
  // Only the presets that normalise values are meant for any units, so only they look for tiny bounds.
  const misscaled = isFar(task.survey?.outside) || (preset.normalisesValues === true && hasNarrowBounds(inner.observationSpace))
  const readsLayout = preset.adapts || task.observationLayout === 'grid'
  const defaultsAfter = (opened: readonly WrapperUse[]): Defaults => {
    const first = [...opened, ...tables, ...views]
    const tabled = first.length === 0 ? inner : wrapVector(inner, first)
    const forSpaces = (readsLayout && layoutWrappers(task, tabled, misscaled)) || plainWrappers(normalisation, tabled, misscaled)
    const isStill = images.length > 0 && !readsLayout && !needsFrames(tabled.observationSpace, task.survey?.contents ?? [])
    return { opened, tabled, forSpaces: forSpaces.filter(({ id }) => !isStill || id !== 'frameStack') }
  }
  const declared = defaultsAfter([])
  const measured = isTuned ? declared : defaultsAfter(openedParts(task, declared))
  const { opened, tabled, forSpaces } = normalises(measured.forSpaces) ? measured : declared
  const own = isTuned ? tunedWrappers(task, preset, inner) : withRewardWrappers([...views, ...forSpaces], task, preset)
  const usual = [...images, ...opened, ...tables, ...own]

  const inherited = source && withActionRanges(inheritedWrappers(source, usual, raw), usual, source, inner.actionSpace)
  const outer = (task.wrappers ?? inherited ?? usual).filter(({ id }) => !innerWrappers.some((wrapper) => wrapper.id === id))
  // The options of the wrapper `image` describe the environment's own frames, so no wrapper of an entry may come before it.
  const first = task.wrappers === undefined && innerWrappers.length > 0 ? outer.filter(({ id }) => id === 'image') : []
  const all = [...first, ...innerWrappers, ...outer.filter((wrapper) => !first.includes(wrapper))]
  const framed = withHistory(withNormalisers(all, task.normalisers, algorithm, normalisation), task, raw)
  requireJoinable(framed, tabled.observationSpace)
  return normalisation === 'deferred' ? scaledLate(framed) : framed
}

/** The default wrappers `forSpaces`, which follow from the environment `tabled` with its parts `opened` and its tables marked. */
interface Defaults {
  readonly opened: readonly WrapperUse[]
  readonly tabled: VectorEnvironment
  readonly forSpaces: readonly WrapperUse[]
}

function normalises(wrappers: readonly WrapperUse[]): boolean {
  return wrappers.some(({ id }) => id === 'normaliseObservations')
}

/**
 * Opens the bounds of the parts in which the rehearsal has measured a narrow signal, and which the declared bounds would leave without a
 * normaliser. One quiet cell of a grid is no reason to do that.
 */
function openedParts({ survey }: Task, { tabled: { observationSpace: space }, forSpaces }: Defaults): WrapperUse[] {
  const covered = normalises(forSpaces) ? normalisedSpans(space) : []
  return (survey?.narrow ?? []).flatMap(({ part, isWhole }) => {
    const { from, kind } = spansOf(space)[part]!
    const isCovered = covered.some((span) => from >= span.from && from < span.from + span.size)
    const isGrid = forSpaces.some(({ id, options }) => id === 'grid' && options.part === part)
    return kind === 'picture' || isCovered || (isGrid && !isWhole) ? [] : { id: 'openBounds', options: { part } }
  })
}

function tunedWrappers(task: Task, { wrappers = [] }: Preset, { observationSpace }: VectorEnvironment): readonly WrapperUse[] {
  return task.isEntry ? entryWrappers(observationSpace, isAtari(task.environment, task.environmentOptions)) : wrappers
}

/** Adds the wrappers that screen, normalise or clip rewards. */
function withRewardWrappers(wrappers: readonly WrapperUse[], task: Task, preset: Preset): readonly WrapperUse[] {
  const screened = task.hyperparameters.hindsight === true && task.preset !== CLASSIC_PRESET ? [SCREEN_OUTLIERS, ...wrappers] : wrappers
  const isBuiltIn = !task.hasOwnModel && task.network?.own === undefined
  const usesPopArt = preset.adapts === true && isBuiltIn
  // The value normaliser brings its own screen for outliers.
  const normalised = preset.normalisesValues ? withValueNormaliser(wrappers, usesPopArt) : screened
  return isAtari(task.environment, task.environmentOptions) ? withClippedRewards(normalised) : normalised
}

/**
 * The default wrappers, innermost first, which make an environment learnable whatever its units are. The epsilons are so small that even
 * tiny rewards and observations exceed them.
 */
export const WRAPPERS: readonly WrapperUse[] = [
  { id: 'scalePictures', options: {} },
  { id: 'normaliseObservations', options: { epsilon: 1e-14 } },
  { id: 'frameStack', options: { frames: USUAL_FRAMES } },
  { id: 'rescaleAction', options: {} },
  { id: 'normaliseRewards', options: { epsilon: 1e-24 } },
]

/**
 * The default wrappers that suit these spaces. `misscaled` is true if observations need a normaliser although their declared bounds lie
 * within 0 and 1, because the real values exceed those bounds or are tiny.
 */
function plainWrappers(
  normalisation: AlgorithmDefinition['normalisation'],
  spaces: VectorEnvironment,
  misscaled: boolean,
): readonly WrapperUse[] {
  const isAllowed = (id: string) => normalisation === 'running' || (normalisation === 'deferred' && id === 'normaliseObservations')
  return WRAPPERS.filter(({ id }) => (isAllowed(id) || !id.startsWith('normalise')) && suits(id, spaces, misscaled))
}

/**
 * The default wrappers, plus `grid` wrappers for the parts of an observation that are boards or maps, and without frame stacking where it
 * would not help. Null if the user's own network or model may expect other inputs.
 */
function layoutWrappers(task: Task, inner: VectorEnvironment, misscaled: boolean): readonly WrapperUse[] | null {
  const { algorithm, network, survey } = task
  if (task.hasOwnModel) return null
  const seen = survey?.contents ?? []
  const grids = gridsIn(inner.observationSpace, seen, task.observationLayout)
  const scaled = wrapVector(inner, grids.scaled)
  const usual = plainWrappers(normalisationOf(algorithm, task.hyperparameters), scaled, misscaled)
  const needed = usual.filter(({ id }) => id !== 'frameStack' || needsFrames(scaled.observationSpace, seen))
  // A given `logStdInit`, and a cloned policy, refer to the whole action range, so that range is not narrowed for them.
  const reach = task.logStdInit === undefined && !task.isCloned && survey?.reach
  const reaching = needed.map((wrapper) => (reach && wrapper.id === 'rescaleAction' ? { ...wrapper, options: { reach } } : wrapper))
  const wrappers = [...grids.scaled, ...reaching, ...grids.normalised]
  if (network === undefined) return wrappers
  const { shape } = wrapVector(inner, withHistory(wrappers, task, inner)).observationSpace
  return isConvolutional(network) && String(shape) === String(network.input) ? wrappers : null
}

/**
 * Moves observation normalisers to the outermost position, so that a replay buffer can store raw observations and normalise them when they
 * are drawn.
 */
export function scaledLate(wrappers: readonly WrapperUse[]): readonly WrapperUse[] {
  const isNormaliser = ({ id }: WrapperUse) => id === 'normaliseObservations'
  return [...wrappers.filter((wrapper) => !isNormaliser(wrapper)), ...wrappers.filter(isNormaliser)]
}

/** Replaces reward and value normalisation with reward clipping, as is standard for Atari games. */
function withClippedRewards(wrappers: readonly WrapperUse[]): readonly WrapperUse[] {
  return [...wrappers.filter(({ id }) => id !== 'normaliseRewards' && id !== 'normaliseValues'), { id: 'clipRewards', options: {} }]
}

/** Whether a wrapper has something to do for these spaces. */
function suits(id: string, { observationSpace, actionSpace, movers }: VectorEnvironment, misscaled: boolean): boolean {
  if (movers !== undefined && !suitsGames(id)) return false
  switch (id) {
    case 'scalePictures':
      return brightnesses(observationSpace).length > 0
    case 'normaliseObservations': {
      // Game boards of 1, 0 and -1 need no normalising.
      const isSmall = movers !== undefined && observationSpace.low.every((low, i) => low >= -1 && observationSpace.high[i]! <= 1)
      const isOpen = (!isSmall && openVectors(observationSpace).length > 0) || (misscaled && !hasPicture(observationSpace))
      return isOpen && normalised(observationSpace) <= NORMALISER_VALUES_MAX
    }
    case 'frameStack':
      return needsFrames(observationSpace, [])
    case 'rescaleAction':
      return actionBounds(actionSpace).some((bounds) => bounds !== null)
    default:
      return true
  }
}

/** The number of values for which normaliseObservations keeps statistics. */
function normalised(space: BoxSpace): number {
  return sampleSize(normalisedSpans(space))
}

/**
 * Throws `usage` if the normaliser's statistics would not fit into the message in which peers send their weights, because no peer could
 * then join.
 */
function requireJoinable(wrappers: readonly WrapperUse[], space: BoxSpace): void {
  const values = normalised(space)
  if (values <= NORMALISER_VALUES_MAX || !normalises(wrappers)) return
  const limit = NORMALISER_VALUES_MAX.toLocaleString('en-US')
  const message = `The wrapper normaliseObservations keeps statistics of ${values.toLocaleString('en-US')} values here, and peers can exchange those of ${limit}, so nobody could join; use the wrapper image for images, or leave it out (${assignment('wrappers', '...')}).`
  throw new GrapevineError('usage', 'local', message, { values })
}

/**
 * Gives the reward and value normalisers the algorithm's gamma, unless a different gamma was chosen on purpose for normaliseRewards. `from`
 * is the preset that supplied `wrappers`, or null if the creator did.
 */
export function withGamma(
  wrappers: readonly WrapperUse[],
  from: Preset | null,
  { gamma, endlessGamma }: Readonly<Record<string, HyperValue>>,
): readonly WrapperUse[] {
  return wrappers.map((wrapper) => {
    const { id, options } = wrapper
    if (id === 'normaliseValues') return { id, options: { ...options, gamma: endlessGamma ?? gamma } }
    if (id !== 'normaliseRewards' || typeof gamma !== 'number') return wrapper
    const stays = from === null ? options.gamma !== undefined : from.hyperparameters.gamma === gamma && options.gamma !== undefined
    return stays ? wrapper : { id, options: { ...options, gamma } }
  })
}
