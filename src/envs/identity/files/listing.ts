/**
 * Lists the files that define an environment: the file that the user named, the local modules that it imports, and the files below its
 * folder that it reads during creation and the first reset. `--include` and `--exclude` adjust the list. Only paths named by the
 * environment or the local user are opened; names from a run's manifest (its shared settings, which another peer may have written) only
 * filter the list.
 */

import { existsSync, realpathSync } from 'node:fs'
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path'
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import type { ListedFiles } from '../../../ports/files.ts'
import { flag } from '../../../util/advice.ts'
import { GrapevineError, messageOf, usageError } from '../../../util/errors.ts'
import type { EnvironmentSpec } from '../../contract/types.ts'
import type { FileChoice, UsedFiles } from '../../contract/used-files.ts'
import { SkippedFolders } from './counted.ts'
import { fileDigest } from './digest.ts'
import { folded, listDigest, printableName } from './fold.ts'
import { DIGEST_DIGITS } from './limits.ts'
import { rawDigests } from './upgrade-digests.ts'

export interface Listing {
  /** The environment's version for a manifest. If the environment has a named file, the version changes whenever a listed file does. */
  readonly version: string
  readonly files: ListedFiles
  /** The listed name of the file given to `--env`. Null if there is none, in which case all files come from `--include`. */
  readonly named: string | null
  /** True if the file given to `--env` is the only file. The version then identifies that file, so the manifest needs no file list. */
  readonly isSingle: boolean
  /** The folder that names are relative to. `paths` maps each name to its local path, and `included` has the names given to `--include`. */
  readonly folder: string
  readonly paths: ReadonlyMap<string, string>
  readonly included: readonly string[]
}

/**
 * Lists the files of `environment` when it is created with `options`. Returns null if the environment is built in, installed or registered
 * by a program, and nothing is included. `excludedByRun` has the names that the run does not compare. Throws `usage` for a wrong path, and
 * `environment_module` for an unreadable file.
 */
export function listFiles(
  environment: Pick<EnvironmentSpec, 'version' | 'files'>,
  options: Readonly<Record<string, unknown>>,
  { include, exclude }: FileChoice,
  excludedByRun: readonly string[] = [],
): Listing | null {
  const used = environment.files?.used(options) ?? null
  if (used === null && include.length === 0) return null
  const folder = used?.folder ?? process.cwd()
  const roots = [folder, realpathSync(folder), ...(used === null ? [] : [dirname(realpathSync(used.named))])]
  const nameOf = (path: string) => (path === used?.named ? used.name : undefined) ?? nameFrom(roots, path)
  const named = used === null ? null : nameOf(used.named)
  const skipped = new SkippedFolders()
  const { sources, paths } = found(used, nameOf, skipped)

  const includedPaths = include.map((typed) => includedPath(typed, folder))
  for (const path of includedPaths.flatMap((at) => skipped.filesAt(at))) paths.set(nameOf(path), path)
  const included = includedPaths.map(nameOf)
  const excluded = exclude.flatMap((typed) => excludedNames(typed, folder, nameOf, paths))
  if (named !== null && excluded.includes(named))
    throw usageError(`${flag('exclude')} names ${named}, the environment's own file, which always counts; leave it out.`)

  // The most specific path decides: a file can be included from an excluded folder, and the other way round.
  const counts = (name: string) => name === named || depthIn([...excluded, ...excludedByRun], name) < Math.max(0, depthIn(included, name))
  const counted = new Map([...paths].filter(([name]) => counts(name)))
  const all = [...counted].map(([name, path]) => [name, digestOf(name, path)] as const)
  const files = {
    digests: folded(all, sources, named),
    ...(included.length === 0 ? {} : { included: included.map(printableName) }),
    ...(excluded.length === 0 ? {} : { excluded: [...new Set(excluded)].map(printableName) }),
  }
  const others = files.digests.filter(([name]) => name !== named)
  const own = environment.version.replace(/\+[0-9a-f]+$/, '')
  const version = used === null ? environment.version : others.length === 0 ? own : `${own}+${listDigest(others)}`
  const isSingle = used !== null && others.length + included.length + excluded.length === 0
  return { version, files, named, isSingle, folder, paths: counted, included }
}

/** The digest that replaces the path of a file named by an argument. `rawForm` selects one of the file's `rawDigests` instead. */
export function argumentDigest(path: string, rawForm?: number): string {
  return (rawForm === undefined ? fileDigest(path) : rawDigests(path)[rawForm]!).slice(0, DIGEST_DIGITS)
}

