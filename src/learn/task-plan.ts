/**
 * Plans the wrappers, the network and the final hyperparameters of every new run. They come from the preset for the algorithm and
 * environment or, without one, from the environment's spaces. The creator's choices override both. The environment is created once, to read
 * its spaces.
 */

import { NORMALISER_VALUES_MAX } from '../envs/limits.ts'
import { isFar } from '../envs/module/bounds.ts'
import type { Survey } from '../envs/module/survey.ts'
import { isAtari } from '../envs/python/tasks/atari.ts'
import { makeVectorEnv, takesTurns } from '../envs/registry.ts'
import { hasTrials } from '../envs/trials/option.ts'
import type { BoxSpace, VectorEnvironment } from '../envs/types.ts'
import { actionBounds } from '../envs/wrappers/actions.ts'
import { wrapFor } from '../envs/wrappers/channels-first.ts'
import { sampleSize } from '../envs/wrappers/columns.ts'
import { brightnesses } from '../envs/wrappers/pictures.ts'
import { normalisedSpans, openVectors } from '../envs/wrappers/spans.ts'
import { type WrapperUse, wrapVector } from '../envs/wrappers/wrap.ts'
import type { HyperValue, Sizing } from '../ports/learner-settings.ts'
import type { Activation, LayerSpec, NetworkSpec } from '../ports/model.ts'
import type { SearchSpace } from '../ports/search-space.ts'
import type { Architecture } from '../ports/tensors.ts'
import { assignedName, assignment } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import type { AlgorithmDefinition, Preset } from './algorithms/definition.ts'
import { withDemonstrations } from './defaults/demonstrated.ts'
import { entryPreset, entryWrappers, withNatureCnn } from './defaults/entry.ts'
import { forLargeGoals } from './defaults/goals.ts'
import { inheritedNetwork, inheritedWrappers } from './defaults/inherited.ts'
import { withActionRanges } from './defaults/inherited-units.ts'
import {
  hasNarrowBounds,
  type Normalisers,
  normalisationOf,
  SCREEN_OUTLIERS,
  withNormalisers,
  withValueNormaliser,
} from './defaults/normalisers.ts'
import { collectsAlone, defaultLag, type LagFacts, requireLagFits } from './defaults/policy-lag.ts'
import { fittedPreset } from './defaults/recipe.ts'
import { besideGrids, gridsIn, needsFrames, type ObservationLayout } from './defaults/shapes.ts'
import { readsTables, requireLayout, tableWrappers } from './defaults/tables.ts'
import { suitsGames } from './games-support.ts'
import { overPreset, resolveHyperparameters } from './hyperparameters.ts'
import { DEFAULT_REPLAY_BYTES } from './limits.ts'
import { boardPlan } from './networks/boards.ts'
import { requireChosen, withActivation, withLogStd } from './networks/chosen.ts'
import type { NetworkPlan } from './networks/networks.ts'
import { hasPicture, isConvolutional, withoutPictures } from './networks/pictures.ts'
import { withoutTables } from './networks/tables.ts'
import { CLASSIC_PRESET, forHindsight, hasPreset, networkFor, preset } from './presets.ts'
import { fragmentInMemory } from './sizes/sizes.ts'
import { presetSubject } from './trial-plan.ts'

/** The choices with which a run's creator can override the preset or the defaults. */
export interface TaskChoices {
  /** Innermost first. */
  readonly wrappers?: readonly WrapperUse[]
  /** The wrappers from rl-zoo3's `env_wrapper`. They go inside all others, and replace those with the same id. */
  readonly innerWrappers?: readonly WrapperUse[]
  /** The number of stacked frames; 1 turns stacking off. */
  readonly frameStack?: number
  /** Units of the dense layers. */
  readonly layers?: readonly number[]
  /** The units of the critic's dense layers. If given, the critic shares no dense layer with the actor. */
  readonly criticLayers?: readonly number[]
  readonly normalisers?: Normalisers
  /** Whether the network has convolutions. By default it does if there are images. */
  readonly convolves?: boolean
  /** The first layers for each image. */
  readonly convolutions?: readonly LayerSpec[]
  /** The units of a recurrent layer (GRU) after the torso. */
  readonly memory?: number
  readonly network?: NetworkSpec
  /** The activation of the dense layers. */
  readonly activation?: Activation
  /** By default, each part of an observation is read as its shape and contents suggest. */
  readonly observationLayout?: ObservationLayout
  /** Log standard deviation of continuous actions at the start. */
  readonly logStdInit?: number
}

