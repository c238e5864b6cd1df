/**
 * Finds the files in the folders that an environment lists. An environment that draws one of `days/*.txt` at each reset opens only one file
 * while it is watched, but needs them all. These files are copied to hosts, and compared through the run's sample. They stay out of the
 * manifest, because such a folder may lie in another place on each machine.
 */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { basename, extname, isAbsolute, relative, resolve, sep } from 'node:path'
import { flag } from '../../util/advice.ts'
import type { FileChoice, UsedFiles } from '../contract/used-files.ts'
import { SkippedFolders } from '../identity/files/counted.ts'
import { LISTED_BYTES_MAX, LISTED_FILES_MAX } from '../identity/files/limits.ts'

export interface ListedFolders {
  /** The path of each file, by its name relative to the environment's folder. */
  readonly paths: ReadonlyMap<string, string>
  /** The names of the files in the folders from which the environment has read something. Any other folder may be one for its outputs. */
  readonly read: readonly string[]
  /** The paths of the folders that are left out because they exceed the limits. */
  readonly tooLarge: readonly string[]
}

/** `excludedByRun` has the names that the run leaves out for every peer. */
export function listedFolders(used: UsedFiles | null, choice: FileChoice, excludedByRun: readonly string[] = []): ListedFolders {
  const found = { paths: new Map<string, string>(), read: [] as string[], tooLarge: [] as string[] }
  if (used === null) return found
  const roots = [used.folder, process.cwd()]
  const placesOf = (typed: readonly string[]) => typed.flatMap((path) => roots.map((root) => resolve(root, path)))
  // The user has decided about these paths, so they are not considered here.
  const decided = [...placesOf([...choice.include, ...choice.exclude]), ...excludedByRun.map((name) => resolve(used.folder, name))]
  const isDecided = (path: string) => decided.some((other) => contains(other, path))
  const skipped = new SkippedFolders()
  const isOwn = (path: string) => roots.some((root) => contains(root, path) && !skipped.hide(root, `${slashed(relative(root, path))}/*`))
  const sources = new Set([used.named, ...used.modules.map(({ path }) => path)])
  const data = used.opened.filter((path) => !sources.has(path))
  const listed = (used.listed ?? []).filter((path) => isOwn(path) && !isDecided(path) && existsSync(path))

  // The environment's own folder and the working folder also hold logs and other programs, so only files like those it read there count.
  const isMixed = (folder: string) => [...roots, ...sources].some((path) => contains(folder, path))
  for (const folder of listed.filter((one) => !listed.some((other) => other !== one && !isMixed(other) && contains(other, one)))) {
    const kindOf = (path: string) => `${relative(folder, path).split(sep).length}${extname(path)}`
    const read = data.filter((path) => contains(folder, path))
    const kinds = new Set(read.map(kindOf))
    if (isMixed(folder) && read.length === 0) continue
    const depth = isMixed(folder) ? Math.max(...read.map((path) => relative(folder, path).split(sep).length)) : undefined
    const wanted = (path: string) => !isDecided(path) && (depth === undefined || kinds.has(kindOf(path)))
    let files: string[] | null
    try {
      files = skipped.filesWithin(folder, LISTED_FILES_MAX, { depth, wanted })
    } catch {
      // A folder with a part that cannot be read must not keep the run from starting. The sample shows whether a host lacks it.
      continue
    }
    const states = files?.map((path) => statSync(path, { throwIfNoEntry: false })) ?? []
    if (states.some((state) => state === undefined || (state.mtimeMs >= (used.watchedAtMs ?? 0) && state.mtimeMs <= Date.now()))) continue
    if (files === null || states.reduce((sum, state) => sum + state!.size, 0) > LISTED_BYTES_MAX) {
      found.tooLarge.push(folder)
      continue
    }
    for (const path of files) {
      const name = slashed(relative(used.folder, path)).normalize('NFC')
      if (read.length > 0 && !found.paths.has(name)) found.read.push(name)
      found.paths.set(name, path)
    }
  }
  return found
}

/** On a host, this variable has the places that the folders of `tooLarge` would have in the copy, as a JSON list of paths. */
export const UNCOPIED_VARIABLE = 'GRAPEVINE_UNCOPIED'

/**
 * The places of UNCOPIED_VARIABLE at which the environment needs its folder. An environment that lists a folder which is on the host already,
 * as through an absolute path or a variable, needs none. `used` is called only if a folder was left out.
 */
export function lackedFolders(used: () => UsedFiles | null, env = process.env): string[] {
  const places: string[] = JSON.parse(env[UNCOPIED_VARIABLE] ?? '[]')
  if (places.length === 0) return []
  const { listed = [], folder = process.cwd() } = used() ?? {}
  const real = (path: string) => (existsSync(path) ? realpathSync(path) : path)
  const elsewhere = listed.filter((path) => existsSync(path) && ![folder, process.cwd()].some((root) => contains(real(root), real(path))))
  // The copy has the files that the launcher's first reset opened, by which a folder with another name is recognised.
  const standsFor = (path: string, place: string) =>
    basename(path) === basename(place) || (existsSync(place) && readdirSync(place).some((name) => existsSync(resolve(path, name))))
  return places.filter(
    (place) => listed.some((path) => contains(real(place), real(path))) || !elsewhere.some((path) => standsFor(path, place)),
  )
}

/** The sentences about one folder of `tooLarge`. */
export function tooLargeText(folder: string): string {
  const name = slashed(relative(process.cwd(), folder)) || '.'
  const limits = `${LISTED_FILES_MAX.toLocaleString('en-US')} files or ${LISTED_BYTES_MAX / 2 ** 30} GiB`
  return `The environment lists the folder ${name}, which has more than ${limits}, so hosts get only the files that it opened at its first reset. Add ${flag('include', name)} to copy and compare the whole folder, or ${flag('exclude', name)} if the environment does not need it there.`
}

function contains(folder: string, path: string): boolean {
  const name = relative(folder, path)
  return name !== '..' && !name.startsWith(`..${sep}`) && !isAbsolute(name)
}

function slashed(path: string): string {
  return path.replaceAll(sep, '/')
}
