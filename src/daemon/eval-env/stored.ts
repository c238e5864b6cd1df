/**
 * Finds the environment in which a data folder's policies are compared. The options stored in the folder are trusted, as they are for the
 * training environment, but code is never loaded just because the folder names it. The user must name a custom environment, so call this
 * after `--env` has been loaded.
 */

import { EVAL_ID_SUFFIX } from '../../envs/identity/source.ts'
import { newRunOptions } from '../../envs/python/tasks/atari.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { folderStorage } from '../../platform/node/storage.ts'
import type { EnvironmentChoice } from '../../saved/played-environment.ts'
import { withRanges } from '../../settings/assignments.ts'
import { type EvalEnvRecord, loadEvalEnvRecord } from '../../store/eval-env.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError } from '../../util/errors.ts'

/**
 * Returns the run's evaluation environment, or null if it has none. A result without `id` means the training environment with other
 * options. Throws `usage` if the evaluation environment is custom code that this process has not loaded.
 */
export async function storedEvalEnv(folder: string, runId: string, namedId?: string): Promise<EnvironmentChoice | null> {
  const record = await loadEvalEnvRecord(folderStorage(folder), runId)
  if (record === null) return null
  const { id, module } = record
  const options = newRunOptions(id ?? '', withRanges(record.options))
  if (id === null) return { options }
  // In the process that trains, `--eval-env` has registered the environment with EVAL_ID_SUFFIX. In another process the same code may be
  // registered under its plain id or under another id, as happens with pickled Python environments.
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
    // Python's `train` may have put `eval-` before the file name of a pickled environment, so accept the version without that prefix too.
    return module === undefined || [module.version, module.version.replace(/^\.\/eval-/, './')].includes(version)
  } catch (error) {
    if (error instanceof GrapevineError) return false
    throw error
  }
}
