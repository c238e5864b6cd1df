/** What the command `simulate` and the library's function share: a simulation is planned from the same checks as a run of `train`. */
import { withSurvey } from '../daemon/surveyed.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import type { SimulateSettings } from '../sim/options.ts'

/** Adds the survey of a custom environment, without its measured time. `module` is the environment's file, if it has one. */
export async function surveyedSimulation(settings: SimulateSettings, module: OwnModule | undefined): Promise<SimulateSettings> {
  const { run } = await withSurvey({ ...settings.peer, modules: module === undefined ? [] : [module], deterministic: true })
  const { survey } = run.newRun
  const newRun = survey ? { ...run.newRun, survey: { ...survey, stepMs: 0 } } : run.newRun
  return { ...settings, peer: { ...settings.peer, run: { newRun } } }
}
