/**
 * Handles the arguments of Python environments between the user, the run's manifest (its shared settings, which another peer may have
 * written) and Python.
 *
 * Machine-specific options never enter the manifest. An argument from a manifest reaches Python only if it is harmless: a number or plain
 * word for a Gymnasium id. Every other argument (a path, a class name, any argument of a custom environment) must be typed by each
 * participant, and is only compared with the manifest. So must a private argument in any language (envs/identity/privacy).
 */

import { statSync } from 'node:fs'
import { GrapevineError } from '../../../util/errors.ts'
import { withoutFitOptions } from '../../contract/options/fit.ts'
import { indexedOptions, isIndex } from '../../contract/options/indexed.ts'
import { ONE_AGENT } from '../../contract/options/internal.ts'
import { MAX_ROWS_OPTION } from '../../contract/options/max-rows.ts'
import type { Options } from '../../contract/options/options.ts'
import { rangesOf } from '../../contract/options/ranges.ts'
import { TRIAL_EPISODES } from '../../contract/options/trials.ts'
import { FILE_ARGUMENT_BYTES_MAX } from '../files/limits.ts'
import { argumentDigest, isOutput } from '../files/listing.ts'
import {
  isDigest,
  isPlainText,
  isSameArgument,
  isSeal,
  LOCAL_OPTIONS,
  privateOptions,
  type Stated,
  sealedNames,
} from '../privacy/arguments.ts'
import { GYMNASIUM_VERSION, isOwnTask, taskOf, wordsOfVersion } from '../python-names.ts'
import { sourceOf } from '../source.ts'
import type { Argument } from './kinds.ts'
import { isMap, keyNamed, withoutKinds } from './kinds.ts'
import { assignedText, isModuleLiteral, readLiteral } from './literals.ts'
import { asStoredRead, isStoredForm } from './upgrade-arguments.ts'

/** Options that Grapevine handles itself, and never passes to the environment. */
export const GRAPEVINE_OPTIONS = ['maxEpisodeSteps', TRIAL_EPISODES, MAX_ROWS_OPTION]

/**
 * Parses the option values that the user typed as Python literals. If `inPython` is false, only the values that `isModuleLiteral` accepts
 * are parsed. Only the arguments that reach Python keep their kinds.
 */
export function readArguments(options: Options, inPython = true): Options {
  const read = (value: unknown) => (typeof value === 'string' && (inPython || isModuleLiteral(value)) ? readLiteral(value) : value)
  const keepsKinds = (name: string) => inPython && ![...GRAPEVINE_OPTIONS, ...LOCAL_OPTIONS, 'max_episode_steps'].includes(name)
  const entries = Object.entries(options).map(([name, value]) => {
    const parsed = read(value)
    return [name, keepsKinds(name) || parsed === value ? parsed : withoutKinds(parsed)]
  })
  return Object.fromEntries(entries)
}

/** The options as a run's manifest stores them: without machine-specific options, and with digests in place of file paths. */
export function manifestOptions(id: string, { [ONE_AGENT]: _, ...given }: Options): Options {
  const options = withoutFitOptions(given)
  if (!sourceOf(id).inPython) return options
  return Object.fromEntries(Object.entries(withoutLocalOptions(options)).map(([name, value]) => [name, withDigests(value as Argument)]))
}

/** Like `manifestOptions`, but an option gets the value from the stored options `trained` if that is a form of the same value. */
export function comparableOptions(trained: Options, id: string, typed: Options): Options {
  const options = asStoredRead(trained, typed)
  const entries = Object.entries(manifestOptions(id, options)).map(([name, value]) => {
    const forms = {
      typed: options[name],
      isOutputFile: () => isOutput(String(value)) && digestOf(String(value)) !== null,
      withRawDigests: (form: number) => withDigests(options[name] as Argument, form),
      readStored: (inPython: boolean) => readArguments(trained, inPython)[name],
    }
    const isSame = isSameArgument(name, value, trained[name]) || isStoredForm(id, [name, trained[name]], value, forms)
    return [name, isSame ? trained[name] : value]
  })
  return Object.fromEntries(entries)
}

function withoutLocalOptions(options: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !LOCAL_OPTIONS.includes(name)))
}

/** Whether a manifest's options include values that every participant has to type. */
export function needsTyping(options: Options): boolean {
  return Object.values(withoutLocalOptions(options)).some((value) => !isHarmless(value as Argument))
}

/**
 * The `--set` values that give the same options on another machine. If `foreign` (the options came from another peer), any value that could
 * name something on a machine is replaced by a placeholder.
 */
export function setsOfOptions(options: Options, foreign: boolean, inPython: boolean): string[] {
  const names = Object.entries(withoutLocalOptions(options)).filter(
    ([name]) => /^\w+$/.test(name) && (!GRAPEVINE_OPTIONS.includes(name) || !foreign),
  )
  return names.map(([name, value]) => {
    const open = foreign && !isIndex(value) && !(isHarmless(value as Argument) && /^\S*$/.test(String(withoutKinds(value))))
    return `env.${name}=${open ? (isDigest(value) ? 'FILE' : 'VALUE') : assignedText(value, inPython)}`
  })
}