export interface Task extends TaskChoices, Pick<LagFacts, 'cooperation'> {
  readonly algorithm: string
  readonly environment: string
  readonly environmentOptions: Readonly<Record<string, unknown>>
  /** Name of a preset; the default one when absent. */
  readonly preset?: string
  /** Set if the run starts from Stable-Baselines3's defaults instead of a preset, as an rl-zoo3 entry does. */
  readonly isEntry?: true
  /** Valid, and already merged with the preset and the defaults (settings/new-run.ts). */
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  /** The names of the hyperparameters that the user gave, which the plan never changes. */
  readonly given?: readonly string[]
  /** Defaults to the preset's horizon. */
  readonly horizonSteps?: number
  /** The ranges to search, if the run is a hyperparameter search. */
  readonly search?: SearchSpace
  /**
   * What a few random steps at start-up showed about the environment (envs/module/survey.ts). Null if they failed, and absent if none were
   * made.
   */
  readonly survey?: Survey | null
  /** Set if a custom model will replace the planned network. */
  readonly hasOwnModel?: true
  /** Set if the engine has no layers for the rows of a table. */
  readonly lacksTables?: true
  /** Whether the policy is cloned from demonstrations first. */
  readonly isCloned?: true
  /** The network and wrappers of the policy that the run starts from, which replace the defaults. */
  readonly source?: Architecture
}

export interface TaskPlan {
  readonly wrappers: readonly WrapperUse[]
  readonly network: NetworkSpec
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  /** Absent if the hyperparameters' sizes hold for the whole run. */
  readonly sizing?: Sizing
  /** Set if PPO's general defaults train this run, and peers may divide its rollouts. */
  readonly isDivisible?: true
}