const OUTPUTS = 'grapevine: output arguments'

/**
 * Records that these arguments name files which the environment writes, so that peers do not compare their contents. The record holds in
 * this thread and in the threads that it starts later.
 */
export function noteOutputs(paths: readonly string[]): void {
  setEnvironmentData(OUTPUTS, new Set([...outputs(), ...paths]))
}

export function isOutput(path: string): boolean {
  return outputs().has(path)
}

function outputs(): ReadonlySet<string> {
  return (getEnvironmentData(OUTPUTS) as ReadonlySet<string> | undefined) ?? new Set()
}

/** Whether `digest` is the SHA-256 of a module's file, or one of that file's `rawDigests`. */
export function isFileOf({ file, version }: { readonly file: string; readonly version: string }, digest: string): boolean {
  return version === digest || rawDigests(file).includes(digest)
}

/** The files that count before `--include` and `--exclude` apply, as paths by name. `sources` has the names of the modules among them. */
function found(used: UsedFiles | null, nameOf: (path: string) => string, skipped: SkippedFolders) {
  const paths = new Map<string, string>()
  if (used === null) return { sources: new Set<string>(), paths }
  paths.set(nameOf(used.named), used.named)
  for (const { path, name } of used.modules) {
    if (name !== undefined) paths.set(slashed(name), path)
    else if (!skipped.hide(used.folder, nameOf(path))) paths.set(nameOf(path), path)
  }
  const sources = new Set(paths.keys())
  const counts = (path: string) => !isOutside(nameOf(path)) && !skipped.hide(used.folder, nameOf(path)) && existsSync(path)
  for (const path of used.opened.filter(counts).flatMap((at) => skipped.filesAt(at))) paths.set(nameOf(path), path)
  return { sources, paths }
}

/**
 * Resolves a path that the user typed against the working directory. If nothing is there, the path is resolved against the environment's
 * folder, because the names in messages are relative to that folder.
 */
function includedPath(typed: string, folder: string): string {
  const path = [resolve(typed), resolve(folder, typed)].find((one) => existsSync(one))
  if (path !== undefined) return path
  throw usageError(`${flag('include')} names ${typed}, but there is nothing at ${resolve(typed)}; name a file or folder.`)
}

/**
 * The names that one `--exclude` argument removes. The path need not exist locally. A path outside the environment's folder is specific to
 * this machine, so it is replaced by the listed names below it.
 */
function excludedNames(typed: string, folder: string, nameOf: (path: string) => string, paths: ReadonlyMap<string, string>): string[] {
  const isBelow = !isOutside(nameOf(resolve(typed)))
  const name = nameOf(isBelow || (existsSync(typed) && !existsSync(resolve(folder, typed))) ? resolve(typed) : resolve(folder, typed))
  if (!isOutside(name)) return [name]
  return [...paths].filter(([, path]) => depthIn([name], nameOf(path)) >= 0).map(([listed]) => listed)
}

/** The depth, in path components, of the deepest prefix that equals or contains `name`. Returns -1 if there is none. */
function depthIn(prefixes: readonly string[], name: string): number {
  const holding = prefixes.filter((prefix) => prefix === '.' || name === prefix || name.startsWith(`${prefix}/`))
  return Math.max(-1, ...holding.map((prefix) => (prefix === '.' ? 0 : prefix.split('/').length)))
}

/** The name of `path` relative to the first root that contains it. `roots` are the same folder with and without symbolic links resolved. */
function nameFrom(roots: readonly string[], path: string): string {
  const names = roots.map((root) => slashed(relative(root, path)) || '.')
  return names.find((name) => !isOutside(name)) ?? names.at(-1)!
}

/** Converts a name to forward slashes and to Unicode NFC, because macOS decomposes the accents in file names. */
function slashed(name: string): string {
  return name.replaceAll(sep, '/').normalize('NFC')
}

function isOutside(name: string): boolean {
  return name === '..' || name.startsWith('../') || isAbsolute(name)
}

function digestOf(name: string, path: string): string {
  try {
    return fileDigest(path).slice(0, DIGEST_DIGITS)
  } catch (error) {
    const message = `The environment's file ${name} cannot be read (${messageOf(error)}); make it readable, or leave it out with ${flag('exclude')}.`
    throw new GrapevineError('environment_module', 'local', message, { file: path })
  }
}
