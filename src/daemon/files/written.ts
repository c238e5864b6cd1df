/**
 * Finds the files that an environment may write, by looking at the file system alone. So it makes no difference whether Python, JavaScript,
 * native code or a child process writes them. Nothing here throws.
 */

import { constants, opendirSync, readdirSync, readFileSync, readlinkSync, realpathSync, type Stats, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isSkipped } from '../../envs/identity/files/counted.ts'
import { NO_LOG } from '../../envs/loading/records/writes.ts'
import { likelyVariables } from '../../envs/loading/variables.ts'

/** The most files and folders at which the search begins. An option may be a long list of texts. */
const PLACES_MAX = 64

/** The most entries that are looked at below one place, nearest first. That takes about 10 ms. */
const ENTRIES_MAX = 2_000

/** The largest source that is searched for paths, in bytes. A pickled environment may hold a whole data set. */
const SOURCE_BYTES_MAX = 2 ** 20

/**
 * The real paths of the files that have changed since this process began: below the working folder, beside the environment's `sources`,
 * and where a source, a variable that it names or one of the `options` has a path.
 */
export function changedFiles(sources: readonly string[], options: unknown): string[] {
  const variables = likelyVariables(sources).map((name) => process.env[name])
  const named = [...textsIn([options, variables]), ...sources.flatMap(absolutePathsIn)].map((text) =>
    resolve(text.replace(/[^/\\]*\{.*/s, '')),
  )
  const places = [...new Set([process.cwd(), ...sources.map(dirname), ...named])].slice(0, PLACES_MAX)
  return logsAmong(places.filter((place) => dirname(place) !== place).flatMap(changedAt))
}

export interface OpenFile {
  readonly path: string
  /** When the file was created, in milliseconds since 1970, or 0 if the file system does not tell. */
  readonly createdAtMs: number
  /** Whether it is open for writing alone, and not for appending, as after `fopen(path, "w")`. */
  readonly overwrites: boolean
}

/** The files that this process or its descendants have open, and that have changed lately. Only Linux tells them. */
export function openFiles(pid = String(process.pid)): OpenFile[] {
  const entries = (folder: string) => orElse([], () => readdirSync(`/proc/${pid}/${folder}`))
  const text = (file: string) => orElse('', () => readFileSync(`/proc/${pid}/${file}`, 'utf8'))
  const own = entries('fd').flatMap((descriptor) => {
    const path = orElse('', () => readlinkSync(`/proc/${pid}/fd/${descriptor}`))
    // Standard output and error are not the environment's.
    const found = Number(descriptor) > 2 && path.startsWith('/') && !NO_LOG.test(path) ? statOf(path) : undefined
    if (!hasChanged(found) || isSkipped(dirname(path))) return []
    const flags = Number.parseInt(/flags:\s*(\d+)/.exec(text(`fdinfo/${descriptor}`))?.[1] ?? '0', 8)
    return { path, createdAtMs: found!.birthtimeMs, overwrites: (flags & (constants.O_WRONLY | constants.O_APPEND)) === constants.O_WRONLY }
  })
  const children = entries('task').flatMap((task) => text(`task/${task}/children`).match(/\d+/g) ?? [])
  return [...own, ...children.flatMap((child) => openFiles(child))]
}

function logsAmong(paths: readonly string[]): string[] {
  return paths.flatMap((path) => orElse<string | never[]>([], () => realpathSync(path))).filter((path) => !NO_LOG.test(path))
}

function changedAt(place: string): string[] {
  const [paths, changed] = [[place], [] as string[]]
  for (const path of paths) {
    const found = statOf(path)
    if (hasChanged(found)) changed.push(path)
    if (found?.isDirectory() && paths.length < ENTRIES_MAX && (path === place || !isSkipped(path)))
      paths.push(...orElse([], () => entriesOf(path, ENTRIES_MAX - paths.length)))
  }
  return changed
}

function entriesOf(path: string, most: number): string[] {
  const [folder, paths] = [opendirSync(path), [] as string[]]
  try {
    for (let entry = folder.readSync(); entry !== null && paths.length < most; entry = folder.readSync()) paths.push(join(path, entry.name))
    return paths
  } finally {
    folder.closeSync()
  }
}

function absolutePathsIn(source: string): string[] {
  if (!((statOf(source)?.size ?? Number.POSITIVE_INFINITY) <= SOURCE_BYTES_MAX)) return []
  return orElse('', () => readFileSync(source, 'utf8')).match(/(?<![\w.:/])(\/[\w.@+-]+){2,}/g) ?? []
}

function textsIn(value: unknown): string[] {
  if (typeof value === 'string') return [value]
  const isData = Array.isArray(value) || (typeof value === 'object' && value?.constructor === Object)
  return isData ? Object.values(value).flatMap(textsIn) : []
}

function hasChanged(found: Stats | undefined): boolean {
  return found?.isFile() === true && found.mtimeMs >= performance.timeOrigin
}

function statOf(path: string): Stats | undefined {
  return orElse(undefined, () => statSync(path, { throwIfNoEntry: false }))
}

/** A file or a process may vanish at any time, or belong to another user. */
function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read()
  } catch {
    return fallback
  }
}
