/** Readers for setting values that have their own syntax: sizes, shares, names, addresses and `--set`. */

import * as z from 'zod'
import { isGraph, nameOfGraph } from '../average/partners/graph.ts'
import { readEdges } from '../average/partners/graph-text.ts'
import { PARTNER_RULES } from '../average/partners.ts'
import { MAX_ROWS, MAX_ROWS_OPTION } from '../envs/contract/options/max-rows.ts'
import { TRIAL_EPISODES } from '../envs/contract/options/trials.ts'
import { isMap, withoutKinds } from '../envs/identity/arguments/kinds.ts'
import { assignedText, hasNoJson, isWholeFloat, isZeroPadded, readKeywordArguments } from '../envs/identity/arguments/literals.ts'
import { isSeal } from '../envs/identity/privacy/arguments.ts'
import { ALGORITHMS, algorithmNamed } from '../learn/algorithms/registry.ts'
import { MAX_FOREIGN_SHARE } from '../learn/limits.ts'
import { sharesAll } from '../learn/sharing/sharing.ts'
import { METRIC_FILES, type MetricFile } from '../observe/metrics/kinds.ts'
import type { HyperValue } from '../ports/learner-settings.ts'
import { type AddressUse, multiaddrOf, readAddress, withLoopbackIp } from '../util/addresses/address.ts'
import { snakeCase } from '../util/advice.ts'
import { acceptedIn } from '../util/findings/apply.ts'
import { ACCEPTABLE } from '../util/findings/table.ts'
import { CODEC_FORMS, readCodecName } from '../wire/codec-names.ts'
import { MAX_ADDRESSES_GIVEN, MAX_MAX_MEMORY_BYTES, MAX_NAME_LENGTH, MAX_NESTING, MIN_MAX_MEMORY_BYTES } from './limits.ts'
import { asNumber, oneOf, type Read, separatorFault, shown, unknown, wholeNumber } from './values.ts'

const MAX_PORT = 65_535

/** Reads the name of a codec, which says how parameters are compressed for sending, and returns it in canonical form. */
export function readCodec(value: unknown): Read<string> {
  const choice = typeof value === 'string' ? readCodecName(value) : null
  return choice === null ? { fault: unknown('codec', value, CODEC_FORMS) } : { value: choice.name }
}

/** Reads a boolean. Text such as "yes" is accepted, because other programs write settings files that way. */
export function yesOrNo(value: unknown): Read<boolean> {
  const word = String(value).toLowerCase()
  if (['true', 'yes', 'on'].includes(word)) return { value: true }
  return ['false', 'no', 'off'].includes(word) ? { value: false } : { fault: `must be true or false, not ${shown(value)}` }
}

/** Reads a size such as 2GiB or 512MiB, in bytes. */
export function readMemory(value: unknown): Read<number> {
  const [, amount, unit] = typeof value === 'string' ? (/^(\d+(?:\.\d+)?) ?([MG])i?B$/i.exec(value) ?? []) : []
  const bytes = Math.floor(Number(amount) * (unit?.toUpperCase() === 'G' ? 1_073_741_824 : 1_048_576))
  if (bytes >= MIN_MAX_MEMORY_BYTES && bytes <= MAX_MAX_MEMORY_BYTES) return { value: bytes }
  return {
    fault: `must be from ${MIN_MAX_MEMORY_BYTES / 1_048_576}MiB to ${MAX_MAX_MEMORY_BYTES / 1_073_741_824}GiB, such as 2GiB, not ${shown(value)}`,
  }
}

/** Reads `--share-experience`. `all` becomes 1. */
export function readShare(value: unknown): Read<number | 'auto' | 'adaptive' | 'none'> {
  if (value === 'auto' || value === 'adaptive' || value === 'none') return { value }
  const share = value === 'all' ? 1 : asNumber(value)
  if ((share > 0 && share <= MAX_FOREIGN_SHARE) || sharesAll(share)) return { value: share }
  return { fault: `must be a number above 0 and at most ${MAX_FOREIGN_SHARE}, all, adaptive, auto or none, not ${shown(value)}` }
}

/**
 * Reads a partner rule, which says who averages with whom. A graph must be written out as edges; the command line has already replaced a
 * graph file by its edges.
 */
export function readPartner(value: unknown): Read<string> {
  if (!isGraph(value)) return oneOf('partner rule', value, PARTNER_RULES)
  const read = readEdges(value.slice('graph:'.length))
  return 'fault' in read
    ? { fault: `must be a graph such as "graph:0-1 1-2 2-0": ${read.fault.replace(/^line/, 'part')}` }
    : { value: nameOfGraph(read.graph) }
}

