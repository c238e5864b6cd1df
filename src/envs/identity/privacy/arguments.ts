/**
 * Decides which arguments of an environment are private, and seals them. The text arguments of a custom environment may be passwords or
 * paths, so they stay on the user's machines. A manifest, an export, a record or a page holds a seal in their place: a salted, slow digest,
 * with which a peer that has the text can prove that it is the same. Numbers and booleans are public.
 *
 * Inside a process the arguments are plain. Whatever passes them to the outside calls `withSeals` first, and free text goes through text.ts.
 */

import { sha256Hex, slowDigestHex } from '../../../util/sha256.ts'
import { BUILTIN } from '../../builtin/catalogue.ts'
import { FIT_OPTIONS } from '../../contract/options/fit.ts'
import { isIndex, sameButOffsets, withoutOffsets } from '../../contract/options/indexed.ts'
import type { Options } from '../../contract/options/options.ts'
import { keyNamed } from '../arguments/kinds.ts'
import { isOwnTask } from '../python-names.ts'
import { sourceOf } from '../source.ts'

/** The id, version and options of an environment, as a run's manifest states them. */
export interface Stated {
  readonly id: string
  readonly version: string
  readonly options: Options
}

/** The options of `--set env.NAME` that are specific to each machine. */
export const LOCAL_OPTIONS: readonly string[] = ['python', 'processes', 'startTimeoutMs', 'stepTimeoutMs']

/** A seal has a salt of 8 bytes and a digest of 16, both in hex. */
const SEAL = /^private:([0-9a-f]{16}):[0-9a-f]{32}$/

export function isSeal(value: unknown): value is string {
  return typeof value === 'string' && SEAL.test(value)
}

/** Whether `value` is the digest that stands for a file argument of a Python environment. */
export function isDigest(value: unknown): boolean {
  return typeof value === 'string' && /^sha256:[0-9a-f]+$/.test(value)
}

/** Whether `text` is made of plain words, which cannot name a path, a class or an address. */
export function isPlainText(text: string): boolean {
  return /^[\w +-]*$/.test(text)
}

/** The texts within an argument. The keys of a map count as names, unless they are more than plain words. */
export function textsIn(value: unknown): string[] {
  if (typeof value === 'string') return value === '' || isIndex(value) || isDigest(value) || isSeal(value) ? [] : [value]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, inner]) => [
    ...textsIn(keyNamed(name)).filter((key) => !isPlainText(key)),
    ...textsIn(inner),
  ])
}

/**
 * The private options of an environment. A built-in environment has none. For a plain Gymnasium id, plain words such as `map_name=8x8` are
 * public, because peers create that environment from the manifest alone.
 */
export function privateOptions({ id, version, options }: Stated): Options {
  const { kind, inPython } = sourceOf(id)
  // A custom environment may have the id of a built-in one, which a process that only reads the run cannot know from that id.
  if (kind === 'builtin' && BUILTIN.some((spec) => spec.id === id && spec.version === version)) return {}
  const isCustom = !inPython || isOwnTask(id, version)
  const isOfGrapevine = (name: string) => FIT_OPTIONS.includes(name) || (inPython && LOCAL_OPTIONS.includes(name))
  const isPrivate = (value: unknown) => textsIn(value).some((text) => isCustom || !isPlainText(text))
  return Object.fromEntries(Object.entries(options).filter(([name, value]) => !isOfGrapevine(name) && isPrivate(value)))
}

/** Returns `environment` with a seal in place of each private option. The salt is derived from `occasion`, such as a run's nonce. */
function sealed<Environment extends Stated>(environment: Environment, occasion: string): Environment {
  const seals = Object.entries(privateOptions(environment)).map(([name, value]) => [name, sealWith(name, value, occasion)])
  return seals.length === 0 ? environment : { ...environment, options: { ...environment.options, ...Object.fromEntries(seals) } }
}

/** Returns a manifest, or the facts of a policy, with its environment sealed. The run of a custom training loop has no environment. */
export function withSeals<Holder extends { readonly environment?: Stated | undefined }>(holder: Holder, occasion: string): Holder {
  return holder.environment === undefined ? holder : { ...holder, environment: sealed(holder.environment, occasion) }
}

/** The names of the options that are still sealed. */
export function sealedNames(options: Options): string[] {
  return Object.keys(options).filter((name) => isSeal(options[name]))
}

/** Whether two values of the argument `name` are the same. Either may be a seal, and the offsets of `{index+N}` may differ. */
export function isSameArgument(name: string, one: unknown, other: unknown): boolean {
  const opens = (seal: unknown, value: unknown) =>
    isSeal(seal) && value !== undefined && !isSeal(value) && sealOf(name, value, SEAL.exec(seal)![1]!) === seal
  return sameButOffsets(one, other) || opens(one, other) || opens(other, one)
}

/** The seal of one argument, with the salt that `occasion` gives. */
export function sealWith(name: string, value: unknown, occasion: string): string {
  return sealOf(name, value, sha256Hex(new TextEncoder().encode(occasion)).slice(0, 16))
}

/** The seals that this thread has computed, by salt and content. Each takes about a tenth of a second. */
const computed = new Map<string, string>()

function sealOf(name: string, value: unknown, salt: string): string {
  const content = `${name}=${withoutOffsets(value)}`
  const seal = computed.get(salt + content) ?? `private:${salt}:${slowDigestHex(content, salt)}`
  computed.set(salt + content, seal)
  return seal
}
