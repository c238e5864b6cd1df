/**
 * A class that was given to `train` has another id and version than the file that defines it. Its `Origin` names that file, so that the
 * two count as one environment.
 */

import type { StatedEnvironment } from '../ports/files.ts'
import { sortedJson } from './sorted-json.ts'

type Stated = Pick<StatedEnvironment, 'id' | 'version' | 'files' | 'origin'>

/** Matches the version of an environment that was named as a file. The groups capture the name of a Python file, and the file's digest. */
const FILE_VERSION = /^(\.\/.+\.py |)([0-9a-f]{16})(?:\+|$)/

/** A file's name or an id, without what an id adds or replaces. */
function plain(name: string): string {
  return name
    .replace(/^gym:/, '')
    .replace(/[^A-Za-z0-9_]/g, '-')
    .replace(/-v\d+$/, '')
}

/** The file that gives an environment as `--env`: its name as an id spells it, and its digest if it gives just that environment. */
function fileOf({ id, version, origin }: Stated): { readonly stem: string; readonly digest: string | undefined } | null {
  if (origin?.file !== undefined) return { stem: plain(origin.file.replace(/\.\w+$/, '')), digest: origin.digest }
  const digest = FILE_VERSION.exec(version)?.[2]
  return digest === undefined ? null : { stem: plain(id), digest }
}

/** Whether the environment was given as code. Python's `train` also pickles a file, as STEM-env, if its arguments cannot be options. */
function isCode(environment: Stated): boolean {
  return environment.origin?.file !== undefined && plain(environment.id) !== `${fileOf(environment)!.stem}-env`
}

/** What was loaded: a Python file or pickle by its name, '' for a module, and undefined for a TypeScript class. */
function formOf({ version }: Stated): string | undefined {
  return FILE_VERSION.exec(version)?.[1]
}

/** Whether two lists, which may begin in different folders, name one file. */
function isSameName(a: string, b: string): boolean {
  return `/${a}`.endsWith(`/${b}`) || `/${b}`.endsWith(`/${a}`)
}

function isPython({ version, origin }: Stated): boolean {
  return /\.py( |$)/.test(origin?.file ?? version)
}

/** `environment` with the numbers that its code holds among its options. */
export function withHeldNumbers<Environment extends Pick<StatedEnvironment, 'options' | 'origin'>>(environment: Environment): Environment {
  const { origin, options } = environment
  return origin?.numbers === undefined ? environment : { ...environment, options: { ...origin.numbers, ...options } }
}

/** Whether one environment is a class and the other its file, changed or not, or both have one id. */
export function haveOneSource(a: Stated, b: Stated): boolean {
  if (a.id === b.id) return true
  const [one, other] = [fileOf(a), fileOf(b)]
  if (!one || !other || !(a.origin?.file ?? b.origin?.file) || isPython(a) !== isPython(b)) return false
  // One file may define several classes.
  if (isCode(a) && isCode(b)) return false
  return one.stem === other.stem || (one.digest !== undefined && one.digest === other.digest)
}

/**
 * Whether `here` is the other form of a run's environment, and may stand for it if its files are unchanged. That is not so if a program
 * added something to one of them, because the run's options do not say what it was.
 */
export function isOtherForm(run: Stated, here: Stated): boolean {
  const hasSameNumbers = sortedJson(run.origin?.numbers ?? {}) === sortedJson(here.origin?.numbers ?? {})
  return formOf(run) !== formOf(here) && hasSameNumbers && changedBetweenForms(run, here) !== null
}

/**
 * The files that differ between a class and its file, or the same class with other arguments bound to it. Null if the two are not such a pair, or if the class was given more than its file
 * holds. Each form lists other files, and from another folder, so only those that both list are compared.
 */
export function changedBetweenForms(trained: Stated, here: Stated): string[] | null {
  const isOneForm = trained.id === here.id && formOf(trained) === formOf(here) && String(trained.origin?.held) === String(here.origin?.held)
  if (isOneForm || !haveOneSource(trained, here)) return null
  const [before, now] = [fileOf(trained)?.digest, fileOf(here)?.digest]
  const own = trained.origin?.file ?? here.origin?.file
  if (before === undefined || now === undefined || own === undefined) return null
  const others = (trained.files?.digests ?? []).filter(([name, digest]) => {
    const namesakes = (here.files?.digests ?? []).filter(([other]) => isSameName(name, other))
    const isPickle = trained.version.startsWith(`./${name} `)
    return !isSameName(name, own) && !isPickle && namesakes.length > 0 && namesakes.every(([, other]) => other !== digest)
  })
  return [...(before === now ? [] : [own]), ...others.map(([name]) => name)]
}

/**
 * The files of a run that its other form `here` may use without listing them. A TypeScript class lists none, and each Python form lists
 * all its modules, but only the data below its own folder.
 */
export function unlistedByForm(run: Stated, here: Stated): string[] {
  const known = [...(here.files?.digests ?? []).map(([name]) => name), run.origin?.file ?? here.origin?.file ?? '']
  return (run.files?.digests ?? [])
    .map(([name]) => name)
    .filter((name) => !name.endsWith('.py') && !known.some((one) => isSameName(name, one)))
}
