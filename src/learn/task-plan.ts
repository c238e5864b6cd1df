/**
 * Plans the wrappers and the network of every new run: those of the preset of its algorithm and environment or, without a preset, what suits the
 * environment's spaces; what the run's creator chose wins over both. The environment is created once, to see its spaces.
 */

import { NORMALISER_VALUES_MAX } from '../envs/limits.ts'
import { isFar } from '../envs/module/bounds.ts'
import type { Survey } from '../envs/module/survey.ts'
import { isAtari } from '../envs/python/tasks/atari.ts'
import { makeVectorEnv, takesTurns } from '../envs/registry.ts'
import type { BoxSpace, VectorEnvironment } from '../envs/types.ts'
import { actionBounds } from '../envs/wrappers/actions.ts'
import { wrapFor } from '../envs/wrappers/channels-first.ts'
import { brightnesses } from '../envs/wrappers/pictures.ts'
import { normalisedSpans, openVectors } from '../envs/wrappers/spans.ts'
import { type WrapperUse, wrapVector } from '../envs/wrappers/wrap.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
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
import {
  hasNarrowBounds,
  type Normalisers,
  normalisationOf,
  SCREEN_OUTLIERS,
  withNormalisers,
  withValueNormaliser,
} from './defaults/normalisers.ts'
import { fittedPreset } from './defaults/recipe.ts'
import { besideGrids, gridsIn, needsFrames } from './defaults/shapes.ts'
import { suitsGames } from './games-support.ts'
import { overPreset, resolveHyperparameters } from './hyperparameters.ts'
import { DEFAULT_REPLAY_BYTES, MAX_ROLLOUT_BYTES } from './limits.ts'
import { boardPlan } from './networks/boards.ts'
import { requireChosen, withActivation, withLogStd } from './networks/chosen.ts'
import type { NetworkPlan } from './networks/networks.ts'
import { hasPicture, isConvolutional, withoutPictures } from './networks/pictures.ts'
import { CLASSIC_PRESET, forHindsight, hasPreset, networkFor, preset } from './presets.ts'
import { presetSubject } from './trial-plan.ts'

/** What a creator may choose instead of what the preset or the task gives. */
export interface TaskChoices {
  /** Innermost first. */
  readonly wrappers?: readonly WrapperUse[]
  /** Of rl-zoo3's `env_wrapper`: they go inside all others, and replace those of the same id. */
  readonly innerWrappers?: readonly WrapperUse[]
  /** Observations shown at once; 1: one. */
  readonly frameStack?: number
  /** Units of the dense layers. */
  readonly layers?: readonly number[]
  /** The same of the critic, which then shares none with the actor. */
  readonly criticLayers?: readonly number[]
  readonly normalisers?: Normalisers
  /** Whether the network has convolutions; absent: where there are images. */
  readonly convolves?: boolean
  /** What each picture passes first. */
  readonly convolutions?: readonly LayerSpec[]
  /** Units of a memory behind them. */
  readonly memory?: number
  readonly network?: NetworkSpec
  /** Of the dense layers. */
  readonly activation?: Activation
  /** Log standard deviation of continuous actions at the start. */
  readonly logStdInit?: number
}

export interface Task extends TaskChoices {
  readonly algorithm: string
  readonly environment: string
  readonly environmentOptions: Readonly<Record<string, unknown>>
  /** Name of a preset; the default one when absent. */
  readonly preset?: string
  /** Whether it starts from Stable-Baselines3's defaults instead of the preset, as an entry of rl-zoo3 does. */
  readonly isEntry?: true
  /** Valid, and already merged with the preset and the defaults (settings/new-run.ts). */
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  /** Names of the hyperparameters that the user gave, which no plan changes; absent: none. */
  readonly given?: readonly string[]
  /** Absent: the preset's. */
  readonly horizonSteps?: number
  /** What its peers vary in place of averaging; absent: nothing. */
  readonly search?: SearchSpace
  /** What a few steps showed; null: they failed; absent: none were made. */
  readonly survey?: Survey | null
  /** Whether a model of the user's own will replace the planned network. */
  readonly hasOwnModel?: true
  /** Whether the policy is cloned from demonstrations first. */
  readonly isCloned?: true
  /** Of the policy that the run starts from, which replaces the defaults. */
  readonly source?: Architecture
}

export interface TaskPlan {
  readonly wrappers: readonly WrapperUse[]
  readonly network: NetworkSpec
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
}

