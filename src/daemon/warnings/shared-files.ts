/** Warns once if the Python workers of a peer's evaluations write to a file that the training environments also write. */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { COPIES_FOLDER } from '../../envs/role.ts'
import type { EvaluationChoice } from '../../peer/options.ts'
import { assignment, flag } from '../../util/advice.ts'

type Warn = (code: string, message: string) => void

/**
 * Returns `choice` with a check for files that evaluations and training both write. A worker reports such a file by writing its path to
 * `shared-file` in the data folder. Evaluations then stop, unless the user asked for them.
 */
export function mindingFiles(choice: EvaluationChoice, endsAtPlateau: boolean, folder: string, warn: Warn): EvaluationChoice {
  const yields = choice.everySteps === null && !choice.settings.inEvalEnv && !endsAtPlateau
  const [note, copies] = [resolve(folder, 'shared-file'), resolve(folder, COPIES_FOLDER)]
  const outcome = yields
    ? `so they do not run; evaluate after the run, or allow them with ${flag('eval-every')}`
    : `so each may disturb the other; a file that they would empty is first copied to ${copies}`
  const remedy = `To keep the files apart, put {role} in an argument that names the path, as in ${assignment('env.folder', 'out/{role}')}`
  rmSync(note, { force: true })
  let file = ''
  const obstacle = (): string | null => {
    if (file === '' && existsSync(note)) {
      file = readFileSync(note, 'utf8')
      if (file !== '') warn('shared_file', `Evaluations and training both write ${file}, ${outcome}. ${remedy}.`)
    }
    return yields && file !== '' ? 'evaluations would write to a file that training writes' : null
  }
  return { ...choice, obstacle, settings: { ...choice.settings, files: { yields, note, copies } } }
}
