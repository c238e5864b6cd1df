/** Lists the files from which a compared environment takes its task, as far as creating and resetting one instance shows them. */
import { existsSync, statSync } from 'node:fs'
import { dirname, extname, join, parse, posix, relative, resolve, sep } from 'node:path'
import type { FileChoice, UsedFiles } from '../../../envs/contract/used-files.ts'
import { SkippedFolders } from '../../../envs/identity/files/counted.ts'
import { isOutput } from '../../../envs/identity/files/listing.ts'
import { listedFolders } from '../../../envs/loading/listed-folders.ts'
import type { Task } from '../../../launch/task.ts'
import { slashed } from '../../../launch/tree.ts'

export interface Inputs {
  /** The files that a host would get. Each absolute path is listed under the absolute place at which a copy expects that file. */
  readonly own: ReadonlyMap<string, string>
  /** The other files that the environment has read, apart from those of the system and of installed packages. */
  readonly outside: readonly string[]
  /** The folders that the environment lists and reads from, each with the extensions of its data files. */
  readonly listed: ReadonlyMap<string, readonly string[]>
}

/** The absolute place on this machine of a name in the tree of `task`. */
export function placeOf({ layout }: Task, name: string): string {
  return resolve(posix.relative(`/${layout.cwd}`, `/${name}`))
}

/** `outputs` are the absolute paths of the files that the comparison itself writes. */
export function inputsOf(task: Task, used: UsedFiles | null, choice: FileChoice, outputs: readonly string[]): Inputs {
  const { paths, read } = listedFolders(used, choice)
  const data = new Set(read.map((name) => paths.get(name)!))
  // A listed folder from which nothing was read may be one for logs.
  const ignored = new Set([...[...paths.values()].filter((path) => !data.has(path)), ...outputs])
  const own = new Map([...task.paths].flatMap(([name, path]) => (ignored.has(path) ? [] : [[placeOf(task, name), path] as const])))
  const known = new Set([...task.paths.values(), ...outputs])
  const excluded = choice.exclude.flatMap((typed) => [resolve(typed), resolve(used?.folder ?? '.', typed)])
  const skipped = new SkippedFolders()
  const counts = (path: string): boolean => {
    const { root } = parse(path)
    if (known.has(path) || isOutput(path) || excluded.some((other) => join(path, sep).startsWith(join(other, sep)))) return false
    return !skipped.hide(root, slashed(relative(root, path))) && existsSync(path) && statSync(path).isFile()
  }
  const byFolder = Map.groupBy(data, (path) => dirname(path))
  return {
    own,
    outside: (used?.opened ?? []).filter(counts),
    listed: new Map([...byFolder].map(([folder, files]) => [folder, [...new Set(files.map((path) => extname(path)))]])),
  }
}