/** Throws the errors of the registry, the wrappers and the networks, and `usage` for a choice that does not suit the environment. */
export function planTask(task: Task): TaskPlan {
  const { algorithm, environment, hyperparameters } = task
  requireLagFits(task, hyperparameters.policyLag)
  const subject = presetSubject(environment, task.environmentOptions)
  const game = takesTurns(environment, task.environmentOptions)
  const chosen = task.isEntry
    ? entryPreset(algorithm)
    : forHindsight(algorithm, preset(algorithm, subject, task.preset, game), hyperparameters.hindsight)
  const inner = makeVectorEnv(environment, 1, task.environmentOptions)
  try {
    if (game !== (inner.movers !== undefined)) {
      const message = `Only one of make and makeVector of ${environment} gives a game in turns; give the first players: 2 and the second movers, or leave makeVector out.`
      throw new GrapevineError('game', 'local', message)
    }
    const tuned = task.isEntry || hasPreset(algorithm, subject, task.preset)
    const normalisation = normalisationOf(algorithm, hyperparameters)
    const misscaled = isFar(task.survey?.outside) || (chosen.normalisesValues === true && hasNarrowBounds(inner.observationSpace))
    const { tables, views } = tableWrappers(task, inner, tuned)
    const tabled = tables.length + views.length === 0 ? inner : wrapVector(inner, [...tables, ...views])
    const isShaped = chosen.adapts || task.observationLayout === 'grid'
    const spaced = [...views, ...((isShaped && shapedWrappers(task, tabled, misscaled)) || taskWrappers(normalisation, tabled, misscaled))]
    const screened = hyperparameters.hindsight === true && task.preset !== CLASSIC_PRESET ? [SCREEN_OUTLIERS, ...spaced] : spaced
    const isBuiltIn = !task.hasOwnModel && task.network?.own === undefined
    const suiting = chosen.normalisesValues ? withValueNormaliser(spaced, chosen.adapts === true && isBuiltIn) : screened
    const untuned = isAtari(environment, task.environmentOptions) ? withClippedRewards(suiting) : suiting
    const own = task.isEntry ? entryWrappers(inner.observationSpace, isAtari(environment, task.environmentOptions)) : chosen.wrappers
    const usual = [...tables, ...(tuned ? (own ?? []) : untuned)]
    // If the user's network has other inputs than the source policy's, it cannot inherit that policy's wrappers.
    const source = task.network === undefined || String(task.network.input) === String(task.source?.network.input) ? task.source : undefined
    const given = source === undefined ? usual : withActionRanges(inheritedWrappers(source, usual, inner), usual, source, inner.actionSpace)
    const { innerWrappers = [] } = task
    const outer = (task.wrappers ?? given).filter(({ id }) => !innerWrappers.some((wrapper) => wrapper.id === id))
    const framed = withFrames(withNormalisers([...innerWrappers, ...outer], task.normalisers, algorithm, normalisation), task.frameStack)
    const discounted = (by: Task['hyperparameters']) =>
      withGamma(normalisation === 'deferred' ? scaledLate(framed) : framed, task.wrappers === undefined ? chosen : null, by)
    const wrappers = discounted(hyperparameters)
    requireJoinable(wrappers, tabled.observationSpace)
    const seen = wrapFor(source?.network.input ?? [], inner, wrappers)
    const read = readsTables(task) ? seen.observationSpace : withoutTables(seen.observationSpace)
    const wrapped = { ...seen, observationSpace: task.convolves === false ? withoutPictures(read) : read }
    if (task.convolutions !== undefined && !hasPicture(wrapped.observationSpace))
      throw new GrapevineError(
        'unsupported_space',
        'local',
        `${assignedName('convolutions')} are for image observations, and the observations of this environment have none.`,
      )
    if (Number(hyperparameters.noiseCorrelation) > 0 && wrapped.actionSpace.kind === 'discrete')
      throw new GrapevineError(
        'usage',
        'local',
        `${assignedName('noiseCorrelation')} (use_sde) is for continuous actions, and those of this environment are discrete; leave it out.`,
      )
    const board = game && !tuned ? boardPlan(wrapped.observationSpace) : null
    const fitted = chosen.adapts ? fittedTo(task, chosen, wrapped, inner.observationSpace, wrappers) : null
    const large = forLargeGoals(task, chosen, inner.observationSpace.low.length)
    const ofEntry = task.isEntry && withNatureCnn(chosen.network, wrapped.observationSpace, task)
    const plan = networkPlan(ofEntry ?? board ?? (fitted ?? large ?? chosen).network, task)
    const planned = task.network ?? networkFor(algorithm, plan, wrapped)
    const network = task.network ?? (source === undefined ? planned : inheritedNetwork(source.network, planned, task))
    requireLayout(task, network)
    requireChosen(network, task.convolves, task.criticLayers !== undefined)
    const untunedValues = suited({ ...task, hyperparameters: large?.hyperparameters ?? hyperparameters }, wrapped)
    return {
      ...(fitted !== null && collectsAlone(task) && !task.given?.includes('rolloutLength') && { sizing: fitted.sizing }),
      ...(fitted !== null && collectsAlone(task) && !hasTrials(task.environmentOptions) && { isDivisible: true }),
      wrappers: fitted === null ? wrappers : discounted(fitted.hyperparameters),
      network: withLogStd(withActivation(network, task.activation), task.logStdInit),
      hyperparameters: withDemonstrations(fitted?.hyperparameters ?? (tuned ? hyperparameters : untunedValues), task, chosen),
    }
  } finally {
    inner.close()
  }
}

/**
 * The algorithm's preset for environments without a tuned one, fitted to this environment and step budget, with complete hyperparameters.
 */
