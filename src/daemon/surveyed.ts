/**
 * Fits a new run to its custom environment. The survey is what the rehearsal (envs/rehearsal) has found, with the number of instances that
 * follows from it. The run's network and wrappers are chosen from the survey.
 */

import { hasIndex } from '../envs/contract/options/indexed.ts'
import { usualForms } from '../envs/contract/options/integers.ts'
import { defaultMaxRows, hasSequence, isTooManyRows, MAX_ROWS_OPTION } from '../envs/contract/options/max-rows.ts'
import { OFFSETS } from '../envs/contract/options/offsets.ts'
import { withoutTrials } from '../envs/contract/options/trials.ts'
import { MOST_TOGETHER, USUAL_WORKER_BYTES } from '../envs/contract/step-cost.ts'
import { mayProbe } from '../envs/host/grants.ts'
import { optionsHere } from '../envs/identity/arguments/arguments.ts'
import { sourceOf } from '../envs/identity/source.ts'
import { canIsolate, isIsolated } from '../envs/placement.ts'
import { PROCESSES_MAX } from '../envs/python/limits.ts'
import { findEnvironment, takesTurns } from '../envs/registry.ts'
import { describedVector } from '../envs/rehearsal/fit/described.ts'
import { probeSpaces } from '../envs/rehearsal/fit/spaces.ts'
import { addedOptions } from '../envs/rehearsal/plays.ts'
import type { Rehearsal } from '../envs/rehearsal/rehearsal.ts'
import { exclusiveError, isolationText, tooManyProcessesError } from '../envs/rehearsal/texts.ts'
import { followsDelay } from '../learn/defaults/history.ts'
import { isKnownEnvironment } from '../learn/instance-sharing.ts'
import { mostlyWaits } from '../learn/machine/costs.ts'
import { changedByMoreEnvironments } from '../learn/machine/run-sizes.ts'
import { hasPreset, preset } from '../learn/presets.ts'
import type { Survey } from '../learn/task.ts'
import { defaultMemoryLimit } from '../platform/node/memory-watchdog.ts'
import { measuredModule } from '../platform/node/preflight/preflight.ts'
import { type Rehearsed, rehearsalOf } from '../platform/node/preflight/stage.ts'
import { pythonStepCost } from '../platform/node/threads/task-times.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import type { StepCost } from '../ports/machine.ts'
import { ENVIRONMENT_PREFIX } from '../settings/assignments.ts'
import { horizonAtEnd } from '../settings/horizon.ts'
import type { NewRun } from '../settings/new-run.ts'
import type { PeerSettings } from '../settings/settings.ts'
import type { Manifest } from '../wire/manifest.ts'

type Say = (sentence: string) => void

interface Settings {
  readonly run: object
  readonly modules: readonly OwnModule[]
  readonly deterministic: boolean
  readonly continues: boolean
  readonly initFrom?: string | null
  readonly plannedPeers?: number | undefined
  /** The number of peers that step their instances in this thread, as simulated ones do. */
  readonly peersHere?: number
}

/**
 * A turn-based game gets many instances by default. It counts as costly, and gets fewer, if a step takes more than this many milliseconds.
 * PettingZoo's games take a tenth of that, and one that calls a chess engine far more.
 */
const COSTLY_STEP_MS = 5

/**
 * If the step budget allows this many episodes per peer, it does not limit the number of environments, because no peer gets that many
 * environments for so short a run.
 */
const MANY_EPISODES = 128

/**
 * For an environment that mostly waits, as for a server, the number of concurrent instances is doubled while the waiting time of a step,
 * divided by that number, is above this many milliseconds.
 */
const WAIT_MS_EACH = 0.25

/** The share of a peer's memory that isolated instances may take. Evaluations and the learner need the rest. */
const ISOLATED_MEMORY_SHARE = 0.5

/**
 * Returns the settings with the survey added to their new run. Throws `shared_state` if the run's instances disturb each other wherever they
 * run. A failure of a single instance is left to the learner, which recovers from more faults. `say` gets sentences for the user. If
 * other peers may join the run (`isCompared`), the survey also has the environment's sample.
 */