export function readPaths(value: unknown): Read<readonly string[]> {
  const paths: unknown[] = Array.isArray(value) ? value : [value]
  if (paths.every((path): path is string => typeof path === 'string' && path !== '')) return { value: paths }
  return { fault: `must be a file or folder, or a list of them, not ${shown(value)}` }
}

/** The message never repeats what was given, because a user who wrote NAME=VALUE may have typed a secret. */
export function readVariables(value: unknown): Read<readonly string[]> {
  const names = [value].flat().flatMap((one: unknown) => (typeof one === 'string' ? one.split(',').map((name) => name.trim()) : ['']))
  if (names.every((name) => /^[A-Za-z_]\w*$/.test(name))) return { value: [...new Set(names)] }
  return { fault: 'must be names of variables, such as MARKET_FEE,DATA_URL, without their values; set the variables before you start' }
}

export function readFindings(value: unknown): Read<readonly string[]> {
  const codes = acceptedIn(value)
  const unknown = codes.find((code) => !ACCEPTABLE.includes(code))
  if (unknown === undefined) return { value: [...new Set(codes)] }
  return { fault: `must be the code that a refusal has printed, not ${shown(unknown)}; the codes are ${ACCEPTABLE.join(', ')}` }
}

export function readName(value: unknown): Read<string> {
  // Refuse numbers, because YAML may have changed what was written, as with 007 or 1e3.
  if (typeof value === 'number') return { fault: `must be text, and this is the number ${value}; write it in quotes` }
  // Name an invisible character by its code, because a message cannot show it. Control characters are excluded, since they are shown as
  // spaces.
  const unprintable = typeof value === 'string' ? /(?!\p{Cc})\p{C}/u.exec(value)?.[0].codePointAt(0) : undefined
  if (unprintable !== undefined) {
    const code = `U+${unprintable.toString(16).toUpperCase().padStart(4, '0')}`
    const what = code === 'U+200D' ? `an invisible joiner (${code}), as combined emoji do` : `the invisible character ${code}`
    return { fault: `must be 1 to ${MAX_NAME_LENGTH} printable characters, and ${shown(value)} has ${what}; leave that out` }
  }
  const fine = typeof value === 'string' && value.length >= 1 && value.length <= MAX_NAME_LENGTH && !/\p{C}/u.test(value)
  return fine ? { value } : { fault: `must be 1 to ${MAX_NAME_LENGTH} printable characters, not ${shown(value)}` }
}

function address(text: unknown, use: AddressUse): Read<string> {
  if (typeof text !== 'string') return { fault: `must be an address, not ${shown(text)}`, code: 'malformed' }
  const verdict = readAddress(text, use)
  if ('fault' in verdict) return { fault: `has no valid address in ${shown(text)}: ${verdict.fault}`, code: 'malformed' }
  // A socket cannot listen on a host name, so replace localhost with its address.
  return { value: use === 'listen' ? withLoopbackIp(multiaddrOf(verdict)) : multiaddrOf(verdict) }
}

/** Reads one address or a list of addresses. */
export function addresses(value: unknown, use: AddressUse): Read<readonly string[]> {
  const given = Array.isArray(value) ? value : [value]
  if (given.length < 1 || given.length > MAX_ADDRESSES_GIVEN)
    return { fault: `takes 1 to ${MAX_ADDRESSES_GIVEN} addresses, not ${given.length}` }
  const read = given.map((text) => address(text, use))
  const bad = read.find((result) => 'fault' in result)
  return bad ?? { value: read.flatMap((result) => ('value' in result ? [result.value] : [])) }
}

/**
 * Refuses a wildcard address such as 0.0.0.0. An announced address must lead to this machine, and a wildcard would lead each peer to
 * itself.
 */
