import { hasTrials } from '../envs/contract/options/trials.ts'
import { isCamera } from '../envs/contract/spans.ts'
import type { BoxSpace, VectorEnvironment } from '../envs/contract/types.ts'
import { takesTurns } from '../envs/registry.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { actorSpans } from '../envs/wrappers/critic-only.ts'
import { wrapFor } from '../envs/wrappers/upgrade-images.ts'
import { type WrapperUse, wrapVector } from '../envs/wrappers/wrap.ts'
import type { HyperValue, Sizing } from '../ports/learner-settings.ts'
import type { NetworkSpec } from '../ports/model.ts'
import { assignedName } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import type { Preset } from './algorithms/definition.ts'
import { criticOnlyMarks, requireAsymmetric, withMarks } from './defaults/critic-only.ts'
import { withDemonstrations } from './defaults/demonstrated.ts'
import { entryPreset, withNatureCnn } from './defaults/entry.ts'
import { forLargeGoals } from './defaults/goals.ts'
import { besideActions } from './defaults/history.ts'
import { inheritedNetwork } from './defaults/inherited.ts'
import { networkPlan } from './defaults/layers.ts'
import { collectsAlone, defaultLag, requireLagFits } from './defaults/policy-lag.ts'
import { fittedPreset, fittedToNetwork } from './defaults/recipe.ts'
import { withSuitedRules } from './defaults/replay.ts'
import { besideGrids } from './defaults/shapes.ts'
import { defaultCapacity, observationBytesOf, withEntryReplay } from './defaults/stored-bytes.ts'
import { readsTables, requireLayout } from './defaults/tables.ts'
import { withUsefulRange } from './defaults/useful-range.ts'
import { planWrappers, withGamma } from './defaults/wrappers.ts'
import { overPreset, resolveHyperparameters } from './hyperparameters.ts'
import { boardPlan } from './networks/boards.ts'
import { requireChosen, withActivation, withLogStd } from './networks/chosen.ts'
import { hasPicture, isConvolutional, withoutPictures } from './networks/pictures.ts'
import { withoutTables } from './networks/tables.ts'
import { forHindsight, hasPreset, networkFor, preset } from './presets.ts'
import { fragmentInMemory } from './sizes/sizes.ts'
import { hasMemory, type Task } from './task.ts'
import { presetSubject } from './trial-plan.ts'

export interface TaskPlan {
  readonly wrappers: readonly WrapperUse[]
  readonly network: NetworkSpec
  readonly hyperparameters: Readonly<Record<string, HyperValue>>
  /** The number of values in each of the wrappers' running statistics. */
  readonly normaliserSizes: readonly number[]
  /** The memory of one stored observation, if that is less than its floats take. */
  readonly observationBytes?: number
  /** The rule by which rollout and minibatch sizes follow the run's length. Absent if the hyperparameters fix them for the whole run. */
  readonly sizing?: Sizing
  /** Set if the run uses PPO's general defaults, and gossip peers may each collect a fraction of one rollout. */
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
  const inner = describedVector(environment, task.environmentOptions)
  if (game !== (inner.movers !== undefined)) {
    const message = `Only one of make and makeVector of ${environment} gives a game in turns; give the first players: 2 and the second movers, or leave makeVector out.`
    throw new GrapevineError('game', 'local', message)
  }
  const tuned = task.isEntry || hasPreset(algorithm, subject, task.preset)
  // If the user's network has other inputs than the source policy's, it cannot inherit that policy's wrappers.
  const source = task.network === undefined || String(task.network.input) === String(task.source?.network.input) ? task.source : undefined
  const marks = criticOnlyMarks(task)
  const marked = marks.length === 0 ? inner : wrapVector(inner, marks)
  const undiscounted = withMarks(planWrappers(task, { preset: chosen, isTuned: tuned, source }, marked), marks, inner)
  const discounted = (by: Task['hyperparameters']) => withGamma(undiscounted, task.wrappers === undefined ? chosen : null, by)
  const wrappers = discounted(hyperparameters)
  const seen = wrapFor(source?.network.input ?? [], inner, wrappers)
  const read = readsTables(task) ? seen.observationSpace : withoutTables(seen.observationSpace)
  const wrapped = { ...seen, observationSpace: task.convolves === false ? withoutPictures(read) : read }
  requireSuitedSpaces(task, wrapped)
  const observationBytes = observationBytesOf(task, inner.observationSpace, seen.observationSpace, wrappers)
  const storedBytes = observationBytes ?? seen.observationSpace.low.length * Float32Array.BYTES_PER_ELEMENT
  const board = game && !tuned ? boardPlan(wrapped.observationSpace) : null
  const fitted = chosen.adapts ? fittedTo(task, chosen, wrapped, marked.observationSpace, wrappers, storedBytes) : null
  const large = forLargeGoals(task, chosen, inner.observationSpace.low.length)
  const ofEntry = task.isEntry && withNatureCnn(chosen.network, wrapped.observationSpace, task)
  const plan = networkPlan(ofEntry ?? board ?? (fitted ?? large ?? chosen).network, task)
  const planned = task.network ?? networkFor(algorithm, besideActions(plan, wrapped.observationSpace), wrapped)
  const network = task.network ?? (source === undefined ? planned : inheritedNetwork(source.network, planned, task))
  requireAsymmetric(task, network, seen.observationSpace)
  requireLayout(task, network, wrappers)
  requireChosen(network, task.convolves, task.criticLayers !== undefined)
  const untunedValues = limitedForSpaces({ ...task, hyperparameters: large?.hyperparameters ?? hyperparameters }, wrapped, storedBytes)
  const unfitted = tuned ? withEntryReplay(hyperparameters, task, storedBytes) : withSuitedRules(untunedValues, task, chosen, wrapped)
  const values = fitted === null ? unfitted : fittedToNetwork(fitted.hyperparameters, network, task.given)
  return {
    ...(fitted !== null && collectsAlone(task) && !task.given?.includes('rolloutLength') && { sizing: fitted.sizing }),
    ...(fitted !== null && collectsAlone(task) && !hasTrials(task.environmentOptions) && { isDivisible: true }),
    wrappers: fitted === null ? wrappers : discounted(fitted.hyperparameters),
    ...(observationBytes && { observationBytes }),
    normaliserSizes: seen.moments.map((moments) => moments.own().mean.length),
    network: withLogStd(withActivation(withUsefulRange(network, task, wrappers, inner), task.activation), task.logStdInit),
    hyperparameters: withDemonstrations(values, task, chosen),
  }
}

