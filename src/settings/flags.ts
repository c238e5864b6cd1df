/**
 * Reads the values of the flags in flag-table.ts, which come as text from the command line or as YAML parses them. Each message completes a
 * sentence that begins with the name of the flag or field.
 */

import * as z from 'zod'
import { ROBUST_RULES } from '../average/combine.ts'
import { PARTNER_RULES } from '../average/partners.ts'
import { gymnasiumId, namedSource, sourceOf } from '../envs/identity/source.ts'
import { environmentMeant, listEnvironments } from '../envs/registry.ts'
import { ALGORITHMS, algorithmsWith } from '../learn/algorithms/registry.ts'
import { searchable } from '../learn/search/ranges.ts'
import { METRIC_FILES } from '../observe/metrics/kinds.ts'
import { peerIdBytes } from '../util/addresses/peer-id.ts'
import { nearest } from '../util/nearest.ts'
import { readSet } from './assignments.ts'
import { type Flag, LOCAL_FLAGS, RUN_FLAGS } from './flag-table.ts'
import { DEVICE } from './machines/gpu.ts'
import { readHosts } from './machines/hosts.ts'
import {
  addresses,
  ofOneHost,
  readCodec,
  readFindings,
  readHttp,
  readMemory,
  readMetrics,
  readName,
  readPartner,
  readPaths,
  readShare,
  readVariables,
  yesOrNo,
} from './readers.ts'
import { readSearch } from './search/read.ts'
import { strategyNames } from './strategy-names.ts'
import { readUntil } from './until.ts'
import { chosen, field, oneOf, type Read, readNumber, shown, unknown, wholeNumber } from './values.ts'

/** Finds an environment that is named without its version, as in `cartpole`, if only one environment has that name. */
function withoutVersion(name: string, ids: readonly string[]): string | undefined {
  const [found, ...others] = ids.filter((id) => chosen(name, [id.replace(/-v\d+$/, '')]) !== undefined)
  return others.length === 0 ? found : undefined
}

function readEnvironment(value: unknown): Read<string> {
  // Only the form of a Gymnasium id is checked here. Python checks that the id exists when it makes the environment.
  if (typeof value === 'string' && sourceOf(value).inPython) {
    if (gymnasiumId(value) !== null) return { value }
    return { fault: `must be written as gym:CartPole-v1 or gym:ALE/Pong-v5, not ${shown(value)}`, code: 'unknown_environment' }
  }
  const ids = listEnvironments().map((spec) => spec.id)
  const known = chosen(value, ids) ?? withoutVersion(String(value), ids)
  if (known !== undefined) return { value: known }
  const meant = environmentMeant(String(value), nearest(String(value), ids, 1))
  return { fault: `names no environment known here: ${shown(value)}; ${meant}`, code: 'unknown_environment' }
}

/** Reads `--eval-env`. A file or a Python id is accepted here, and checked when it is loaded. */
function readEvalEnvironment(value: unknown): Read<string> {
  if (typeof value !== 'string') return { fault: `must be an environment's id or file, not ${shown(value)}` }
  const source = namedSource(value)
  return source === null || source.kind === 'program' ? readEnvironment(value) : { value }
}

function readAlgorithm(value: unknown): Read<string> {
  const algorithm = chosen(value, ALGORITHMS) ?? algorithmsWith(({ aliases = [] }) => chosen(value, aliases))[0]
  return algorithm === undefined ? { fault: unknown('algorithm', value, ALGORITHMS), code: 'unknown_algorithm' } : { value: algorithm }
}

function text(expected: string, accepts = (value: string) => value !== '') {
  return (value: unknown): Read<string> =>
    typeof value === 'string' && accepts(value) ? { value } : { fault: `must be ${expected}, not ${shown(value)}` }
}

