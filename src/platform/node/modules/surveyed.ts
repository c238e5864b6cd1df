/** A custom environment is surveyed before a run is created, so that the run's wrappers suit it and its creator hears what is wrong. */

import { type Survey, surveyEnvironment } from '../../../envs/module/survey.ts'
import { sourceOf } from '../../../envs/source.ts'
import { hasPreset } from '../../../learn/presets.ts'
import type { Task } from '../../../learn/task-plan.ts'
import type { OwnModule } from '../../../ports/learner.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { surveyModule } from '../threads/trial.ts'

interface Settings {
  readonly run: object
  readonly modules: readonly OwnModule[]
  readonly deterministic: boolean
  readonly continues: boolean
}

/**
 * The same settings with the survey in their founding. Throws `environment_failed` where the run's instances cannot be created side by side; any
 * other failure is left to the learner, which survives more.
 */
export async function withSurvey<S extends Settings>(settings: S): Promise<S> {
  const { found } = settings.run as { readonly found?: Task }
  if (found === undefined || found.survey !== undefined) return settings
  const { environment: id, environmentOptions: options, algorithm } = found
  const [module] = settings.modules
  const { kind, bundled } = sourceOf(id)
  if (kind === 'builtin' || kind === 'program' || (module === undefined && bundled && hasPreset(algorithm, id))) return settings
  const instances = Number(found.hyperparameters.environments)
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
  return { ...settings, run: { found: { ...found, survey } } }
}
