/**
 * Recognises the path arguments of a project that has moved. Such an argument is compared as if the project had stayed: by its place within
 * the project. What the environment reads there is compared as for any run, by its list of files and by its sample.
 */

import { existsSync } from 'node:fs'
import type { StatedEnvironment } from '../../../ports/files.ts'
import type { Options } from '../../contract/options/options.ts'
import type { EnvironmentSpec } from '../../contract/types.ts'
import { isAbsolutePath } from '../../identity/arguments/arguments.ts'
import { mapBeside } from '../../identity/arguments/kinds.ts'
import { wordsOfVersion } from '../../identity/python-names.ts'
import { findEnvironment } from '../../registry.ts'

/**
 * Returns `typed` with the path that `run` stores in the place of each absolute path that has moved with the environment `here`, which gets
 * `options`. `run` must come from this machine's data folder, because its paths are looked up.
 */
export function asBeforeMove(run: StatedEnvironment, typed: Options, here: EnvironmentSpec, options: Options): Options {
  return withStoredPaths(run, typed, (before, now) => hasMoved(before, now, folderOf(here, options), run))
}

/** `run` with the paths that have moved as `played` has them. A policy that states these is at home in the moved project. */
export function afterMove<Stated extends StatedEnvironment>(run: Stated, played: Pick<StatedEnvironment, 'id' | 'options'>): Stated {
  const { id, options } = played
  if (id !== run.id) return run
  const current = (before: unknown, now: unknown) =>
    arePaths(before, now) && hasMoved(String(before), String(now), folderOf(findEnvironment(id, options), options), run) ? now : before
  return { ...run, options: mapBeside(run.options, options, current) as Options }
}

/** Like `asBeforeMove`, for an environment that is not loaded yet, of which any absolute path may have moved. */
export function withStoredPaths(run: StatedEnvironment, typed: Options, isSame = (_before: string, _now: string) => true): Options {
  const stored = (now: unknown, before: unknown) => (arePaths(before, now) && isSame(String(before), String(now)) ? before : now)
  return mapBeside(typed, run.options, stored) as Options
}

/** Whether these are two different absolute paths. */
function arePaths(before: unknown, now: unknown): boolean {
  return isAbsolutePath(before) && isAbsolutePath(now) && before !== now
}

function folderOf({ files }: EnvironmentSpec, options: Options): string {
  return files?.used(options)?.folder ?? process.cwd()
}

/** `folder` is where the environment's code is now. The project is the deepest folder that holds both that code and the path `now`. */
function hasMoved(before: string, now: string, folder: string, { files, version }: StatedEnvironment): boolean {
  const [old, path, code] = [before, now, folder].map((one) =>
    one.split(/[/\\]+/).filter((name, i) => name !== '' || i === 0),
  ) as string[][]
  const differing = code!.findIndex((name, i) => name !== path![i])
  const depth = differing < 0 ? code!.length : differing
  const within = path!.slice(depth)
  const oldProject = old!.slice(0, Math.max(0, old!.length - within.length))
  if (depth < 2 || oldProject.length === 0 || [...oldProject, ...within].join('/') !== old!.join('/')) return false
  // A path that still exists may hold other data under the same name, unless the environment's files show that its project was copied.
  const names = [wordsOfVersion(version), ...(files?.digests ?? []).map(([name]) => name)]
  return !existsSync(before) || names.some((name) => existsSync([...oldProject, ...code!.slice(depth), name].join('/')))
}
