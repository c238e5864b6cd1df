/** The files that `envs --check` lists: those that peers of a run with this environment compare. */
import { listFiles } from '../envs/files/listing.ts'
import type { FileChoice } from '../envs/files/used.ts'
import { findEnvironment } from '../envs/registry.ts'
import { namedSource } from '../envs/source.ts'
import { loadOwnModule } from '../platform/node/modules/own-module.ts'

/**
 * The files' names, or an empty list for a built-in or installed environment. Passes on the errors of loading the environment and of
 * `listFiles`.
 */
export async function checkedFiles(
  env: string,
  options: Readonly<Record<string, unknown>>,
  choice: FileChoice,
  isRemote?: true,
): Promise<string[]> {
  const id = namedSource(env) !== null ? (await loadOwnModule(env, options, isRemote && { isRemote })).id : env
  return listFiles(findEnvironment(id, options), options, choice)?.files.digests.map(([name]) => name) ?? []
}
