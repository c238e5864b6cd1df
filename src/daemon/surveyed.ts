/** A custom environment is surveyed before a run is created, so that the run's algorithm and wrappers suit it and its creator hears what is wrong. */

import { hasIndex } from '../envs/indexed.ts'
import { type Survey, surveyEnvironment } from '../envs/module/survey.ts'
import { makeVectorEnv, takesTurns } from '../envs/registry.ts'
import { sourceOf } from '../envs/source.ts'
import { replayPays, SLOW_STEP_MS } from '../learn/defaults/algorithm.ts'
import { type Holder, whyTooLarge } from '../learn/footprint.ts'
import { hasPreset, preset } from '../learn/presets.ts'
import { planTask } from '../learn/task-plan.ts'
import { defaultMemoryLimit } from '../platform/node/memory-watchdog.ts'
import { surveyModule } from '../platform/node/threads/preflight.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import { forSlowSteps } from '../settings/alternatives.ts'
import type { NewRun } from '../settings/new-run.ts'
import { GrapevineError } from '../util/errors.ts'

interface Settings extends Holder {
  readonly run: object
  readonly modules: readonly OwnModule[]
  readonly deterministic: boolean
  readonly continues: boolean
}

/** Milliseconds of a step from which on a game's instances count as costly: PettingZoo's take a tenth, and one that asks a chess engine far more. */
const COSTLY_STEP_MS = 5

/**
 * The same settings with the survey in their new run. Throws `environment_failed` where the run's instances cannot be created side by side; any
 * other failure is left to the learner, which survives more.
 */
export async function withSurvey<S extends Settings>(settings: S): Promise<S> {
  const { newRun } = settings.run as { readonly newRun?: NewRun }
  if (newRun === undefined || newRun.survey !== undefined) return settings
  const { environment: id, environmentOptions: options, algorithm } = newRun
  const [module] = settings.modules
  const { kind, bundled } = sourceOf(id)
  if (kind === 'builtin' || kind === 'program' || (module === undefined && bundled && hasPreset(algorithm, id, newRun.preset)))
    return settings
  const instances = Number(newRun.hyperparameters.environments)
  const how = { instances, depth: settings.deterministic ? 'repeat' : 'brief' } as const
  let survey: Survey | null = null
  try {
    // What a program registered exists in this thread only.
    if (module === undefined && !bundled) survey = surveyEnvironment(id, options, { ...how, nowMs: () => performance.now() })
    else survey = await surveyModule(module?.file ?? id, options, how)
  } catch (error) {
    // A run that is continued may have fewer instances than this command would give a new one.
    if (error instanceof GrapevineError && error.data.besideOthers === true && !settings.continues) throw error
  }
  // The same command must give the same deterministic run, however busy the machine is.
  const isCostly = hasIndex(options) || (!settings.deterministic && (survey?.stepMs ?? 0) > COSTLY_STEP_MS)
  const isFree = isCostly && !hasPreset(algorithm, id) && takesTurns(id, options)
  const surveyed = { ...(isFree ? withFewerInstances(newRun) : newRun), survey }
  return { ...settings, run: { newRun: withFewerSteps(surveyed, settings) ?? surveyed } }
}

/** The run with SAC, where that pays and fits into memory. */
function withFewerSteps(newRun: NewRun, holder: Holder): NewRun | null {
  const stepMs = newRun.survey?.stepMs ?? 0
  if (stepMs < SLOW_STEP_MS || newRun.reason !== 'general') return null
  const one = makeVectorEnv(newRun.environment, 1, newRun.environmentOptions)
  one.close()
  const other = replayPays(stepMs, one) ? forSlowSteps(newRun) : null
  if (other === null) return null
  const { hyperparameters, network } = planTask(other)
  return whyTooLarge({ algorithm: { id: other.algorithm, hyperparameters }, network }, holder, defaultMemoryLimit()) === null ? other : null
}

/** A game has many instances by default; costly ones are as many as those of any other environment, with rollouts as large as before. Given values stay. */
function withFewerInstances(newRun: NewRun): NewRun {
  const { algorithm, environment, hyperparameters, given = [] } = newRun
  const environments = Number(preset(algorithm, environment).hyperparameters.environments)
  if (given.includes('environments') && hyperparameters.environments !== environments) return newRun
  const many = Number(preset(algorithm, environment, newRun.preset, true).hyperparameters.environments)
  const length = Number(hyperparameters.rolloutLength)
  const rolloutLength = given.includes('rolloutLength') ? length : Math.ceil((many * length) / environments)
  return { ...newRun, hyperparameters: { ...hyperparameters, environments, rolloutLength } }
}
