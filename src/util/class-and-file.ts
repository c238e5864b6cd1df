/**
 * A class that was given to `train` has another id and version than the file that defines it. Its `Origin` names that file, so that the
 * two count as one environment.
 */
import type { StatedEnvironment } from '../ports/files.ts'

type Stated = Pick<StatedEnvironment, 'id' | 'version' | 'files' | 'origin'>

/** Matches the version of an environment that was named as a file. The group captures the digest of that file. */
const FILE_VERSION = /^(?:\.\/.+\.py )?([0-9a-f]{16})(?:\+|$)/

/** The file that gives an environment as `--env`: its name as an id spells it, and its digest if it gives just that environment. */
function fileOf({ id, version, origin }: Stated): { readonly stem: string; readonly digest: string | undefined } | null {
  const plain = (name: string): string => name.replace(/[^A-Za-z0-9_]/g, '-').replace(/-v\d+$/, '')
  if (origin?.file !== undefined) return { stem: plain(origin.file.replace(/\.\w+$/, '')), digest: origin.digest }
  const digest = FILE_VERSION.exec(version)?.[1]
  return digest === undefined ? null : { stem: plain(id.replace(/^gym:/, '')), digest }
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
  return one.stem === other.stem || (one.digest !== undefined && one.digest === other.digest)
}

/**
 * The files that differ between a class and its file, or the same class with other arguments bound to it. Null if the two are not such a pair, or if the class was given more than its file
 * holds. Each form lists other files, and from another folder, so only those that both list are compared.
 */
export function changedBetweenForms(trained: Stated, here: Stated): string[] | null {
  const isOneForm = trained.id === here.id && String(trained.origin?.held) === String(here.origin?.held)
  if (isOneForm || !haveOneSource(trained, here)) return null
  const [before, now] = [fileOf(trained)?.digest, fileOf(here)?.digest]
  const own = trained.origin?.file ?? here.origin?.file
  if (before === undefined || now === undefined || own === undefined) return null
  const isSameName = (a: string, b: string): boolean => `/${a}`.endsWith(`/${b}`) || `/${b}`.endsWith(`/${a}`)
  const others = (trained.files?.digests ?? []).filter(([name, digest]) => {
    const namesakes = (here.files?.digests ?? []).filter(([other]) => isSameName(name, other))
    const isPickle = trained.version.startsWith(`./${name} `)
    return !isSameName(name, own) && !isPickle && namesakes.length > 0 && namesakes.every(([, other]) => other !== digest)
  })
  return [...(before === now ? [] : [own]), ...others.map(([name]) => name)]
}