/** Throws GrapevineErrors of registry, wrappers and networks, and `usage` for a choice that does not suit the task. */
export function planTask(task: Task): TaskPlan {
  const { algorithm, environment, hyperparameters } = task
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
    const spaced = (chosen.adapts && shapedWrappers(task, inner, misscaled)) || taskWrappers(normalisation, inner, misscaled)
    const screened = hyperparameters.hindsight === true && task.preset !== CLASSIC_PRESET ? [SCREEN_OUTLIERS, ...spaced] : spaced
    const suiting = chosen.normalisesValues ? withValueNormaliser(spaced, chosen.adapts === true && !task.hasOwnModel) : screened
    const untuned = isAtari(environment, task.environmentOptions) ? withClippedRewards(suiting) : suiting
    const own = task.isEntry ? entryWrappers(inner.observationSpace, isAtari(environment, task.environmentOptions)) : chosen.wrappers
    const usual = tuned ? (own ?? []) : untuned
    // A network of the user's that has other inputs needs other wrappers.
    const source = task.network === undefined || String(task.network.input) === String(task.source?.network.input) ? task.source : undefined
    const given = source === undefined ? usual : inheritedWrappers(source, usual, inner)
    const { innerWrappers = [] } = task
    const outer = (task.wrappers ?? given).filter(({ id }) => !innerWrappers.some((wrapper) => wrapper.id === id))
    const framed = withFrames(withNormalisers([...innerWrappers, ...outer], task.normalisers, algorithm, normalisation), task.frameStack)
    const discounted = (by: Task['hyperparameters']) =>
      withGamma(normalisation === 'deferred' ? scaledLate(framed) : framed, task.wrappers === undefined ? chosen : null, by)
    const wrappers = discounted(hyperparameters)
    requireJoinable(wrappers, inner.observationSpace)
    const seen = wrapFor(source?.network.input ?? [], inner, wrappers)
    const wrapped = task.convolves === false ? { ...seen, observationSpace: withoutPictures(seen.observationSpace) } : seen
    if (task.convolutions !== undefined && !hasPicture(wrapped.observationSpace))
      throw new GrapevineError(
        'unsupported_space',
        'local',
        `${assignedName('convolutions')} are for image observations, and the observations of this environment have none.`,
      )
    const board = game && !tuned ? boardPlan(wrapped.observationSpace) : null
    const fitted = chosen.adapts ? fittedTo(task, chosen, wrapped, inner.observationSpace, wrappers) : null
    const large = forLargeGoals(task, chosen, inner.observationSpace.low.length)
    const ofEntry = task.isEntry && withNatureCnn(chosen.network, wrapped.observationSpace, task)
    const plan = networkPlan(ofEntry ?? board ?? (fitted ?? large ?? chosen).network, task)
    const planned = task.network ?? networkFor(algorithm, plan, wrapped)
    const network = task.network ?? (source === undefined ? planned : inheritedNetwork(source.network, planned, task))
    requireChosen(network, task.convolves, task.criticLayers !== undefined)
    const untunedValues = suited({ ...task, hyperparameters: large?.hyperparameters ?? hyperparameters }, wrapped)
    return {
      wrappers: fitted === null ? wrappers : discounted(fitted.hyperparameters),
      network: withLogStd(withActivation(network, task.activation), task.logStdInit),
      hyperparameters: withDemonstrations(fitted?.hyperparameters ?? (tuned ? hyperparameters : untunedValues), task, chosen),
    }
  } finally {
    inner.close()
  }
}

/** With complete hyperparameters. */
function fittedTo(
  task: Task,
  general: Preset,
  { observationSpace: space, actionSpace, count: agents }: VectorEnvironment,
  raw: BoxSpace,
  wrappers: readonly WrapperUse[],
): Preset {
  const { algorithm, horizonSteps: budget = general.horizonSteps, search = {} } = task
  // Three dimensions that no convolution reads are a vector.
  const isRead = task.network === undefined ? task.convolutions !== undefined : isConvolutional(task.network)
  const observationSpace = isRead ? space : { ...space, shape: [space.low.length] }
  const all = resolveHyperparameters(algorithm, task.hyperparameters)
  const given = Object.fromEntries((task.given ?? []).map((name) => [name, all[name] ?? null]))
  const isFlags = raw.high.every((most) => most <= 1)
  const hasPopArt = wrappers.some(({ id, options }) => id === 'normaliseValues' && options.popArt === true)
  const isNormalised = wrappers.some(({ id }) => id === 'normaliseObservations')
  const fitted = fittedPreset(general, {
    observationSpace,
    isFlags,
    hasPopArt,
    isNormalised,
    actionSpace,
    agents,
    budget,
    given,
    searched: Object.keys(search),
  })
  return { ...fitted, network: besideGrids(fitted.network, space), hyperparameters: overPreset(algorithm, fitted.hyperparameters, given) }
}

