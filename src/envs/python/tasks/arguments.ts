/**
 * Arguments of environments in Python, between the person who types them, the manifest, and Python. What is this machine's own stays here, and what a
 * manifest says reaches Python only where it is harmless: numbers and plain words for an id of Gymnasium's. Everything else (a path, the name of a
 * class, whatever a task of somebody's own takes) is typed by each who takes part, and compared.
 */
import { statSync } from 'node:fs'
import { GrapevineError } from '../../../util/errors.ts'
import { EARLIER_FORMS } from '../../files/limits.ts'
import { argumentDigest } from '../../files/listing.ts'
import { indexedOptions, isIndex, sameButOffsets } from '../../indexed.ts'
import { rangesOf } from '../../singles/varying.ts'
import { sourceOf } from '../../source.ts'
import { TRIAL_EPISODES } from '../../trials/option.ts'
import { FILE_ARGUMENT_BYTES_MAX } from '../limits.ts'
import { readLiteral } from './literals.ts'
import { GYMNASIUM_VERSION, isOwnTask, taskOf, wordsOfVersion } from './names.ts'
import type { Argument } from './options.ts'

type Options = Readonly<Record<string, unknown>>

/** Options of `--set env.NAME` that are each machine's own. */
export const LOCAL_OPTIONS: readonly string[] = ['python', 'processes', 'startTimeoutMs', 'stepTimeoutMs']

/** They are Grapevine's, and never reach the environment as arguments. */
const OURS = ['maxEpisodeSteps', TRIAL_EPISODES]

/** What a person typed, as Python means it. */
export function readArguments(options: Options): Options {
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [name, typeof value === 'string' ? readLiteral(value) : value]))
}

/** What the manifest of a run says of the options that its creator typed: nothing that is this machine's own, and digests in the place of files. */
export function manifestOptions(id: string, options: Options): Options {
  if (!sourceOf(id).inPython) return options
  return Object.fromEntries(Object.entries(shared(options)).map(([name, value]) => [name, shown(value as Argument)]))
}

function shared(options: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !LOCAL_OPTIONS.includes(name)))
}

/** Whether each who takes part has to type these, as a manifest has them. */
export function needsTyping(options: Options): boolean {
  return Object.values(shared(options)).some((value) => !isHarmless(value as Argument))
}

/** What a person gives to `--set` to say the same on another machine; `foreign`: others said it, and what would name something on a machine is left open. */
export function setsOfOptions(options: Options, foreign: boolean): string[] {
  const names = Object.entries(shared(options)).filter(([name]) => /^\w+$/.test(name) && (!OURS.includes(name) || !foreign))
  return names.map(([name, value]) => {
    const open = foreign && !isIndex(value) && !(isHarmless(value as Argument) && /^\S*$/.test(String(value)))
    return `env.${name}=${open ? (isDigest(value) ? 'FILE' : 'VALUE') : typeof value === 'string' ? value : JSON.stringify(value)}`
  })
}

/** What a manifest says of an environment. */
interface Stated {
  readonly id: string
  readonly version: string
  readonly options: Options
}

/**
 * The options that the environment of a manifest is made with here, where a person `typed` some and `requireNamed` found them right. Outside of Python
 * these are the manifest's, with the ranges that this peer was given for its own episodes, and its own N of `{index+N}`.
 */
export function optionsHere({ id, options }: Stated, typed: Options): Options {
  if (sourceOf(id).inPython) return { ...shared(options), ...typed }
  for (const [name, value] of Object.entries(indexedOptions(typed))) {
    if (!sameButOffsets(value, options[name]))
      throw differs(id, name, `is ${JSON.stringify(options[name]) ?? 'not set'} in this run; only the N of {index+N} may differ`)
  }
  return { ...options, ...rangesOf(typed), ...indexedOptions(typed) }
}

/**
 * Nothing that others sent names what is loaded here: the person does. Throws `option` where what was `typed` is not what the run has, and `unnamed`
 * where something is left to type, with the `flags` that do. `stored`: the manifest lies in this machine's own data folder.
 */