function fittedTo(
  task: Task,
  general: Preset,
  { observationSpace: space, actionSpace, count: agents }: VectorEnvironment,
  raw: BoxSpace,
  wrappers: readonly WrapperUse[],
): ReturnType<typeof fittedPreset> {
  const { algorithm, horizonSteps: budget = general.horizonSteps, search = {} } = task
  // A three-dimensional observation that no convolution reads counts as a vector.
  const isRead = task.network === undefined ? task.convolutions !== undefined : isConvolutional(task.network)
  const observationSpace = isRead ? space : { ...space, shape: [space.low.length] }
  const all = resolveHyperparameters(algorithm, task.hyperparameters)
  const given = Object.fromEntries((task.given ?? []).map((name) => [name, all[name] ?? null]))
  const isFlags = raw.high.every((most) => most <= 1)
  const isNormalised = wrappers.some(({ id }) => id === 'normaliseObservations')
  const environments = task.survey?.environments
  const widened = { ...general, hyperparameters: { ...general.hyperparameters, ...(environments && { environments }) } }
  const fitted = fittedPreset(widened, {
    observationSpace,
    isFlags,
    isNormalised,
    actionSpace,
    policyLag: defaultLag(task, hasMemory(task) || task.source?.network.memory !== undefined),
    isPretrained: task.source !== undefined || task.isCloned === true,
    agents,
    budget,
    given,
    searched: Object.keys(search),
  })
  return { ...fitted, network: besideGrids(fitted.network, space), hyperparameters: overPreset(algorithm, fitted.hyperparameters, given) }
}

/** Whether the run's network has a recurrent layer. */
export function hasMemory({ memory, network }: TaskChoices): boolean {
  return (network === undefined ? memory : network.memory) !== undefined
}

/**
 * The default wrappers, innermost first, which make an environment learnable whatever its units are. The epsilons are so small that even
 * tiny rewards and observations exceed them.
 */
const WRAPPERS: readonly WrapperUse[] = [
  { id: 'scalePictures', options: {} },
  { id: 'normaliseObservations', options: { epsilon: 1e-14 } },
  { id: 'frameStack', options: { frames: 4 } },
  { id: 'rescaleAction', options: {} },
  { id: 'normaliseRewards', options: { epsilon: 1e-24 } },
]

/**
 * The default wrappers that suit these spaces. `misscaled` is true if observations need a normaliser although their bounds lie within 0 and
 * 1, because they exceed those bounds or are tiny.
 */
function taskWrappers(
  normalisation: AlgorithmDefinition['normalisation'],
  spaces: VectorEnvironment,
  misscaled: boolean,
): readonly WrapperUse[] {
  const normalises = (id: string) => normalisation === 'running' || (normalisation === 'deferred' && id === 'normaliseObservations')
  return WRAPPERS.filter(({ id }) => (normalises(id) || !id.startsWith('normalise')) && suits(id, spaces, misscaled))
}

/**
 * The default wrappers, plus `grid` wrappers for the parts of an observation that are boards or maps, and without frame stacking where it
 * would not help. Null if the user's own network or model may expect other inputs.
 */
function shapedWrappers(task: Task, inner: VectorEnvironment, misscaled: boolean): readonly WrapperUse[] | null {
  const { algorithm, network, survey } = task
  if (task.hasOwnModel) return null
  const seen = survey?.contents ?? []
  const grids = gridsIn(inner.observationSpace, seen, task.observationLayout)
  const scaled = wrapVector(inner, grids.scaled)
  const usual = taskWrappers(normalisationOf(algorithm, task.hyperparameters), scaled, misscaled)
  const needed = usual.filter(({ id }) => id !== 'frameStack' || needsFrames(scaled.observationSpace, seen))
  // A given standard deviation, and a policy that is cloned, refer to the whole range.
  const reach = task.logStdInit === undefined && !task.isCloned && survey?.reach
  const reaching = needed.map((wrapper) => (reach && wrapper.id === 'rescaleAction' ? { ...wrapper, options: { reach } } : wrapper))
  const wrappers = [...grids.scaled, ...reaching, ...grids.normalised]
  if (network === undefined) return wrappers
  const { shape } = wrapVector(inner, withFrames(wrappers, task.frameStack)).observationSpace
  return isConvolutional(network) && String(shape) === String(network.input) ? wrappers : null
}

/**
 * Moves observation normalisers to the outermost position, so that a replay buffer can store raw observations and normalise them when they
 * are drawn.
 */
function scaledLate(wrappers: readonly WrapperUse[]): readonly WrapperUse[] {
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
  if (values <= NORMALISER_VALUES_MAX || !wrappers.some(({ id }) => id === 'normaliseObservations')) return
  const limit = NORMALISER_VALUES_MAX.toLocaleString('en-US')
  const message = `The wrapper normaliseObservations keeps statistics of ${values.toLocaleString('en-US')} values here, and peers can exchange those of ${limit}, so nobody could join; use scalePictures for image observations, or leave it out (${assignment('wrappers', '...')}).`
  throw new GrapevineError('usage', 'local', message, { values })
}

