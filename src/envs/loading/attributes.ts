/**
 * Applies a training callback's `setAttr` and `envMethod` calls to the instances of a JavaScript environment. The calls arrive through a
 * JSON file, in the format that the Python bridge reads too (attributes.py). For each name, the file holds the number of calls so far and
 * the last value. A method's name ends with `()`, and it also has the values of its earlier calls while those are few.
 */
import { readFileSync, statSync } from 'node:fs'
import { GrapevineError } from '../../util/errors.ts'
import { NOTES_VARIABLE, noteAttributes } from '../host/notes.ts'
import { ATTRIBUTES_FILE } from '../identity/attributes.ts'
import { DATA_MEMBERS, methodsOf } from '../javascript/adapting/members.ts'
import { isPromise } from '../javascript/adapting/promises.ts'

/**
 * The string key that replaces the symbol ATTRIBUTES_FILE in options sent to another thread. No user's option can have this name, because
 * `=` ends a name on the command line.
 */
const ATTRIBUTES_OPTION = '=attributes'

export const METHOD = '()'

/** An instance takes new values before its next reset, or after this many steps of an episode that does not end. */
const PATIENCE_STEPS = 1_000

/**
 * The shortest time between two checks of the file, in milliseconds. Checking at every reset would be slow, because an episode may take
 * only microseconds.
 */
const LOOK_EVERY_MS = 20

export type Attributes = Readonly<Record<string, readonly [calls: number, value: unknown, earlier?: readonly unknown[]]>>

type Options = Readonly<Record<PropertyKey, unknown>>
type Instance = Record<string, (...args: unknown[]) => unknown>

/** Prepares the options for a message to another thread. Messages drop symbol keys, so the file's path moves to a string key. */
export function portable({ [ATTRIBUTES_FILE]: path, ...options }: Options): Options {
  return path === undefined ? options : { ...options, [ATTRIBUTES_OPTION]: path }
}

/**
 * Wraps `make` so that its instances apply the attributes file, if their options name such a file. The first instance that steps writes the
 * names of its attributes and methods to the notes folder `notes` (notes.ts).
 */
export function followingAttributes<Made>(
  make: (options: Options) => Made,
  notes = process.env[NOTES_VARIABLE],
): (options: Options) => Made {
  let isNoted = notes === undefined
  const note = (own: object): void => {
    if (!isNoted) noteAttributes(notes!, namesOf(own))
    isNoted = true
  }
  return ({ [ATTRIBUTES_FILE]: local, [ATTRIBUTES_OPTION]: path = local, ...options }) => {
    const made = make(options)
    if (typeof path !== 'string') return made
    return (isPromise(made) ? made.then((own) => following(own, path, note)) : following(made, path, note)) as Made
  }
}

/** Reads the attributes file. Returns no attributes if the file cannot be read, and throws `attributes` if it is not valid JSON. */
export function readAttributes(path: string): Attributes {
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch (error) {
    if (!(error instanceof SyntaxError)) return {}
    throw new GrapevineError(
      'attributes',
      'local',
      `The values of setAttr in ${path} are damaged; delete that file to continue without them.`,
    )
  }
}

/**
 * Encodes plain data as attributes.py does: an array becomes `['list', items]`, and an object `['dict', entries]`. For any other value,
 * throws a TypeError whose message describes that value.
 */
export function encoded(value: unknown): unknown {
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) return value
  if (Array.isArray(value)) return ['list', value.map(encoded)]
  if (typeof value !== 'object' || Object.getPrototypeOf(value) !== Object.prototype)
    throw new TypeError(
      typeof value === 'object' ? `a ${value.constructor?.name}` : typeof value === 'function' ? 'a function' : String(value),
    )
  return ['dict', Object.entries(value).map(encoded)]
}

export function decoded(value: unknown): unknown {
  if (!Array.isArray(value)) return value
  const [kind, items] = value as [string, unknown[]]
  if (kind === 'array') return items
  return kind === 'dict' ? Object.fromEntries(items.map(decoded) as [string, unknown][]) : items.map(decoded)
}

const files = new Map<string, { readonly lookedAtMs: number; readonly stamp: string; readonly values: Attributes }>()

/** The file's attributes, from a cache that is checked every LOOK_EVERY_MS. The result is the same object until the file changes. */
function latest(path: string): Attributes {
  const [known, lookedAtMs] = [files.get(path), performance.now()]
  if (known !== undefined && lookedAtMs - known.lookedAtMs < LOOK_EVERY_MS) return known.values
  const { ino, mtimeMs, size } = statSync(path, { throwIfNoEntry: false }) ?? {}
  const stamp = `${ino} ${mtimeMs} ${size}`
  const values = stamp === known?.stamp ? known.values : readAttributes(path)
  files.set(path, { lookedAtMs, stamp, values })
  return values
}

/**
 * Wraps the instance `made` so that it applies new values from the file at `path` before a reset, or after PATIENCE_STEPS steps. The user's
 * object is not modified, except by the values that the user sets.
 */
function following(made: unknown, path: string, note: (own: object) => void): unknown {
  if (typeof made !== 'object' || made === null) return made
  const own = made as Instance
  let given: Attributes = {}
  let steps = 0
  const applyThen = (call: () => unknown): unknown => {
    const [before, values] = [given, latest(path)]
    steps = 0
    given = values
    if (values === before) return call()
    const due = Object.entries(values).flatMap(([name, [calls, last, earlier = []]]) => {
      const missed = calls - (before[name]?.[0] ?? 0)
      return missed === 0 ? [] : [...earlier, last].slice(-Math.max(1, missed)).map((value) => [name, value] as const)
    })
    // Calls may build on each other, so each waits for the one before it.
    const applyFrom = (first: number): unknown => {
      for (const [i, [name, value]] of due.slice(first).entries()) {
        const returned = applyAttribute(own, name, decoded(value))
        if (isPromise(returned)) return returned.then(() => applyFrom(first + i + 1))
      }
      return call()
    }
    return applyFrom(0)
  }
  const methods = Object.fromEntries(methodsOf(own).map((name) => [name, own[name]!.bind(own)]))
  const { reset, step } = methods
  return {
    ...Object.fromEntries(DATA_MEMBERS.map((name) => [name, own[name]])),
    ...methods,
    ...(reset && { reset: (options: unknown) => applyThen(() => reset(options)) }),
    ...(step && {
      step(action: unknown) {
        // The names are read after a reset, which may create attributes.
        note(own)
        return ++steps < PATIENCE_STEPS ? step(action) : applyThen(() => step(action))
      },
    }),
  }
}

function applyAttribute(own: Instance, name: string, value: unknown): unknown {
  if (!name.endsWith(METHOD)) return void Object.assign(own, { [name]: value })
  // Only Python's `env_method` has keyword arguments.
  const [args, keywords] = value as [unknown[], object]
  return own[name.slice(0, -METHOD.length)]!(...args, ...(Object.keys(keywords).length === 0 ? [] : [keywords]))
}

/** The names of the object's writable attributes and of its methods, including inherited ones. A method's name ends with METHOD. */
function namesOf(own: object | null): string[] {
  if (own === null || own === Object.prototype) return []
  const names = Object.entries(Object.getOwnPropertyDescriptors(own)).flatMap(([name, { value, writable, set }]) => {
    if (typeof value === 'function') return name === 'constructor' ? [] : [name + METHOD]
    return writable || set ? [name] : []
  })
  return [...names, ...namesOf(Object.getPrototypeOf(own))]
}
