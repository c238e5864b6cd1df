/** Keeps the private arguments of a run's environment (envs/identity/privacy) in the data folder. */
import { sameButOffsets } from '../../envs/contract/options/indexed.ts'
import type { Options } from '../../envs/contract/options/options.ts'
import { comparableOptions } from '../../envs/identity/arguments/arguments.ts'
import { privateOptions } from '../../envs/identity/privacy/arguments.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import type { Storage } from '../../ports/storage.ts'
import { environmentSet } from '../../settings/printed.ts'
import { loadPrivateArguments, savePrivateArguments } from '../../store/private-arguments.ts'
import { sortedJson } from '../../util/sorted-json.ts'
import type { Run } from '../run/run.ts'

/**
 * Stores the run's private arguments. Call this before the first checkpoint, so that the run resumes without them being given again.
 * `typed` has the options that the user gave.
 */
export async function keepPrivateArguments({ id, manifest }: Run, typed: Options, storage: Storage): Promise<void> {
  const own = manifest.program ? [] : Object.entries(privateOptions(manifest.environment))
  if (manifest.program || own.length === 0) return
  const stored = await loadPrivateArguments(storage, id)
  const setOf = (options: Options) => environmentSet(options, sourceOf(manifest.environment.id).inPython)
  // What was typed comes last, because the manifest has a digest in place of each file within an argument. The new path
  // of a moved project is left out, because it would not open the seal.
  const { id: environment, options } = manifest.environment
  const comparable = comparableOptions(options, environment, typed)
  const given = own.filter(([name, value]) => sameButOffsets(comparable[name], value)).map(([name]) => [name, typed[name]])
  const set = { ...setOf(Object.fromEntries(own)), ...stored, ...setOf(Object.fromEntries(given)) }
  if (sortedJson(set) !== sortedJson(stored)) await savePrivateArguments(storage, id, set)
}