function withFrames(wrappers: readonly WrapperUse[], frames: number | undefined): readonly WrapperUse[] {
  if (frames === undefined) return wrappers
  const stack = { id: 'frameStack', options: { frames } }
  if (frames === 1) return wrappers.filter(({ id }) => id !== 'frameStack')
  return wrappers.some(({ id }) => id === 'frameStack')
    ? wrappers.map((wrapper) => (wrapper.id === 'frameStack' ? stack : wrapper))
    : [...wrappers, stack]
}

/**
 * Gives the reward and value normalisers the algorithm's gamma, unless a different gamma was chosen on purpose for normaliseRewards. `from`
 * is the preset that supplied `wrappers`, or null if the creator did.
 */
function withGamma(
  wrappers: readonly WrapperUse[],
  from: Preset | null,
  { gamma, endlessGamma }: Readonly<Record<string, HyperValue>>,
): readonly WrapperUse[] {
  return wrappers.map((wrapper) => {
    const { id, options } = wrapper
    if (id === 'normaliseValues') return { id, options: { keepsEnds: true, ...options, gamma: endlessGamma ?? gamma } }
    if (id !== 'normaliseRewards' || typeof gamma !== 'number') return wrapper
    const stays = from === null ? options.gamma !== undefined : from.hyperparameters.gamma === gamma && options.gamma !== undefined
    return stays ? wrapper : { id, options: { ...options, gamma } }
  })
}

/** Applies the creator's choices to a preset's plan. `layers` replaces the plan's dense layers; layer normalisation after them is kept. */
function networkPlan(preset: NetworkPlan, { layers, criticLayers, convolutions, memory }: TaskChoices): NetworkPlan {
  const plan = memory === undefined ? preset : { ...preset, memory }
  const convolved =
    convolutions === undefined ? plan : { ...plan, pictures: convolutions, torso: plan.torso.filter(({ kind }) => kind !== 'conv') }
  const where = convolved.head.length > 0 ? 'head' : 'torso'
  const critic = criticLayers && withUnits(convolved[where], criticLayers).filter(({ kind }) => kind !== 'conv')
  return { ...convolved, ...(layers && { [where]: withUnits(convolved[where], layers) }), ...(critic && { critic }) }
}

function withUnits(before: readonly LayerSpec[], layers: readonly number[]): readonly LayerSpec[] {
  const first = before.find((layer) => layer.kind === 'dense')
  const activation = first?.kind === 'dense' ? first.activation : 'tanh'
  const behind: readonly LayerSpec[] = before[before.indexOf(first!) + 1]?.kind === 'layerNorm' ? [{ kind: 'layerNorm' }] : []
  const dense = layers.flatMap((units): readonly LayerSpec[] => [{ kind: 'dense', units, activation }, ...behind])
  return [...before.filter(({ kind }) => kind === 'conv'), ...dense]
}

/**
 * Shortens rollouts and shrinks the replay buffer if observations are so large that the preset's sizes would not fit. Removes the entropy
 * bonus for purely continuous actions, whose standard deviation it would increase without bound. The creator's choices are kept.
 */
function suited(
  { hyperparameters, given = [] }: Task,
  { observationSpace, actionSpace }: VectorEnvironment,
): Readonly<Record<string, HyperValue>> {
  const observationBytes = observationSpace.low.length * Float32Array.BYTES_PER_ELEMENT
  const { environments } = hyperparameters
  const most = {
    rolloutLength: fragmentInMemory(observationBytes, Number(environments ?? 1)),
    replayCapacity: Math.max(1, Math.floor(DEFAULT_REPLAY_BYTES / observationBytes)),
    ...(actionSpace.kind === 'box' ? { entropyCoefficient: 0 } : {}),
  }
  const lower = Object.entries(most).filter(([name, limit]) => !given.includes(name) && Number(hyperparameters[name]) > limit)
  return { ...hyperparameters, ...Object.fromEntries(lower) }
}