export async function withSurvey<S extends Settings>(settings: S, say?: Say, isCompared = false): Promise<S> {
  const { newRun: proposed } = settings.run as { readonly newRun?: NewRun }
  if (proposed === undefined || proposed.survey !== undefined) return settings
  const newRun = settings.initFrom ? proposed : withRoundedIntegers(proposed)
  const { environment: id, environmentOptions: options, algorithm, given = [] } = newRun
  const [module] = settings.modules
  const { kind, bundled } = sourceOf(id)
  if (kind === 'builtin' || kind === 'program' || (module === undefined && bundled && hasPreset(algorithm, id, newRun.preset)))
    return settings
  const instances = Number(newRun.hyperparameters.environments)
  const instancesHere = instances * (settings.peersHere ?? 1)
  const how = {
    hasSeveral: instancesHere > 1 || !given.includes('environments'),
    depth: settings.deterministic ? 'thorough' : 'brief',
    seeksDelay: !settings.initFrom && followsDelay(newRun),
    criticOnly: newRun.criticOnly,
    // A bare Gymnasium id has no code or files of the user's, so its sample can wait until training has begun.
    isCompared: isCompared && (module !== undefined || !bundled),
  } as const
  let failure: unknown
  const failed = (error: unknown): undefined => {
    failure = error
  }
  const rehearsal = mayProbe() ? await rehearsalOf({ id, options, module }, how, say).catch(failed) : undefined
  if (rehearsal === undefined) {
    const padded = withMaxRows(newRun, unsurveyedMaxRows(newRun, failure))
    const offsets = mayProbe() || settings.initFrom ? undefined : findEnvironment(id, options).firstOffsets
    const unsurveyed = {
      ...padded,
      environmentOptions: { ...padded.environmentOptions, ...(offsets && { [OFFSETS]: offsets }) },
      survey: null,
    }
    return { ...settings, run: { newRun: unsurveyed } }
  }
  // With `--continue`, the stored run may have fewer instances than this command would give a new one.
  if (instancesHere > 1 && !settings.continues) tellSharing({ id, options }, rehearsal, instances, say)
  const isApart = isIsolated({ id, sharing: rehearsal.sharing }, options)
  // A deterministic run ignores the measured time, so that the same command gives the same run however busy the machine is.
  const isCostly = isApart || hasIndex(options) || (!settings.deterministic && rehearsal.stepMs > COSTLY_STEP_MS)
  const sized = isCostly && !hasPreset(algorithm, id) && takesTurns(id, options) ? withFewerInstances(newRun) : newRun
  const mayWiden = module?.isRemote && rehearsal.sharing === 'independent' && !settings.deterministic && !hasIndex(options)
  const { cost } = mayWiden ? await measuredModule(module.file, withoutTrials(options)) : {}
  const environments = cost && mostlyWaits(cost) ? instancesFor(newRun, cost) : instances
  const survey: Survey = environments > instances ? { ...rehearsal, environments } : rehearsal
  const padded = withMaxRows(sized, rehearsal.maxRows)
  const surveyed = { ...padded, environmentOptions: { ...padded.environmentOptions, ...addedOptions(rehearsal) }, survey }
  const fitted = isApart && !settings.deterministic ? await withinMemory(surveyed, module) : surveyed
  return { ...settings, run: { newRun: withinBudget(fitted, settings.plannedPeers) } }
}

/**
 * Rehearses the environment of a stored or joined run whose manifest does not say whether its instances are independent. Throws like
 * `withSurvey`.
 */
export async function withSharing(settings: PeerSettings, manifest: Manifest, say?: Say): Promise<Manifest> {
  const { environment, algorithm } = manifest
  if (environment.sharing !== undefined || 'newRun' in settings.run || !mayProbe() || isKnownEnvironment(environment)) return manifest
  const rehearsed = { id: environment.id, options: optionsHere(environment, settings.environmentOptions), module: settings.modules[0] }
  const how = { hasSeveral: true, depth: settings.deterministic ? 'thorough' : 'brief' } as const
  const rehearsal = await rehearsalOf(rehearsed, how, say).catch(() => null)
  if (rehearsal?.sharing === undefined) return manifest
  const instances = Number(algorithm.hyperparameters.environments)
  if (instances > 1) tellSharing(rehearsed, rehearsal, instances, say)
  return { ...manifest, environment: { ...environment, sharing: rehearsal.sharing } }
}

/** Says why the instances are kept apart, or throws if that would not help. */
function tellSharing({ id, options }: Rehearsed, rehearsal: Rehearsal, instances: number, say: Say | undefined): void {
  const isolates = canIsolate(id, options)
  if (rehearsal.sharing === 'exclusive') throw exclusiveError(id, rehearsal.clash!, isolates, hasIndex(options))
  const text = isolates ? isolationText(id, rehearsal) : null
  if (text !== null && sourceOf(id).inPython && instances > PROCESSES_MAX && !('processes' in options)) throw tooManyProcessesError(text)
  if (text !== null) say?.(text)
}

/** Lowers the default number of instances to the number of processes or threads that memory allows. */
async function withinMemory(newRun: NewRun & { readonly survey: Survey }, module: OwnModule | undefined): Promise<NewRun> {
  const { environment: id, environmentOptions: options, hyperparameters, survey, given } = newRun
  if (given?.includes('environments')) return newRun
  const cost = sourceOf(id).inPython
    ? pythonStepCost(id, options)
    : module && (await measuredModule(module.file, withoutTrials(options))).cost
  const environments = Math.max(1, Math.floor((ISOLATED_MEMORY_SHARE * defaultMemoryLimit()) / (cost?.workerBytes || USUAL_WORKER_BYTES)))
  if (environments >= Number(hyperparameters.environments)) return newRun
  return { ...newRun, hyperparameters: { ...hyperparameters, environments }, survey: { ...survey, environments } }
}

