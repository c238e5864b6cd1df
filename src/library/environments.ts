/** The forms in which the library takes an environment, and how each form becomes a value of `--env` with its options. */

import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import type { AnyEnvironment } from '../envs/contract/declared.ts'
import { readArguments } from '../envs/identity/arguments/arguments.ts'
import { isModuleLiteral, isScalarText, isZeroPadded } from '../envs/identity/arguments/literals.ts'
import { moduleVersion } from '../envs/identity/module-version.ts'
import { namedSource } from '../envs/identity/source.ts'
import { ownOptions, passesOptionsOn, unnamedOptions } from '../envs/loading/misspelt.ts'
import { type Exported, moduleParts } from '../envs/loading/register.ts'
import type { Source } from '../envs/loading/remote/owner.ts'
import { registeredEntry } from '../envs/registry.ts'
import { earlyAssignments } from '../settings/assignments.ts'
import { usageError } from '../util/errors.ts'
import { acceptedIn, applyFinding } from '../util/findings/apply.ts'
import { sha256Hex } from '../util/sha256.ts'
import { originOf } from './origin.ts'
import { usedModules } from './used-modules.ts'
import { writtenSource } from './written-source.ts'

/**
 * An environment, given as a class, as a function that creates an instance, or as an object whose method `make` creates an instance. The
 * function may be asynchronous, and gets the environment's options. A string is an id, or the path of a .ts, .js or .py file.
 */
export type EnvironmentLike<Env = AnyEnvironment, Options = never> =
  | (new (
      options: Options,
    ) => Env)
  | ((options: Options) => Env | PromiseLike<Env>)
  | { make(options: Options): Env | PromiseLike<Env> }
  | string
  | URL

export type Kwargs = Readonly<Record<string, unknown>>

/**
 * The `envKwargs` of an environment whose constructor or `make` takes `Options`. Only the names are checked, and only if the type lists
 * some. Grapevine itself reads the options of a time limit, of trials and of a Sequence.
 */
export type KwargsFor<Options> = [NamesIn<Options>] extends [never]
  ? Kwargs
  : { readonly [Name in NamesIn<Options> | 'maxEpisodeSteps' | 'trialEpisodes' | 'sequenceMaxRows']?: unknown }

type NamesIn<Options> = Options extends object ? keyof Options : never

/**
 * An environment in a form that another thread can use. It has either `flag`, the value of `--env` from which that thread loads it, or
 * `lent`, the code that stays in the program's thread and is called from the other thread.
 */
export type Named = {
  /** The environment's name, which is safe to use in the name of a folder. */
  readonly name: string
  /** The options as `NAME=VALUE`, for `--set env.`. */
  readonly options: readonly string[]
} & ({ readonly flag: string } | { readonly lent: Source })

/** Whether only the program's thread can create the environment, as for a class, a function or an id from `registerEnv`. */
export function livesHere(env: unknown): boolean {
  return typeof env === 'string' ? registeredEntry(env) !== undefined : !(env instanceof URL)
}

/** Whether `env` is the id of an environment that needs no loading. */
export function isId(env: unknown): env is string {
  return typeof env === 'string' && (registeredEntry(env) !== undefined || [undefined, 'python-id'].includes(namedSource(env)?.kind))
}

/**
 * Converts an environment and its options `kwargs` to a `Named`. Options that `--set` can express become settings of the run, and a class
 * or function gets the other options directly. `keyword` names the options in error messages. Throws `usage`.
 */
export function named(env: unknown, kwargs: Kwargs = {}, keyword = 'envKwargs'): Named {
  if (typeof kwargs !== 'object' || kwargs === null || Array.isArray(kwargs))
    throw usageError(`${keyword} must be an object with the environment's options, such as { size: 10 }.`)
  const given = Object.entries(kwargs).filter(([, value]) => value !== undefined)
  if (livesHere(env)) {
    const { name, exported, ...versions } = sourceOf(env)
    // A text such as "007" could travel, but the versions of stored runs depend on its being bound.
    const sent = given.filter((option) => travels(option) && !isZeroPadded(option[1]))
    const bound = Object.fromEntries(given.filter((option) => !sent.includes(option)))
    const { make, ...parts } = moduleParts(name, exported)
    const lent = {
      name,
      ...versions,
      origin: originOf(env, Object.keys(bound)),
      files: [],
      bound,
      exported: { ...parts, make: (options: Exported) => make({ ...options, ...bound }) },
    }
    return { name: name.replace(/[:/]/g, '-'), lent, options: sent.map(optionText) }
  }
  const text = env instanceof URL || String(env).startsWith('file:') ? fileURLToPath(env as URL | string) : String(env)
  const flag = isId(text) ? text : resolve(text)
  if (!isId(text) && !existsSync(flag)) throw usageError(`There is no file ${flag}; give the environment's file, its class, or an id.`)
  const name = basename(flag, isId(text) ? '' : /\.\w+$/.exec(flag)?.[0]).replace(/[^\w.-]/g, '-')
  // Write each value as a literal for Python, so that a string stays a string even if it looks like a number.
  if (namedSource(flag)?.inPython) return { name, flag, options: given.map(([key, value]) => `${key}=${JSON.stringify(value)}`) }
  const [stuck] = given.find((option) => !travels(option)) ?? []
  if (stuck === undefined) return { name, flag, options: given.map(optionText) }
  throw usageError(
    `${keyword}.${stuck} cannot reach ${basename(flag)}, whose options are numbers, true, false, null, and text that looks like none of those; let the file load the value itself, or give the environment's class.`,
  )
}

