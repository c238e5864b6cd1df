/**
 * Finds the environment in which a data folder's policies are compared. As for the training environment, the folder's options are trusted,
 * but the folder never names code to run: the user must have named a custom environment, so call this after `--env` has been loaded.
 */

import { newRunOptions } from '../../envs/python/tasks/atari.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { EVAL_ID_SUFFIX } from '../../envs/source.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import { withRanges } from '../../settings/assignments.ts'
import { type EvalEnvRecord, loadEvalEnvRecord } from '../../store/eval-env.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/**
 * Null if the run has no evaluation environment. A choice without `id` is the training environment with other options. Throws `usage` if
 * the evaluation environment is custom code that has not been named here.
 */
export async function storedEvalEnv(folder: string, runId: string, namedId?: string): Promise<EnvironmentChoice | null> {
  const record = await loadEvalEnvRecord(folderStorage(folder), runId)
  if (record === null) return null
  const { id, module } = record
  const options = newRunOptions(id ?? '', withRanges(record.options))
  if (id === null) return { options }
  // The process that trains has loaded it as `--eval-env`. The same code may also have been named under another id, as Python's pickles are.
  const here = [id + EVAL_ID_SUFFIX, id, ...(module && namedId ? [namedId] : [])].find((one) => isRegistered({ ...record, id: one }))
  if (here !== undefined) return { id: here, options, hasAllOptions: true }
  const message = `The run is evaluated in the custom environment ${module?.file ?? id}, and a data folder never names code to run; name it, unchanged, with ${flag('env')}.`
  throw new GrapevineError('usage', 'local', message, { id })
}

/** Whether the recorded environment can be created in this thread without loading further code. */
export function isRegistered({ id, module }: EvalEnvRecord): boolean {
  if (id === null) return true
  try {
    const { version } = findEnvironment(id)
    // Python's `train` may have put `eval-` before the name of the pickle.
    return module === undefined || [module.version, module.version.replace(/^\.\/eval-/, './')].includes(version)
  } catch (error) {
    if (error instanceof GrapevineError) return false
    throw error
  }
}
