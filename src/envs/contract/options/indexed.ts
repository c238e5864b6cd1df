/**
 * Replaces `{index}` and `{index+N}` in an environment's options with a number that is unique among a peer's instances of the environment,
 * plus N (daemon/index-claim.ts keeps peers apart). That gives each instance its own port or folder. A value that is only the placeholder becomes a number. In longer text the digits
 * are substituted. Lists and maps are searched too. `{role}` becomes `train`, `eval` or `check`.
 */
import type { InstanceUse } from '../../../ports/files.ts'
import { assignment } from '../../../util/advice.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { sortedJson } from '../../../util/sorted-json.ts'

type Options = Readonly<Record<PropertyKey, unknown>>

/** The regular expression for a placeholder. Its capture group is N. */
export const INDEX_PATTERN = String.raw`\{\s*index\s*(?:\+\s*(\d+)\s*)?\}`

const ANYWHERE = new RegExp(INDEX_PATTERN, 'g')
const WHOLE = new RegExp(`^${INDEX_PATTERN}$`)

const ROLE = /\{role\}/g

/**
 * The key of the internal option that says what an instance is used for: training, evaluation or a check (`InstanceUse`). The key is a
 * symbol, so the option is never stored, compared, received from a peer or sent to another thread.
 */
export const USE = Symbol('use')

export function hasIndex(value: unknown): boolean {
  return has(value, ANYWHERE)
}

export function hasRole(value: unknown): boolean {
  return has(value, ROLE)
}

function has(value: unknown, placeholder: RegExp): boolean {
  if (typeof value === 'string') return value.search(placeholder) >= 0
  return isData(value) && Object.values(value).some((one) => has(one, placeholder))
}

/**
 * Returns what the instances with these options are used for. The default role is `check`: an instance that only tests or inspects the
 * environment. If the options contain `{role}`, each role is assumed to write to separate paths, so an evaluation may record its own logs
 * and videos in new files.
 */
export function useOf(options: Options): InstanceUse {
  return { role: 'check', ...(options[USE] as InstanceUse | undefined), ...(hasRole(options) && { keeps: 'new files' }) }
}

/** Replaces `{role}` in the options with `train`, `eval` or `check`, and removes the internal option USE. */
export function withRole(options: Options, { role } = useOf(options)): Options {
  const { [USE]: _, ...own } = options
  return { ...own, ...(mapText(own, (text) => text.replace(ROLE, role)) as Options) }
}

/** Whether `value` is only a placeholder, and so becomes a number. */
export function isIndex(value: unknown): boolean {
  return typeof value === 'string' && WHOLE.test(value)
}

/** Whether `text` is nothing but `{index}` or `{role}`. Messages name those too, and they hold no secret. */
export function isPlaceholder(text: string): boolean {
  return text.replace(ANYWHERE, '').replace(ROLE, '') === ''
}

/** The options that contain a placeholder. */
export function indexedOptions(options: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => hasIndex(value)))
}

export function withIndex(options: Options, index: number): Options {
  const indexed = mapText(options, (text) => {
    const replaced = text.replace(ANYWHERE, (_, offset = '0') => String(index + Number(offset)))
    return WHOLE.test(text) ? Number(replaced) : replaced
  })
  // `mapText` drops the options whose keys are symbols.
  return { ...options, ...(indexed as Options) }
}

/**
 * Whether two values differ only in their offsets N. Each peer may choose its own, because two peers on one machine need different ports.
 */
export function sameButOffsets(a: unknown, b: unknown): boolean {
  return withoutOffsets(a) === withoutOffsets(b)
}

/** `value` as JSON with sorted keys, and with `{index}` in place of each `{index+N}`. */
export function withoutOffsets(value: unknown): string | undefined {
  return sortedJson(mapText(value, (text) => text.replace(ANYWHERE, '{index}')))
}

/**
 * The advice that ends the error message for an environment whose instances cannot exist at the same time. `isIndexed` says whether its
 * options already contain `{index}`.
 */
export function oneInstanceHint(isIndexed: boolean): string {
  const apart = isIndexed
    ? 'check that every port or folder that they need depends on {index}, and that no other run or program uses those; another N in {index+N} moves them'
    : `give each its own port or folder with {index} in an argument, as in ${assignment('env.port', '{index+5000}')}`
  return `use one with ${assignment('environments', 1)}, or ${apart}`
}

/** The error for an environment of which only one instance could be created. `how` completes the sentence "another instance ...". */
export function besideOthers(id: string, how: string, isIndexed: boolean): GrapevineError {
  const message = `${id} could be created once, but another instance ${how}; if its instances cannot run side by side, ${oneInstanceHint(isIndexed)}.`
  return new GrapevineError('environment_failed', 'local', message, { id, besideOthers: true, lastFault: `it ${how}` })
}

function mapText(value: unknown, change: (text: string) => unknown): unknown {
  if (typeof value === 'string') return change(value)
  if (!isData(value) || !(hasIndex(value) || hasRole(value))) return value
  if (Array.isArray(value)) return value.map((one) => mapText(one, change))
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapText(one, change)]))
}

/** A program may pass any object as an option, but only arrays and plain objects are searched for placeholders. */
function isData(value: unknown): value is object {
  return Array.isArray(value) || (typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype)
}
