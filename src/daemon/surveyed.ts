/**
 * Surveys a custom environment before a run is created, so that the run's network and wrappers suit it and the user is warned of
 * problems. The survey plays a few random steps, times them, and looks for observations outside their bounds, instances that interfere with
 * each other, and unseeded randomness. For a Sequence it also chooses `maxRows`.
 */

import { usualForms } from '../envs/fit/integers.ts'
import { probeSpaces } from '../envs/fit/spaces.ts'
import { hasIndex } from '../envs/indexed.ts'
import { defaultMaxRows, hasSequence, isTooManyRows, MAX_ROWS_OPTION } from '../envs/max-rows.ts'
import type { Survey } from '../envs/module/survey.ts'
import { findEnvironment, makeVectorEnv, takesTurns } from '../envs/registry.ts'
import { sourceOf } from '../envs/source.ts'
import { MOST_TOGETHER } from '../envs/step-cost.ts'
import { withoutTrials } from '../envs/trials/option.ts'
import { mostlyWaits } from '../learn/machine/costs.ts'
import { changedByMoreEnvironments } from '../learn/machine/run-sizes.ts'
import { hasPreset, preset } from '../learn/presets.ts'
import { measuredModule, surveyOf } from '../platform/node/threads/preflight.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import type { StepCost } from '../ports/machine.ts'
import { ENVIRONMENT_PREFIX } from '../settings/assignments.ts'
import { horizonAtEnd } from '../settings/horizon.ts'
import type { NewRun } from '../settings/new-run.ts'
import { GrapevineError } from '../util/errors.ts'

interface Settings {
  readonly run: object
  readonly modules: readonly OwnModule[]
  readonly deterministic: boolean
  readonly continues: boolean
  readonly initFrom?: string | null
  readonly plannedPeers?: number | undefined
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

/**
 * Returns the settings with the survey added to their new run. Throws `environment_failed` if the run's instances cannot exist at the same
 * time. Any other failure is left to the learner, which recovers from more faults.
 */
export async function withSurvey<S extends Settings>(settings: S): Promise<S> {
  const { newRun: proposed } = settings.run as { readonly newRun?: NewRun }
  if (proposed === undefined || proposed.survey !== undefined) return settings
  const newRun = settings.initFrom ? proposed : withRoundedIntegers(proposed)
  const { environment: id, environmentOptions: options, algorithm } = newRun
  const [module] = settings.modules
  const { kind, bundled } = sourceOf(id)
  if (kind === 'builtin' || kind === 'program' || (module === undefined && bundled && hasPreset(algorithm, id, newRun.preset)))
    return settings
  const instances = Number(newRun.hyperparameters.environments)
  const how = { instances, depth: settings.deterministic ? 'repeat' : 'brief' } as const
  let survey: Survey | null = null
  let maxRows: number | undefined
  try {
    survey = await surveyOf(id, module, options, how)
    maxRows = survey.maxRows
  } catch (error) {
    // `besideOthers` means that a second instance could not be created. With `--continue` that is not fatal, because the stored run may use
    // fewer instances than this command would give a new one.
    if (error instanceof GrapevineError && error.data.besideOthers === true && !settings.continues) throw error
    maxRows = unsurveyedMaxRows(newRun, error)
  }
  // A deterministic run ignores the measured time, so that the same command gives the same run however busy the machine is.
  const isCostly = hasIndex(options) || (!settings.deterministic && (survey?.stepMs ?? 0) > COSTLY_STEP_MS)
  const isFree = isCostly && !hasPreset(algorithm, id) && takesTurns(id, options)
  const mayWiden = module?.isRemote && survey?.differs !== 'state' && !settings.deterministic && !hasIndex(options)
  const { cost } = mayWiden ? await measuredModule(module.file, withoutTrials(options)) : {}
  const environments = cost && mostlyWaits(cost) ? instancesFor(newRun, cost) : instances
  if (survey !== null && environments > instances) survey = { ...survey, environments }
  const surveyed = { ...withMaxRows(isFree ? withFewerInstances(newRun) : newRun, maxRows), survey }
  return { ...settings, run: { newRun: withinBudget(surveyed, settings.plannedPeers) } }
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

/** The default `maxRows` of a run whose survey ended in `error`, or undefined if the run needs none. */
function unsurveyedMaxRows({ environment, environmentOptions }: NewRun, error: unknown): number | undefined {
  if (MAX_ROWS_OPTION in environmentOptions) return undefined
  try {
    const one = makeVectorEnv(environment, 1, environmentOptions)
    one.close()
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