export function ofOneHost(read: Read<readonly string[]>): Read<readonly string[]> {
  const all = 'value' in read ? read.value.find((text) => /^\/(ip4\/0\.0\.0\.0|ip6\/[0:]+)\//.test(text)) : undefined
  if (all === undefined) return read
  return { fault: `must be an address that leads others here, and ${all} stands for every interface; write that of one`, code: 'malformed' }
}

/** Reads the kinds of metric files, given as comma-separated names or as a list. */
export function readMetrics(value: unknown): Read<readonly MetricFile[]> {
  const names = Array.isArray(value) ? value : String(value).split(',')
  const read = names.map((name) => oneOf('file of metrics', typeof name === 'string' ? name.trim() : name, METRIC_FILES))
  const bad = read.find((result) => 'fault' in result)
  return bad ?? { value: [...new Set(read.flatMap((result) => ('value' in result ? [result.value] : [])))] }
}

/**
 * Reads ADDR:PORT. The address must be an IP address, because a host name could later resolve elsewhere. `localhost`, or a port alone,
 * means loopback.
 */
export function readHttp(value: unknown): Read<{ readonly host: string; readonly port: number }> {
  const full = String(value).replace(/^(?:localhost:)?(?=\d{1,5}$)/i, '127.0.0.1:')
  const [, v6, v4, port] = /^(?:\[([\da-f:.]+)\]|(\d+(?:\.\d+){3})):(\d{1,5})$/i.exec(full) ?? []
  const host = v6 ?? v4
  const literal = host !== undefined && z.union([z.ipv4(), z.ipv6()]).safeParse(host).success
  if (literal && Number(port) <= MAX_PORT) return { value: { host, port: Number(port) } }
  return { fault: `must be ADDRESS:PORT with an IP address, such as 127.0.0.1:8080, not ${shown(value)}` }
}

/**
 * The `--set` names for a task's wrappers and network (task-choices.ts). In a file their values may be lists and maps, which are passed on
 * as JSON.
 */
export const TASK_ASSIGNMENTS = [
  'wrappers',
  'frameStack',
  'actionHistory',
  'layers',
  'convolutions',
  'memory',
  'network',
  'activation',
  'observationLayout',
  'logStdInit',
  'criticLayers',
  'criticOnly',
  'normalize',
  'policy',
  'env_wrapper',
]

/** Matches the settings of Stable-Baselines3 and rl-zoo3 whose values may be lists or maps. */
const NESTED = /^(?:net_arch|train_freq|frame_stack|callback|\w+_kwargs|\w+_wrapper)$/

const PYTHON_WORDS: ReadonlyMap<unknown, string> = new Map(Object.entries({ True: 'true', False: 'false', None: 'null' }))

/**
 * Whether the `--set` name takes a whole number. That is decided by the name's ending, such as `steps`, or by the type of the
 * hyperparameter that has this name in any library.
 */
export function isCount(key: string): boolean {
  const typed = snakeCase(key).replaceAll('-', '_')
  if (/^(\w*(steps|seconds?|_ms|_rows|_interval|_freq|_frequency)|(eval_)?env\.(max_episode_steps|\w+_timeout_ms))$/.test(typed))
    return true
  const rules = ALGORITHMS.flatMap((id) => Object.entries(algorithmNamed(id).hyperparameters))
  return rules.some(([name, { kind, sb3, cleanRl }]) => kind === 'integer' && [snakeCase(name), sb3, cleanRl].flat().includes(typed))
}

/** Converts a whole number that is written like 100k or 1.5M to plain digits. Returns undefined for any other value. */
function withoutSuffix(written: unknown): string | undefined {
  const read = wholeNumber(written, 1, Number.MAX_SAFE_INTEGER)
  return 'value' in read && /[km]$/i.test(String(written)) ? String(read.value) : undefined
}

/** Converts a list or a map to JSON text, and returns any other value unchanged. */
export function flatValue(value: HyperValue | object): HyperValue {
  return typeof value === 'object' && value !== null ? JSON.stringify(value) : value
}

/**
 * Reads KEY=VALUE texts (from flags) or a map (from a file). Numbers, true, false and null are parsed, and everything else stays text.
 * For an environment, so do digits with a leading zero, and a whole float, which `readArguments` parses once the environment's language is known.
 */
export function readAssignments(value: unknown): Read<Readonly<Record<string, HyperValue>>> {
  const pairs = Array.isArray(value)
    ? value.map(splitAssignment)
    : typeof value === 'string'
      ? [splitAssignment(value)]
      : value !== null && typeof value === 'object'
        ? Object.entries(value)
        : null
  if (pairs === null) return { fault: `must be KEY=VALUE or a map of names to values, not ${shown(value)}` }
  const [deep] = pairs.flatMap((pair) => (Array.isArray(pair) && isTooDeep(pair[1], MAX_NESTING) ? [pair[0]] : []))
  if (deep !== undefined) return { fault: `nests maps and lists deeper than the limit of ${MAX_NESTING} levels in ${deep}` }
  const assignments: [string, HyperValue][] = []
  for (const pair of pairs.flatMap(withEnvKwargs)) {
    if (!Array.isArray(pair)) return { fault: `must be KEY=VALUE, not ${shown(pair)}` }
    const [key, written] = pair
    const ambiguity = separatorFault(written)
    if (ambiguity !== null && isCount(key)) return { fault: `${key} ${ambiguity}` }
    const rounded = /^(env|evalEnv)\./.test(key) && wordsIn(written).find(isRoundedInteger)
    if (rounded)
      return {
        fault: `${key} has more digits than a number holds; write "'${rounded}'" with both quotes for the text, or ${Number(rounded).toExponential()} for the rounded number`,
      }
    if (/^(env|evalEnv)\./.test(key) && hasNoJson(written))
      return {
        fault: `${key} has a set, which an argument cannot be; give a list, or put the whole value in further quotes if you mean a text`,
      }
    if (isSeal(written)) return { fault: `has only the digest of a private text for ${key}; write the text in its place` }
    const isNested = TASK_ASSIGNMENTS.includes(key) || NESTED.test(key)
    // Python's True, False and None are translated here, except in environment options, which have their own rules.
    const word = /^(env|evalEnv)\./.test(key) ? undefined : (PYTHON_WORDS.get(written) ?? withoutSuffix(written))
    const staysText = /^(env|evalEnv)\./.test(key) && (isWholeFloat(written) || isZeroPadded(written))
    const given = typeof written === 'string' && !staysText ? plainValue(word ?? written) : isNested ? flatValue(written) : written
    if (
      (given !== null && !['string', 'number', 'boolean'].includes(typeof given)) ||
      (typeof given === 'number' && !Number.isFinite(given))
    ) {
      return { fault: `takes finite numbers, text, true, false or null for ${key}, not ${shown(given)}` }
    }
    const rows = key === MAX_ROWS && wholeNumber(given, 1, Number.MAX_SAFE_INTEGER)
    if (rows && 'fault' in rows) return { fault: `${key} ${rows.fault}` }
    // `trialEpisodes` (how many episodes are joined into one trial, as in RL²) and `maxRows` are stored as environment options, although
    // the user writes them without `env.`.
    assignments.push([key === TRIAL_EPISODES ? `env.${key}` : key === MAX_ROWS ? `env.${MAX_ROWS_OPTION}` : key, given as HyperValue])
  }
  return { value: Object.fromEntries(assignments) }
}

/**
 * Whether a value nests more than `levels` of maps and lists. For a text that begins with a bracket, the brackets are counted instead. A
 * value that contains itself is too deep.
 */
function isTooDeep(value: unknown, levels: number): boolean {
  if (typeof value === 'object' && value !== null) return levels === 0 || Object.values(value).some((one) => isTooDeep(one, levels - 1))
  if (typeof value !== 'string' || !/^\s*[[({]/.test(value)) return false
  let depth = 0
  for (const [bracket] of value.matchAll(/[[\](){}]/g)) {
    depth += '[({'.includes(bracket) ? 1 : -1
    if (depth > levels) return true
  }
  return false
}

/** Expands rl-zoo3's `env_kwargs` into one `env.NAME` pair for each option. Any other pair is returned unchanged. */
function withEnvKwargs(pair: unknown): unknown[] {
  if (!Array.isArray(pair) || pair[0] !== 'env_kwargs') return [pair]
  const isText = typeof pair[1] === 'string'
  const options = isText ? readKeywordArguments(pair[1]) : pair[1]
  if (options !== null && !isMap(withoutKinds(options))) return [pair]
  return Object.entries(options ?? {}).map(([name, value]) => [
    `env.${name}`,
    isText ? assignedText(value, true) : flatValue(value as HyperValue),
  ])
}

/** Splits KEY=VALUE into a pair. Anything else is returned unchanged. */
function splitAssignment(text: unknown): [string, HyperValue] | unknown {
  const [, key, value] = typeof text === 'string' ? (/^([^=]+)=(.*)$/s.exec(text) ?? []) : []
  if (key === undefined || value === undefined) return text
  return [key, value]
}

/** The words outside quotes in a text that is written as a list or map. Any other value is returned as the only element. */
function wordsIn(written: unknown): unknown[] {
  return typeof written === 'string' && /^[[({]/.test(written) ? written.split(/"[^"]*"|'[^']*'|[\s[\](){},:]/) : [written]
}

/** Whether `text` is an integer with so many digits that converting it to a number would change its value. */
export function isRoundedInteger(text: unknown): boolean {
  return (
    typeof text === 'string' && /^-?[1-9]\d{15,299}$/.test(text) && BigInt(text) !== BigInt(Number(text)) && String(Number(text)) !== text
  )
}

function plainValue(text: string): HyperValue {
  if (text === 'true' || text === 'false') return text === 'true'
  if (text === 'null') return null
  const number = asNumber(text)
  return Number.isFinite(number) ? number : text
}