/** A sentence for each of the `kwargs` that a class or function of the program cannot read. The daemon examines the options of a file. */
export function unreadKwargs(env: unknown, kwargs: Kwargs = {}): string[] {
  const names = ownOptions(kwargs).filter((name) => kwargs[name] !== undefined)
  if (names.length === 0 || !livesHere(env)) return []
  const { name, exported } = sourceOf(env)
  const texts = [...new Set([env, exported.make].flatMap(ancestry))].map(String)
  return texts.some(passesOptionsOn) ? [] : unnamedOptions(name, names, texts.join('\n'), 'never').map(({ message }) => message)
}

/** Throws `unread_option` for the first of `unreadKwargs`, unless the call's option `accept` has that code. */
export function requireReadKwargs(env: unknown, kwargs: Kwargs | undefined, accept: unknown): void {
  const warn = (code: string, message: string) => process.emitWarning(message, { code })
  for (const message of unreadKwargs(env, kwargs)) applyFinding('unread_option', message, { accepted: acceptedIn(accept) }, warn)
}

function optionText([name, value]: readonly [string, unknown]): string {
  // A text such as "7" or "true" gets no quotes, so a class gets it directly. The versions of stored runs depend on that.
  const isQuoted = isModuleLiteral(value) && (!isScalarText(value) || /^(True|False|None|-?\d{16,})$/.test(value))
  return `${name}=${typeof value === 'object' && value !== null ? '' : isQuoted ? JSON.stringify(value) : String(value)}`
}

/** Whether the option keeps its value when it is written as `--set env.NAME=VALUE` and parsed again. */
export function travels(option: readonly [string, unknown]): boolean {
  return isDeepStrictEqual(readArguments(earlyAssignments([[`env.${optionText(option)}`]]), false), { [`env.${option[0]}`]: option[1] })
}

function sourceOf(env: unknown): Omit<Source, 'files'> {
  if (typeof env === 'string') {
    const { version = '1', ...entry } = registeredEntry(env)!
    return { name: env, version, exported: { ...entry, id: env } }
  }
  const { make = env, step, id } = Object(env) as Exported
  if (typeof make !== 'function') {
    const creating = `() => new ${(Object(env) as object).constructor?.name.replace(/^Object$/, 'MyEnv')}()`
    if (typeof step === 'function') throw usageError(`Training needs several instances; give the class, or a function such as ${creating}.`)
    throw usageError(`An environment is a class, a function that creates one, an id such as "CartPole-v1", or a file, not ${String(env)}.`)
  }
  const name = (typeof env === 'function' ? env.name : '').replace(/[^\w]/g, '').slice(0, 80) || 'custom'
  // The id gets the suffix `-env-v0` below, so that a class with the name of a built-in environment does not get that environment's preset.
  const members = typeof env === 'function' ? Object.assign({}, ...ancestry(env).reverse(), { default: env }) : (env as Exported)
  const exported = { ...members, id: id ?? `${name}-env-v0` }
  const code = [env, make].flatMap(ancestry)
  const version = moduleVersion(versionOf(code.map(writtenSource)), [...new Set([...new Set(code)].flatMap(usedModules))])
  return { name, exported, version, loadedVersion: versionOf(code.map(String)) }
}

function versionOf(texts: readonly string[]): string {
  return sha256Hex(new TextEncoder().encode(texts.join('\n').replaceAll('\r\n', '\n'))).slice(0, 12)
}

/** Lists a function, or a class and all classes that it extends. The list is empty for any other value. */
function ancestry(value: unknown): object[] {
  return typeof value === 'function' && value !== Function.prototype ? [value, ...ancestry(Object.getPrototypeOf(value))] : []
}