export function requireNamed({ id, version, options }: Stated, typed: Options, stored: boolean): void {
  if (!sourceOf(id).inPython) return
  const own = isOwnTask(id, version)
  const unnamed = (why: string): GrapevineError => {
    const flags = { env: own ? wordsOfVersion(version) : id, set: setsOfOptions(options, true) }
    return new GrapevineError('unnamed', 'local', why, { id, version, flags })
  }
  if (own && !isOwnTask(id, taskOf(id)?.version ?? GYMNASIUM_VERSION)) {
    throw unnamed(`its environment ${id} is a custom one${stored ? ', and a run does not store its code' : " of the run's creator"}.`)
  }
  const theirs = shared(options)
  for (const [name, ours] of Object.entries(manifestOptions(id, typed))) {
    if (!(name in theirs)) throw differs(id, name, 'is not set in this run; leave it out')
    // Earlier versions wrote paths as they were, and later digests of bytes as they were.
    const isTheirs = (value: unknown) => sameButOffsets(value, theirs[name])
    const earlier = (form: number) => shown(typed[name] as Argument, form)
    if (isTheirs(ours) || isTheirs(typed[name]) || Array.from({ length: EARLIER_FORMS }).some((_, form) => isTheirs(earlier(form))))
      continue
    const file = isDigest(ours) ? `: ${typed[name]} differs from the run's copy` : ''
    throw differs(id, name, `is ${JSON.stringify(theirs[name])} in this run and ${JSON.stringify(ours)} here${file}`)
  }
  const isTaken = (value: unknown) => (stored ? !isDigest(value) : !own && isHarmless(value as Argument))
  const untyped = Object.keys(theirs).filter((name) => !OURS.includes(name) && !(name in typed) && !isTaken(theirs[name]))
  if (untyped.length > 0)
    throw unnamed(`${untyped.join(' and ')} of ${id} must be given here: the arguments of a run are compared, and not followed.`)
}

/**
 * What is left of an export's options for an environment that the user named, where that or the one of training is custom: only Grapevine's own. An
 * export's arguments never reach custom code, which may hold its own, as an instance does. null: neither is custom.
 */
export function optionsForNamed({ id, version, options }: Stated): Options | null {
  if (!isOwnTask(id, version) && !isOwnTask(id, taskOf(id)?.version ?? GYMNASIUM_VERSION)) return null
  return Object.fromEntries(Object.entries(options).filter(([name]) => OURS.includes(name)))
}

function differs(id: string, name: string, how: string): GrapevineError {
  return new GrapevineError('option', 'local', `Option "${name}" of ${id} ${how}.`, { id, option: name })
}

/** The same, but for files, which are told by what they hold. */
function shown(value: Argument, earlierForm?: number): Argument {
  return mapFiles(value, (_, digest) => digest, earlierForm)
}

/** The options with what `change` makes of each path that the manifest has as a digest. */
export function withFileArguments(options: Options, change: (path: string) => string): Options {
  return { ...options, ...(mapFiles(shared(options) as Argument, change) as Options) }
}

function mapFiles(value: Argument, change: (path: string, digest: string) => string, earlierForm?: number): Argument {
  if (Array.isArray(value)) return value.map((one) => mapFiles(one, change, earlierForm))
  if (value !== null && typeof value === 'object')
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapFiles(one, change, earlierForm)]))
  const digest = typeof value === 'string' && /[./\\]/.test(value) ? digestOf(value, earlierForm) : null
  return digest === null ? value : change(value as string, digest)
}

/** null: no file has this name here, or none that a task reads its settings from. */
function digestOf(path: string, earlierForm?: number): string | null {
  try {
    const found = statSync(path)
    if (!found.isFile() || found.size > FILE_ARGUMENT_BYTES_MAX) return null
    return `sha256:${argumentDigest(path, earlierForm)}`
  } catch {
    return null
  }
}

function isDigest(value: unknown): boolean {
  return typeof value === 'string' && value.startsWith('sha256:')
}

/** Numbers and plain words name nothing on a machine: no path, no class, no address. */
function isHarmless(value: Argument): boolean {
  if (value !== null && typeof value === 'object') return Object.entries(value).every(([name, one]) => isHarmless(name) && isHarmless(one))
  return typeof value !== 'string' || /^[\w +-]*$/.test(value)
}