/** The reader for each type name in the flag table. */
const READERS = {
  switch: yesOrNo,
  number: readNumber,
  count: (value) => wholeNumber(value, 1, Number.MAX_SAFE_INTEGER),
  size: readMemory,
  name: readName,
  device: text('auto, cpu, gpu, cuda, cuda:N or mps', (value) => DEVICE.test(value)),
  file: text('a file'),
  folder: text('a folder'),
  module: text('the file of a module'),
  json: text('JSON'),
  launch: text('the id of a launch'),
  paths: readPaths,
  variables: readVariables,
  findings: readFindings,
  environment: readEnvironment,
  evalEnvironment: readEvalEnvironment,
  algorithm: readAlgorithm,
  // The preset's name is checked later, when the algorithm and the environment are known.
  preset: text('a name', () => true),
  strategy: (value) => oneOf('strategy', value, ['auto', ...strategyNames()]),
  partner: readPartner,
  peer: text('the id of a peer (12D3KooW...)', (value) => peerIdBytes(value) !== null),
  codec: readCodec,
  robust: (value) => oneOf('robust rule', value, ROBUST_RULES),
  share: readShare,
  search: readSearch,
  set: readSet,
  rendezvous: text('HOST:PORT or auto', () => true),
  resume: (value): Read<string | boolean> =>
    typeof value === 'boolean' ? { value } : text("a data folder, or the first digits of a run's id")(value),
  hosts: readHosts,
  listen: (value) => addresses(value, 'listen'),
  announce: (value) => ofOneHost(addresses(value, 'dial')),
  metrics: readMetrics,
  http: readHttp,
  until: readUntil,
} satisfies Record<string, (value: unknown) => Read<unknown>>

type Readers = typeof READERS

function readerOf(type: keyof Readers | Exclude<Flag['type'], string>): (value: unknown) => Read<unknown> {
  if (typeof type === 'string') return READERS[type]
  if ('words' in type) return (value) => oneOf(type.noun, value, type.words)
  return (value) => (type.or && value === type.or ? { value } : wholeNumber(value, type.min, type.max, type.or && `, or ${type.or}`))
}

/** The values, or beginnings of values, that a shell completes. */
export function wordsOf({ type }: Flag): readonly string[] {
  if (typeof type !== 'string') return 'words' in type ? type.words : type.or ? [type.or] : []
  const words: Readonly<Record<string, readonly string[]>> = {
    environment: listEnvironments().map(({ id }) => id),
    algorithm: ALGORITHMS,
    strategy: ['auto', ...strategyNames()],
    partner: [...PARTNER_RULES, 'graph:'],
    codec: ['f32', 'f16', 'int8', 'subset:'],
    robust: ROBUST_RULES,
    search: [...new Set(algorithmsWith(({ search }) => search).flatMap(searchable))],
    metrics: METRIC_FILES,
    until: ['solved', 'plateau', 'success=', 'steps=', 'total=', 'minutes='],
  }
  return words[type === 'evalEnvironment' ? 'environment' : type] ?? []
}

const ROWS = { ...RUN_FLAGS, ...LOCAL_FLAGS }

export const settingsSchema = z.strictObject(
  Object.fromEntries(Object.entries(ROWS).map(([name, { type }]) => [name, field(readerOf(type))])),
)

export const NEW_RUN_NAMES: readonly string[] = Object.keys(RUN_FLAGS)
export const SETTING_NAMES: readonly string[] = Object.keys(ROWS)

type Rows = typeof ROWS

/** What `readerOf(type)` returns. */
type Value<Type> = Type extends keyof Readers
  ? Extract<ReturnType<Readers[Type]>, { value: unknown }>['value']
  : Type extends { words: readonly (infer Word)[] }
    ? Word
    : number | (Type extends { or: infer Word } ? Word : never)

export type GivenSettings = { -readonly [Name in keyof Rows]?: Value<Rows[Name]['type']> | undefined }

type CamelCase<Name> = Name extends `${infer First}-${infer Rest}` ? `${First}${Capitalize<CamelCase<Rest>>}` : Name
type Field<Name, Row> = Row extends { combined: true } ? never : Row extends { setting: infer Own extends string } ? Own : CamelCase<Name>
type OrNull<T, Row> = Row extends { default: unknown }
  ? T
  : Row extends { type: 'switch'; otherwise: string }
    ? T | null
    : [T] extends [boolean | readonly unknown[]]
      ? T
      : T | null

/** What `copiedSettings` returns. */
export type CopiedSettings = {
  readonly [Name in keyof typeof LOCAL_FLAGS as Field<Name, Rows[Name]>]: OrNull<Value<Rows[Name]['type']>, Rows[Name]>
}