/** Throws if the user gave a setting for another kind of observation or action. */
function requireSuitedSpaces(task: Task, wrapped: VectorEnvironment): void {
  if (task.convolutions !== undefined && !hasPicture(wrapped.observationSpace))
    throw new GrapevineError(
      'unsupported_space',
      'local',
      `${assignedName('convolutions')} are for image observations, and the observations of this environment have none.`,
    )
  if (Number(task.hyperparameters.imageShift) > 0 && !wrapped.observationSpace.parts?.some(isCamera))
    throw new GrapevineError(
      'usage',
      'local',
      `${assignedName('imageShift')} is for camera images, and the network of this run reads none; leave it out.`,
    )
  const isCorrelated = task.given?.includes('noiseCorrelation') && Number(task.hyperparameters.noiseCorrelation) > 0
  if (isCorrelated && wrapped.actionSpace.kind === 'discrete')
    throw new GrapevineError(
      'usage',
      'local',
      `${assignedName('noiseCorrelation')} (use_sde) is for continuous actions, and those of this environment are discrete; leave it out.`,
    )
}

/**
 * Fits the algorithm's general preset, which serves environments without a tuned preset, to this environment and step budget. The result
 * has complete hyperparameters.
 */
function fittedTo(
  task: Task,
  general: Preset,
  { observationSpace: space, actionSpace, count: agents }: VectorEnvironment,
  raw: BoxSpace,
  wrappers: readonly WrapperUse[],
  storedBytes: number,
): ReturnType<typeof fittedPreset> {
  const { algorithm, horizonSteps: budget = general.horizonSteps, search = {} } = task
  // A three-dimensional observation that no convolution reads counts as a vector.
  const isRead = task.network === undefined ? task.convolutions !== undefined : isConvolutional(task.network)
  const observationSpace = isRead ? space : { ...space, shape: [space.low.length] }
  const all = resolveHyperparameters(algorithm, task.hyperparameters)
  const given = Object.fromEntries((task.given ?? []).map((name) => [name, all[name] ?? null]))
  const isFlags = actorSpans(raw).every(({ from, size }) => raw.high.subarray(from, from + size).every((most) => most <= 1))
  const isNormalised = wrappers.some(({ id, options }) => id === 'normaliseObservations' && !options.forCritics)
  const environments = task.survey?.environments
  const widened = { ...general, hyperparameters: { ...general.hyperparameters, ...(environments && { environments }) } }
  const fitted = fittedPreset(widened, {
    observationSpace,
    storedBytes,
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

/**
 * Shortens rollouts and shrinks the replay buffer if observations are so large that the preset's sizes would not fit. Removes the entropy
 * bonus for purely continuous actions, whose standard deviation it would increase without bound. The creator's choices are kept.
 */
function limitedForSpaces(
  { hyperparameters, given = [] }: Task,
  { observationSpace, actionSpace }: VectorEnvironment,
  storedBytes: number,
): Readonly<Record<string, HyperValue>> {
  const observationBytes = observationSpace.low.length * Float32Array.BYTES_PER_ELEMENT
  const { environments } = hyperparameters
  const most = {
    rolloutLength: fragmentInMemory(observationBytes, Number(environments ?? 1)),
    replayCapacity: defaultCapacity(storedBytes),
    ...(actionSpace.kind === 'box' ? { entropyCoefficient: 0 } : {}),
  }
  const lower = Object.entries(most).filter(([name, limit]) => !given.includes(name) && Number(hyperparameters[name]) > limit)
  return { ...hyperparameters, ...Object.fromEntries(lower) }
}
