/**
 * Python has two kinds of value that JSON lacks: whole floats and tuples. In options, manifests and requests to the bridge, each is a map
 * with a single key, which the bridge's kinds.py turns back into Python's value. JSON also lacks keys that are not texts, which are
 * written behind a prefix. An environment that is not in Python gets none of these.
 */
import { parsedJson } from '../../../util/json.ts'

/** The keys contain a space, so they cannot clash with a keyword argument. */
const FLOAT = 'python float'
const TUPLE = 'python tuple'
const KEY = 'python key '

export function floatOf(value: number): Argument {
  return Number.isInteger(value) ? { [FLOAT]: value } : value
}

export function tupleOf(items: readonly Argument[]): Argument {
  return { [TUPLE]: items }
}

/** The name under which a map holds the dictionary's `key`. */
export function nameOfKey(key: unknown): string {
  return typeof key === 'string' ? key : KEY + JSON.stringify(key)
}

/** The inverse of `nameOfKey`. */
export function keyNamed(name: string): unknown {
  const key = name.startsWith(KEY) ? parsedJson(name.slice(KEY.length)) : undefined
  return key === undefined ? name : key
}

/** The number, if `value` is a whole float. */
export function floatIn(value: unknown): number | undefined {
  return isMap(value) && typeof value[FLOAT] === 'number' ? value[FLOAT] : undefined
}

/** The items, if `value` is a tuple. */
export function itemsIn(value: unknown): readonly Argument[] | undefined {
  return isMap(value) && Array.isArray(value[TUPLE]) ? value[TUPLE] : undefined
}

/** Whether `value` is a plain object. A program may pass any other object as an option, and that is never looked into. */
export function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && [Object.prototype, null].includes(Object.getPrototypeOf(value))
}

/** `value` with numbers for its whole floats, lists for its tuples, and texts for all keys. */
export function withoutKinds<Value>(value: Value): Value {
  const plain = floatIn(value) ?? itemsIn(value) ?? value
  if (Array.isArray(plain)) return plain.map(withoutKinds) as Value
  if (!isMap(plain)) return plain as Value
  return Object.fromEntries(Object.entries(plain).map(([name, one]) => [withoutKinds(keyNamed(name)), withoutKinds(one)])) as Value
}

/** Applies `change` to `typed` and `stored` side by side, and then to the parts that they have in common. Returns the changed `typed`. */
export function mapBeside(typed: unknown, stored: unknown, change: (typed: unknown, stored: unknown) => unknown): unknown {
  const value = change(typed, stored)
  if (Array.isArray(value) && Array.isArray(stored)) return value.map((one, i) => mapBeside(one, stored[i], change))
  if (!isMap(value) || !isMap(stored)) return value
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapBeside(one, stored[name], change)]))
}

/** A JSON value. */
export type Argument = string | number | boolean | null | readonly Argument[] | { readonly [name: string]: Argument }
