/**
 * An environment is its files: the one named, the local modules that it imports, and what it reads below its folder while it is created and first
 * reset, corrected by `--include` and `--exclude`. Only what the environment or this machine's user named is opened; names from a manifest filter.
 */

import { existsSync, realpathSync } from 'node:fs'
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path'
import type { ListedFiles } from '../../ports/files.ts'
import { flag } from '../../util/advice.ts'
import { GrapevineError, messageOf } from '../../util/errors.ts'
import type { EnvironmentSpec } from '../types.ts'
import { SkippedFolders } from './counted.ts'
import { earlierDigests, fileDigest } from './digest.ts'
import { folded, listDigest, printableName } from './fold.ts'
import { DIGEST_DIGITS } from './limits.ts'
import type { FileChoice, UsedFiles } from './used.ts'

export interface Listing {
  /** The environment's version for a manifest; where it has a named file, it changes with every listed file. */
  readonly version: string
  readonly files: ListedFiles
  /** The name of the file of `--env`; null: there is none, and the files are only those of `--include`. */
  readonly named: string | null
  /** Whether it is the named file alone, for which the version is enough: such a run needs no list, and stays open to released peers. */
  readonly isSingle: boolean
  /** Where names begin, the path of each file by name, and the names of what `--include` gave. */
  readonly folder: string
  readonly paths: ReadonlyMap<string, string>
  readonly included: readonly string[]
}

/**
 * The files of `environment` when it is created with `options`; null where it has none: it is built in, installed or registered by a program, and
 * nothing is included. `excludedByRun`: names that the run does not compare. Throws `usage` for a wrong path, `environment_module` for a file that
 * cannot be read.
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
    throw new GrapevineError(
      'usage',
      'local',
      `${flag('exclude')} names ${named}, the environment's own file, which always counts; leave it out.`,
    )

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

/** The digest that stands for a file that an argument names; with `earlierForm`, that of EARLIER_FORMS which a release may have written. */
export function argumentDigest(path: string, earlierForm?: number): string {
  return (earlierForm === undefined ? fileDigest(path) : earlierDigests(path)[earlierForm]!).slice(0, DIGEST_DIGITS)
}

/** Whether a module's file has this SHA-256: now, or as a release computed it with other line endings. */
export function isFileOf({ file, version }: { readonly file: string; readonly version: string }, digest: string): boolean {
  return version === digest || earlierDigests(file).includes(digest)
}

/** The paths of what counts without corrections, by name, and which of the names are modules. */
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

/** A path begins where the command was typed or, where nothing is there, in the environment's folder, as names in messages do. */
function includedPath(typed: string, folder: string): string {
  const path = [resolve(typed), resolve(folder, typed)].find((one) => existsSync(one))
  if (path !== undefined) return path
  throw new GrapevineError(
    'usage',
    'local',
    `${flag('include')} names ${typed}, but there is nothing at ${resolve(typed)}; name a file or folder.`,
  )
}

/** What is excluded need not exist on this machine. No path that is only this machine's becomes a name. */
function excludedNames(typed: string, folder: string, nameOf: (path: string) => string, paths: ReadonlyMap<string, string>): string[] {
  const isBelow = !isOutside(nameOf(resolve(typed)))
  const name = nameOf(isBelow || (existsSync(typed) && !existsSync(resolve(folder, typed))) ? resolve(typed) : resolve(folder, typed))
  if (!isOutside(name)) return [name]
  return [...paths].filter(([, path]) => depthIn([name], nameOf(path)) >= 0).map(([listed]) => listed)
}

/** How many folders deep the deepest of `prefixes` is that is `name` or holds it; -1: none does. */
function depthIn(prefixes: readonly string[], name: string): number {
  const holding = prefixes.filter((prefix) => prefix === '.' || name === prefix || name.startsWith(`${prefix}/`))
  return Math.max(-1, ...holding.map((prefix) => (prefix === '.' ? 0 : prefix.split('/').length)))
}

/** From the first of `roots` that holds it: they are one folder, with and without links followed. */
function nameFrom(roots: readonly string[], path: string): string {
  const names = roots.map((root) => slashed(relative(root, path)) || '.')
  return names.find((name) => !isOutside(name)) ?? names.at(-1)!
}

/** macOS decomposes the accents in names. */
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