/** Whether a run of this task has a network with a memory. */
export function hasMemory({ memory, network }: TaskChoices): boolean {
  return (network === undefined ? memory : network.memory) !== undefined
}

/** What makes a task learnable whatever its units are, innermost first. The smallest rewards and readings are still larger than these additions. */
const WRAPPERS: readonly WrapperUse[] = [
  { id: 'scalePictures', options: {} },
  { id: 'normaliseObservations', options: { epsilon: 1e-14 } },
  { id: 'frameStack', options: { frames: 4 } },
  { id: 'rescaleAction', options: {} },
  { id: 'normaliseRewards', options: { epsilon: 1e-24 } },
]

/** `misscaled`: observations need a normaliser although their bounds lie within 0 and 1, because they exceed these bounds or are tiny. */
function taskWrappers(
  normalisation: AlgorithmDefinition['normalisation'],
  spaces: VectorEnvironment,
  misscaled: boolean,
): readonly WrapperUse[] {
  const normalises = (id: string) => normalisation === 'running' || (normalisation === 'deferred' && id === 'normaliseObservations')
  return WRAPPERS.filter(({ id }) => (normalises(id) || !id.startsWith('normalise')) && suits(id, spaces, misscaled))
}

/** With grids, and without frames that tell nothing. null: the user's network expects other inputs. */
function shapedWrappers(task: Task, inner: VectorEnvironment, misscaled: boolean): readonly WrapperUse[] | null {
  const { algorithm, network, survey } = task
  if (task.hasOwnModel) return null
  const seen = survey?.contents ?? []
  const grids = gridsIn(inner.observationSpace, seen)
  const scaled = wrapVector(inner, grids.scaled)
  const usual = taskWrappers(normalisationOf(algorithm, task.hyperparameters), scaled, misscaled)
  const needed = usual.filter(({ id }) => id !== 'frameStack' || needsFrames(scaled.observationSpace, seen))
  const wrappers = [...grids.scaled, ...needed, ...grids.normalised]
  if (network === undefined) return wrappers
  const { shape } = wrapVector(inner, withFrames(wrappers, task.frameStack)).observationSpace
  return isConvolutional(network) && String(shape) === String(network.input) ? wrappers : null
}

/** Normalisers of observations last of all, so that what is kept can be scaled later. */
function scaledLate(wrappers: readonly WrapperUse[]): readonly WrapperUse[] {
  const isNormaliser = ({ id }: WrapperUse) => id === 'normaliseObservations'
  return [...wrappers.filter((wrapper) => !isNormaliser(wrapper)), ...wrappers.filter(isNormaliser)]
}

/** Of Atari's games the field learns from the signs of rewards. */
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
      // Boards of 1, 0 and -1 are read as they stand.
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

/** Values that normaliseObservations keeps statistics of. */
function normalised(space: BoxSpace): number {
  return normalisedSpans(space).reduce((sum, { size }) => sum + size, 0)
}

/** Statistics of more values than fit into a frame would keep every joiner out. */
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

/** The reward normaliser discounts as the algorithm does, unless somebody chose otherwise: `from`: the preset whose wrappers these are; null: the creator's. */
function withGamma(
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

/** `layers` takes the place of the dense layers, wherever a plan has them; what stands between them stays between them. */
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
 * Shorter rollouts, and a smaller replay memory, where observations are so large that those of the preset would not fit. No entropy bonus where an
 * action is numbers alone: it would widen them for ever. What the creator chose stays.
 */
function suited(
  { hyperparameters, given = [] }: Task,
  { observationSpace, actionSpace }: VectorEnvironment,
): Readonly<Record<string, HyperValue>> {
  const observationBytes = observationSpace.low.length * Float32Array.BYTES_PER_ELEMENT
  const { environments } = hyperparameters
  const most = {
    rolloutLength: Math.max(1, Math.floor(MAX_ROLLOUT_BYTES / observationBytes / Number(environments ?? 1))),
    replayCapacity: Math.max(1, Math.floor(DEFAULT_REPLAY_BYTES / observationBytes)),
    ...(actionSpace.kind === 'box' ? { entropyCoefficient: 0 } : {}),
  }
  const lower = Object.entries(most).filter(([name, limit]) => !given.includes(name) && Number(hyperparameters[name]) > limit)
  return { ...hyperparameters, ...Object.fromEntries(lower) }
}