/**
 * Limits the run's number of environments, so that each can finish an episode within the step budget on each of the expected `peers`. A
 * number that the user has chosen is kept.
 */
export function withinBudget(newRun: NewRun, peers = newRun.expect ?? 1): NewRun {
  const { environment: id, environmentOptions: options, hyperparameters, survey, given, asked } = newRun
  const { horizonSteps: budget, horizonCounts } = horizonAtEnd(asked.given.until, {}) ?? {}
  if (!survey || survey.endsSoon || budget === undefined || given?.includes('environments') || hasIndex(options)) return newRun
  const { maxEpisodeSteps, wrapperLimit, vector } = findEnvironment(id, options)
  const episodeSteps = Number(options.maxEpisodeSteps ?? maxEpisodeSteps ?? wrapperLimit)
  const episodes = Math.floor(budget / episodeSteps / (horizonCounts === 'total' ? peers : 1))
  // A time limit above the whole step budget is more likely a safety net than the length of an episode, so it is ignored.
  if (vector !== undefined || budget < episodeSteps || !(episodes < MANY_EPISODES)) return newRun
  const environments = Math.min(Math.max(1, episodes), survey.environments ?? Number(hyperparameters.environments))
  const fewer = { ...hyperparameters, environments: Math.min(environments, Number(hyperparameters.environments)) }
  return { ...newRun, hyperparameters: fewer, survey: { ...survey, environments, episodeSteps } }
}

/**
 * Makes the policy output a continuous value, which is then rounded, for each integer Box action with many possible values. This applies
 * only with PPO's general defaults. A preset or a given network was made for the form of the action that the Python bridge reports.
 */
function withRoundedIntegers(newRun: NewRun): NewRun {
  const { environment: id, environmentOptions: options, adapts, network } = newRun
  if (!adapts || network !== undefined || !sourceOf(id).inPython || takesTurns(id, options)) return newRun
  return { ...newRun, environmentOptions: { ...options, ...usualForms(probeSpaces(id, options).spaces) } }
}

/**
 * The number of instances for an environment that mostly waits, so that they wait concurrently. The number grows only if the preset adapts
 * the rollout's sizes to it, and the user gave none of those sizes.
 */
function instancesFor({ algorithm, hyperparameters, given = [], asked, adapts }: NewRun, { stepMs, cpuMs }: StepCost): number {
  let count = Number(hyperparameters.environments)
  const isGiven = changedByMoreEnvironments(algorithm).some((name) => given.includes(name))
  if (!adapts || isGiven || asked.sets.some(({ addEnvironments }) => addEnvironments === false)) return count
  while (2 * count <= MOST_TOGETHER && (stepMs - cpuMs) / count > WAIT_MS_EACH) count *= 2
  return count
}

/** The default `maxRows` of a run whose rehearsal was left out or ended in `error`, or undefined if the run needs none. */
function unsurveyedMaxRows({ environment, environmentOptions }: NewRun, error: unknown): number | undefined {
  if (MAX_ROWS_OPTION in environmentOptions) return undefined
  try {
    const one = describedVector(environment, environmentOptions)
    return hasSequence(one.observationSpace) ? defaultMaxRows(isTooManyRows(error) ? Number(error.data.rows) : 0, one) : undefined
  } catch {
    // Ignore the error, because planning the run creates the environment again and reports it then.
    return undefined
  }
}

/**
 * Sets `maxRows` in the environment's options. The value is also added to the user's `--set` values (`asked`), because alternative runs may
 * be derived from those.
 */
function withMaxRows(newRun: NewRun, maxRows: number | undefined): NewRun {
  if (maxRows === undefined) return newRun
  const { asked, environmentOptions } = newRun
  const sets = [...asked.sets.slice(0, -1), { ...asked.sets.at(-1), [ENVIRONMENT_PREFIX + MAX_ROWS_OPTION]: maxRows }]
  return { ...newRun, asked: { ...asked, sets }, environmentOptions: { ...environmentOptions, [MAX_ROWS_OPTION]: maxRows } }
}

/**
 * Reduces a costly game's many default instances to the number that other environments get, and lengthens the rollout to keep its total
 * size. Values that the user gave are kept.
 */
function withFewerInstances(newRun: NewRun): NewRun {
  const { algorithm, environment, hyperparameters, given = [] } = newRun
  const environments = Number(preset(algorithm, environment).hyperparameters.environments)
  if (given.includes('environments') && hyperparameters.environments !== environments) return newRun
  const many = Number(preset(algorithm, environment, newRun.preset, true).hyperparameters.environments)
  const length = Number(hyperparameters.rolloutLength)
  const rolloutLength = given.includes('rolloutLength') ? length : Math.ceil((many * length) / environments)
  return { ...newRun, hyperparameters: { ...hyperparameters, environments, rolloutLength } }
}
