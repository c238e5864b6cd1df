/** The forms in which the library takes an environment, and how each becomes a value of `--env` with its options. */
import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import type { AnyEnvironment } from '../envs/module/declared.ts'
import { type Exported, moduleParts } from '../envs/module/module.ts'
import { isModuleLiteral, readArguments } from '../envs/python/tasks/arguments.ts'
import { registeredEntry } from '../envs/registry.ts'
import { namedSource } from '../envs/source.ts'
import type { Source } from '../platform/node/modules/remote/owner.ts'
import { earlyAssignments } from '../settings/assignments.ts'
import { usageError } from '../util/errors.ts'
import { sha256Hex } from '../util/sha256.ts'
import { writtenSource } from './written-source.ts'

/**
 * A class, a function that creates an instance, or an object with such a `make`. Each may be asynchronous, and gets the environment's
 * options. A text is an id, or the path of a .ts, .js or .py file.
 */
export type EnvironmentLike<Env = AnyEnvironment> =
  | (new (
      options: never,
    ) => Env)
  | ((options: never) => Env | PromiseLike<Env>)
  | { make(options: never): Env | PromiseLike<Env> }
  | string
  | URL

export type Kwargs = Readonly<Record<string, unknown>>

/** An environment for another thread. */
export type Named = {
  /** Fit for the name of a folder. */
  readonly name: string
  /** The options as `NAME=VALUE`, for `--set env.`. */
  readonly options: readonly string[]
} & ({ readonly flag: string } | { readonly lent: Source })

/** Whether only this thread can create the environment. */
export function livesHere(env: unknown): boolean {
  return typeof env === 'string' ? registeredEntry(env) !== undefined : !(env instanceof URL)
}

/** Whether `env` is the id of an environment that needs no loading. */
export function isId(env: unknown): env is string {
  return typeof env === 'string' && (registeredEntry(env) !== undefined || [undefined, 'python-id'].includes(namedSource(env)?.kind))
}

/** Options that a setting can hold stay visible in the run. A class or function gets the others directly. Throws `usage`. */
export function named(env: unknown, kwargs: Kwargs = {}, keyword = 'envKwargs'): Named {
  if (typeof kwargs !== 'object' || kwargs === null || Array.isArray(kwargs))
    throw usageError(`${keyword} must be an object with the environment's options, such as { size: 10 }.`)
  const given = Object.entries(kwargs).filter(([, value]) => value !== undefined)
  if (livesHere(env)) {
    const { name, exported, ...versions } = sourceOf(env)
    const bound = Object.fromEntries(given.filter((option) => !travels(option)))
    const { make, ...parts } = moduleParts(name, exported)
    const lent = { name, ...versions, files: [], exported: { ...parts, make: (options: Exported) => make({ ...options, ...bound }) } }
    return { name: name.replace(/[:/]/g, '-'), lent, options: given.filter(travels).map(written) }
  }
  const text = env instanceof URL || String(env).startsWith('file:') ? fileURLToPath(env as URL | string) : String(env)
  const flag = isId(text) ? text : resolve(text)
  if (!isId(text) && !existsSync(flag)) throw usageError(`There is no file ${flag}; give the environment's file, its class, or an id.`)
  const name = basename(flag, isId(text) ? '' : /\.\w+$/.exec(flag)?.[0]).replace(/[^\w.-]/g, '-')
  // Python reads each value as a literal, so that a text stays one even where it looks like a number.
  if (namedSource(flag)?.inPython) return { name, flag, options: given.map(([key, value]) => `${key}=${JSON.stringify(value)}`) }
  const [stuck] = given.find((option) => !travels(option)) ?? []
  if (stuck === undefined) return { name, flag, options: given.map(written) }
  throw usageError(
    `${keyword}.${stuck} cannot reach ${basename(flag)}, whose options are numbers, true, false, null, and text that looks like none of those; let the file load the value itself, or give the environment's class.`,
  )
}

function written([name, value]: readonly [string, unknown]): string {
  return `${name}=${typeof value === 'object' && value !== null ? '' : isModuleLiteral(value) ? JSON.stringify(value) : String(value)}`
}

/** Whether the option comes back unchanged from the text of a setting. */
export function travels(option: readonly [string, unknown]): boolean {
  return isDeepStrictEqual(readArguments(earlyAssignments([[`env.${written(option)}`]]), false), { [`env.${option[0]}`]: option[1] })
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
  // With the ending, a class that is named like a built-in environment does not get its preset.
  const members = typeof env === 'function' ? Object.assign({}, ...ancestry(env).reverse(), { default: env }) : (env as Exported)
  const exported = { ...members, id: id ?? `${name}-env-v0` }
  const code = [env, make].flatMap(ancestry)
  return { name, exported, version: versionOf(code.map(writtenSource)), earlierVersion: versionOf(code.map(String)) }
}

function versionOf(texts: readonly string[]): string {
  return sha256Hex(new TextEncoder().encode(texts.join('\n').replaceAll('\r\n', '\n'))).slice(0, 12)
}

/** A function, or a class and those that it extends. */
function ancestry(value: unknown): object[] {
  return typeof value === 'function' && value !== Function.prototype ? [value, ...ancestry(Object.getPrototypeOf(value))] : []
}
