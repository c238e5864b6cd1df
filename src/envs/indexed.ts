/**
 * `{index}` and `{index+N}` in an environment's options, which become a number that is unique among the instances of a peer. A value that is nothing
 * else becomes a number; in longer text, also inside lists and maps, the digits take its place.
 */
import { assignment } from '../util/advice.ts'
import { GrapevineError } from '../util/errors.ts'
import { sortedJson } from '../util/sorted-json.ts'

type Options = Readonly<Record<string, unknown>>

/** As a pattern; its group is N. */
export const INDEX_PATTERN = String.raw`\{\s*index\s*(?:\+\s*(\d+)\s*)?\}`

const ANYWHERE = new RegExp(INDEX_PATTERN, 'g')
const WHOLE = new RegExp(`^${INDEX_PATTERN}$`)

export function hasIndex(value: unknown): boolean {
  if (typeof value === 'string') return value.search(ANYWHERE) >= 0
  return isData(value) && Object.values(value).some(hasIndex)
}

/** Whether it is one and nothing else, and so becomes a number. */
export function isIndex(value: unknown): boolean {
  return typeof value === 'string' && WHOLE.test(value)
}

/** The options that have one. */
export function indexedOptions(options: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => hasIndex(value)))
}

export function withIndex(options: Options, index: number): Options {
  return mapText(options, (text) => {
    const replaced = text.replace(ANYWHERE, (_, offset = '0') => String(index + Number(offset)))
    return WHOLE.test(text) ? Number(replaced) : replaced
  }) as Options
}

/** With every N larger by `more`: for another peer of the same machine. */
export function withOffset(options: Options, more: number): Options {
  if (more === 0) return options
  return mapText(options, (text) => text.replace(ANYWHERE, (_, offset = '0') => `{index+${Number(offset) + more}}`)) as Options
}

/** Whether two values differ in nothing but their N, which each peer may choose: two peers on one machine need other ports. */
export function sameButOffsets(a: unknown, b: unknown): boolean {
  const plain = (value: unknown) => sortedJson(mapText(value, (text) => text.replace(ANYWHERE, '{index}')))
  return plain(a) === plain(b)
}

/** How a sentence ends that says that an instance cannot be created beside others. */
export const ONE_INSTANCE_HINT = `use one with ${assignment('environments', 1)}, or give each its own port or folder with {index} in an argument, as in ${assignment('env.port', '{index+5000}')}`

/** `how` continues "another instance ...". */
export function besideOthers(id: string, how: string): GrapevineError {
  const message = `${id} could be created once, but another instance ${how}; if its instances cannot run side by side, ${ONE_INSTANCE_HINT}.`
  return new GrapevineError('environment_failed', 'local', message, { id, besideOthers: true })
}

function mapText(value: unknown, change: (text: string) => unknown): unknown {
  if (typeof value === 'string') return change(value)
  if (!isData(value) || !hasIndex(value)) return value
  if (Array.isArray(value)) return value.map((one) => mapText(one, change))
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapText(one, change)]))
}

/** A program may pass any object as an option; only lists and plain maps are looked into. */
function isData(value: unknown): value is object {
  return Array.isArray(value) || (typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype)
}
