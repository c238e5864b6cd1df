/**
 * Finds the environment variables that a custom environment's source may read, in Python and in TypeScript. The source is only searched as
 * text, so the result also has words that are no variable anywhere; callers keep those that are set on some machine.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'

const SOURCE_FILE = /\.(py|[cm]?[jt]sx?)$/

/**
 * The bytes that are searched at each end of a source. A longer one holds data, as the pickle of an instance does between its header and its
 * strings. Reading hundreds of megabytes would stall the peer for so long that others could not join it.
 */
const SEARCHED_END_BYTES = 2 ** 21

/** A source that matches this can read variables. A pickled environment's file lists the strings of its code, but not the code. */
const READS_VARIABLES = /\b(environb?|getenvb?|process\.env|node:process|BaseSettings|expandvars|grapevine_bridge\.pickled)\b/

/** The ways to name a variable: as a string, as in "$NAME", as a property of `env`, and by destructuring `env`. */
const NAMING = [/["'`]([A-Za-z_]\w*)["'`]/g, /\$\{?([A-Za-z_]\w*)/g, /\benv\??\.([A-Za-z_]\w*)/g, /\{([^{}]*)\}\s*=\s*(?:process\.)?env\b/g]

/** A name directly after `os.environ`, `os.getenv` or `process.env`. */
const READING = /\b(?:(?:environ(?:\.get)?|getenv|process\.env)\s*[[(]\s*["'`]|process\.env\??\.)([A-Za-z_]\w*)/g

/** Variables that are meant to differ between machines, or that Grapevine sets itself. */
const OF_MACHINE =
  /^(_|HOME|USER|USERNAME|USERPROFILE|LOGNAME|HOSTNAME|PATH|PYTHONPATH|PWD|OLDPWD|SHELL|SHLVL|TERM|TMP|TEMP|TMPDIR|DISPLAY|CUDA_VISIBLE_DEVICES|(SSH|XDG|GRAPEVINE)(_\w+)?)$/

/** In a launched peer, this variable has the names that `--env-vars` has forwarded, separated by commas. */
export const FORWARDED_VARIABLE = 'GRAPEVINE_FORWARDED'

/** The sorted names in those of `paths` that are source files. A file that cannot be read names nothing. */
export function namedVariables(paths: Iterable<string>): string[] {
  const sources = [...paths].filter((path) => SOURCE_FILE.test(path)).map(searchedText)
  if (!sources.some((source) => READS_VARIABLES.test(source))) return []
  // A name may stand in another file than the call that reads it, so all files are searched.
  const found = sources.flatMap((source) => NAMING.flatMap((pattern) => [...source.matchAll(pattern)].map(([, names]) => names!)))
  const names = new Set(found.flatMap((text) => text.match(/[A-Za-z_]\w*/g) ?? []))
  return [...names].filter((name) => !OF_MACHINE.test(name)).sort()
}

/** Those of `namedVariables` that are set here, or that stand directly in a call that reads a variable. They are fit for a message. */
export function likelyVariables(paths: readonly string[], env = process.env): string[] {
  const read = new Set(paths.flatMap((path) => [...searchedText(path).matchAll(READING)].map(([, name]) => name)))
  return namedVariables(paths).filter((name) => read.has(name) || Object.hasOwn(env, name))
}

/** The text of a source file that is searched for hints, which is empty if the file cannot be read. */
export function searchedText(path: string): string {
  try {
    using opened = new DisposableStack()
    const file = opened.adopt(openSync(path, 'r'), closeSync)
    const { size } = fstatSync(file)
    const [starts, length] = size > 2 * SEARCHED_END_BYTES ? [[0, size - SEARCHED_END_BYTES], SEARCHED_END_BYTES] : [[0], size]
    const bytes = Buffer.allocUnsafe(length)
    return starts.map((start) => bytes.toString('utf8', 0, readSync(file, bytes, 0, length, start))).join('\n')
  } catch {
    return ''
  }
}