/**
 * The options for creating a manifest's environment on this machine. `typed` has the options that the user gave, which the caller has
 * already compared with the manifest. A non-Python environment gets the manifest's options, plus three kinds that may differ from
 * them: ranges for domain randomisation, the offsets N in `{index+N}`, which number the instances, and the paths of a moved project.
 */
export function optionsHere({ id, options }: Stated, typed: Options): Options {
  if (sourceOf(id).inPython) return { ...withoutLocalOptions(options), ...asStoredRead(options, typed) }
  return { ...options, ...rangesOf(typed), ...asStoredRead(options, { ...indexedOptions(typed), ...pathOptions(typed) }) }
}

/** Whether `value` is an absolute path, on Windows or elsewhere. */
export function isAbsolutePath(value: unknown): value is string {
  return typeof value === 'string' && /^([A-Za-z]:)?[/\\]/.test(value)
}

/** The options that hold an absolute path. */
export function pathOptions(options: Options): Options {
  const hasPath = (value: unknown): boolean =>
    isAbsolutePath(value) || ((Array.isArray(value) || isMap(value)) && Object.values(value).some(hasPath))
  return Object.fromEntries(Object.entries(options).filter(([, value]) => hasPath(value)))
}

/**
 * Ensures that only the local user, never another peer, names what is loaded on this machine. Throws `unnamed`, with the needed
 * `flags`, if the user still has to type something. `stored` is true if the manifest comes from this machine's own data folder.
 */
export function requireNamed({ id, version, options }: Stated, typed: Options, stored: boolean): void {
  const own = isOwnTask(id, version)
  const unnamed = (why: string): GrapevineError => {
    const { inPython } = sourceOf(id)
    // A JavaScript environment takes its public options from the manifest, and a data folder has kept the private ones.
    const kept = stored ? privateOptions({ id, version, options }) : {}
    const names = inPython ? Object.keys(options).filter((name) => !(name in kept)) : sealedNames(options)
    const needed = Object.fromEntries(names.map((name) => [name, options[name]]))
    const flags = { env: own ? wordsOfVersion(version) : inPython ? id : undefined, set: setsOfOptions(needed, true, inPython) }
    return new GrapevineError('unnamed', 'local', why, { id, version, flags })
  }
  if (own && !isOwnTask(id, taskOf(id)?.version ?? GYMNASIUM_VERSION)) {
    throw unnamed(`its environment ${id} is a custom one${stored ? ', and a run does not store its code' : " of the run's creator"}.`)
  }
  const untyped = untypedOptions({ id, version, options }, typed, stored)
  const why = untyped.every((name) => isSeal(options[name]))
    ? "text arguments are private, and stay on their user's machines"
    : 'the arguments of a run are compared, and not followed'
  if (untyped.length > 0) throw unnamed(`${untyped.join(' and ')} of ${id} must be given here: ${why}.`)
}

/** The names of an environment's arguments that the user still has to type. The parameters are those of `requireNamed`. */
export function untypedOptions({ id, version, options }: Stated, typed: Options, stored: boolean): string[] {
  const theirs = withoutLocalOptions(options)
  const isFollowed = (value: unknown) => (stored ? !isDigest(value) : !isOwnTask(id, version) && isHarmless(value as Argument))
  const isTaken = (value: unknown) => !isSeal(value) && (!sourceOf(id).inPython || isFollowed(value))
  return Object.keys(theirs).filter((name) => !GRAPEVINE_OPTIONS.includes(name) && !(name in typed) && !isTaken(theirs[name]))
}

/** Replaces each path of an input file in `value` with the digest of the file's contents. */
function withDigests(value: Argument, rawForm?: number): Argument {
  return mapFiles(value, (_, digest) => digest, rawForm)
}

/** Applies `change` to each path in the options that a manifest would store as a digest. */
export function withFileArguments(options: Options, change: (path: string) => string): Options {
  return { ...options, ...(mapFiles(withoutLocalOptions(options) as Argument, change) as Options) }
}

function mapFiles(value: Argument, change: (path: string, digest: string) => string, rawForm?: number): Argument {
  if (Array.isArray(value)) return value.map((one) => mapFiles(one, change, rawForm))
  if (value !== null && typeof value === 'object')
    return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapFiles(one, change, rawForm)]))
  const digest = typeof value === 'string' && /[./\\]/.test(value) && !isOutput(value) ? digestOf(value, rawForm) : null
  return digest === null ? value : change(value as string, digest)
}

/** The digest of the file at `path`. Null if there is no such file, or it is larger than FILE_ARGUMENT_BYTES_MAX. */
function digestOf(path: string, rawForm?: number): string | null {
  try {
    const found = statSync(path)
    if (!found.isFile() || found.size > FILE_ARGUMENT_BYTES_MAX) return null
    return `sha256:${argumentDigest(path, rawForm)}`
  } catch {
    return null
  }
}

/** Whether `value` holds only numbers, booleans and plain words, which cannot name a path, a class or an address. */
function isHarmless(value: Argument): boolean {
  if (value !== null && typeof value === 'object')
    return Object.entries(value).every(([name, one]) => isHarmless(keyNamed(name) as Argument) && isHarmless(one))
  return typeof value !== 'string' || isPlainText(value)
}
