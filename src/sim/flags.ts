/** Parses the flags of a simulation, and reports those that are invalid or conflict. options.ts derives the settings from the result. */

import { stringify } from 'yaml'
import * as z from 'zod'
import type { Fault } from '../settings/faults.ts'
import { NEW_RUN_NAMES } from '../settings/flags.ts'
import { flagsOf } from '../settings/given.ts'
import { yesOrNo } from '../settings/readers.ts'
import { asksForSearch } from '../settings/search/read.ts'
import { field, oneOf, type Read, readNumber, shown, wholeNumber } from '../settings/values.ts'
import { GrapevineError } from '../util/errors.ts'
import { ATTACK_KINDS } from './hostile/kinds.ts'
import { MAX_DELAY_ROUNDS, MAX_DIMENSION, MAX_NODES, MAX_ROUNDS, MAX_UPDATE_MS, MIN_DIMENSION } from './limits.ts'
import { readScenario, type ScenarioStep } from './scenario.ts'
import { readBandwidth, readDuration, readLatency, readProbability, readTimes } from './units.ts'

const DEFAULT_NODES = 8

const shape = {
  nodes: field((value) => wholeNumber(value, 1, MAX_NODES)),
  rounds: field((value) => wholeNumber(value, 1, MAX_ROUNDS)),
  'until-return': field(readNumber),
  mode: field((value) => oneOf('mode', value, ['lockstep', 'free'])),
  learning: field((value) => oneOf('setting', typeof value === 'boolean' ? (value ? 'on' : 'off') : value, ['on', 'off'])),
  init: field((value) => oneOf('start', value, ['shared', 'independent'])),
  dim: field((value) => wholeNumber(value, MIN_DIMENSION, MAX_DIMENSION)),
  'update-time': field((value) => readDuration(value, MAX_UPDATE_MS)),
  loss: field(readProbability),
  delay: field(readDelay),
  latency: field(readLatency),
  bandwidth: field(readBandwidth),
  slow: field(readSlow),
  unreachable: field((value) => wholeNumber(value, 0, MAX_NODES)),
  guests: field((value) => wholeNumber(value, 0, MAX_NODES)),
  hostile: field(readHostile),
  scenario: field(readScenarioText),
  strict: field(yesOrNo),
}

/** The flags that need time to pass on the network, which rules out lock step. */
const NETWORK_TIME_FLAGS = ['latency', 'bandwidth', 'slow', 'unreachable', 'scenario'] as const

export const simulationSchema = z.strictObject(shape)
export type OwnFlags = z.output<typeof simulationSchema>

/** The flags of `start` that a simulation accepts: those that define a run and how it learns. */
const START_FLAGS: readonly string[] = [
  ...NEW_RUN_NAMES.filter((name) => !['demonstrations', 'init-from', 'usual-period'].includes(name)),
  'set',
  'threshold',
]

export const SIMULATION_FLAGS: readonly string[] = [...Object.keys(shape), ...START_FLAGS]

export type ParsedFlags = ReturnType<typeof parseFlags>

/**
 * Parses the simulation's own flags into `given`, and leaves those of `start` unparsed in `startFlags`. Unknown, invalid and conflicting
 * flags are added to `faults`, so that the caller can report all errors at once.
 */
export function parseFlags(flags: object, faults: Fault[]) {
  const ownFlags: Record<string, unknown> = {}
  const startFlags: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(flagsOf(flags))) {
    if (name in shape) ownFlags[name] = value
    else if (START_FLAGS.includes(name)) startFlags[name] = value
    else faults.push({ code: 'usage', message: `--${name} is no setting of a simulation; see grapevine simulate --help.` })
  }
  const given = parseOwnFlags(ownFlags, faults)
  reportConflicts(given, startFlags, faults)
  const { nodes = DEFAULT_NODES } = given
  return { given, startFlags, nodes, scenario: given.scenario === undefined ? [] : parseScenario(given.scenario, nodes, faults) }
}

export function needsNetworkTime(given: OwnFlags): boolean {
  return NETWORK_TIME_FLAGS.some((name) => given[name] !== undefined)
}

function parseOwnFlags(own: Record<string, unknown>, faults: Fault[]): OwnFlags {
  const read = simulationSchema.safeParse(own)
  for (const issue of read.error?.issues ?? []) {
    const name = String(issue.path[0])
    faults.push({ code: 'usage', message: `--${name} ${issue.message}` })
    delete own[name]
  }
  return simulationSchema.parse(own)
}

/** Reports settings that are valid individually but conflict with each other. */
function reportConflicts(given: OwnFlags, startFlags: Readonly<Record<string, unknown>>, faults: Fault[]): void {
  const fault = (message: string) => faults.push({ code: 'usage', message })
  const { nodes = DEFAULT_NODES } = given
  const learning = given.learning !== 'off'
  if (given.dim !== undefined && learning) fault('--dim is the size of replicas that do not learn; add --learning off.')
  if (given.dim !== undefined && startFlags.env !== undefined) fault('--dim and --env both say how large a replica is; leave one out.')
  if (given.init === 'independent' && learning) {
    fault('--init independent is for averaging alone; add --learning off: peers that learn must start from the same weights.')
  }
  if (given['until-return'] !== undefined && !learning) fault('--until-return is never reached with --learning off.')
  if (asksForSearch(startFlags.search) && !learning)
    fault('--search tunes how peers learn, and with --learning off they do not; leave one out.')
  if (given.mode === 'lockstep') {
    if (asksForSearch(startFlags.search)) fault('--search needs time, and in lock step none passes between peers; leave --mode out.')
    for (const name of NETWORK_TIME_FLAGS) {
      if (given[name] !== undefined) fault(`--${name} needs time, and in lock step none passes between peers; add --mode free.`)
    }
  }
  if (given.delay !== undefined && startFlags.strategy !== 'push-sum') {
    fault('--delay is of messages that nobody waits for; add --strategy push-sum, or take --latency.')
  }
  if (given.delay !== undefined && (given.mode === 'free' || needsNetworkTime(given))) {
    fault('--delay counts rounds of lock step; where time passes, take --latency.')
  }
  if (given.hostile !== undefined && given.hostile.count >= nodes) {
    fault(`--hostile names ${given.hostile.count} peers of ${nodes}; at least one must be honest.`)
  }
  for (const name of ['unreachable', 'guests'] as const)
    if ((given[name] ?? 0) >= nodes)
      fault(`--${name} names ${given[name]} peers of ${nodes}; give fewer, because the run's creator cannot be one of them.`)
  if (given.slow !== undefined && given.slow.count >= nodes) {
    fault(`--slow names ${given.slow.count} peers of ${nodes}; at least one must keep the pace.`)
  }
}

/** Parses a delay in rounds, such as `2` or `1-4`. */
function readDelay(value: unknown): Read<readonly [number, number]> {
  const [, low = '', high = low] = /^(\d+)(?:-(\d+))?$/.exec(String(value)) ?? []
  const [from, to] = [wholeNumber(low, 0, MAX_DELAY_ROUNDS), wholeNumber(high, 0, MAX_DELAY_ROUNDS)]
  if ('fault' in from || 'fault' in to || from.value > to.value) {
    return { fault: `must be rounds, from 0 to ${MAX_DELAY_ROUNDS}, such as 2 or 1-4, not ${shown(value)}` }
  }
  return { value: [from.value, to.value] }
}

/** Parses a value such as `2:10`, which makes two peers ten times slower. */
function readSlow(value: unknown): Read<{ readonly count: number; readonly times: number }> {
  const [, count = '', times = ''] = typeof value === 'string' ? (/^(\d+):(.+)$/.exec(value) ?? []) : []
  const peers = wholeNumber(count, 1, MAX_NODES)
  const factor = readTimes(times)
  if ('fault' in peers || 'fault' in factor) {
    return { fault: `must be PEERS:TIMES, such as 1:10 for one peer that is ten times slower, not ${shown(value)}` }
  }
  return { value: { count: peers.value, times: factor.value } }
}

/** Parses a value such as `2:sign-flip`, which makes two peers attack in that way. */
function readHostile(value: unknown): Read<{ readonly count: number; readonly kind: string }> {
  const [, count = '', kind = ''] = typeof value === 'string' ? (/^(\d+):(.+)$/.exec(value) ?? []) : []
  const peers = wholeNumber(count, 1, MAX_NODES)
  if ('fault' in peers) return { fault: `must be PEERS:KIND, such as 1:sign-flip, not ${shown(value)}` }
  const known = oneOf('attack', kind, ATTACK_KINDS)
  return 'fault' in known ? known : { value: { count: peers.value, kind: known.value } }
}

interface ScenarioText {
  readonly name: string | null
  readonly text: string
}

/** Accepts either a scenario file's name and text, or a list of steps. */
function readScenarioText(value: unknown): Read<ScenarioText> {
  if (Array.isArray(value)) return { value: { name: null, text: stringify(value) } }
  const { name, text } = Object(value) as Record<string, unknown>
  if (typeof name === 'string' && typeof text === 'string') return { value: { name, text } }
  return { fault: `must be a list of steps, not ${shown(value)}` }
}

function parseScenario({ name, text }: ScenarioText, nodes: number, faults: Fault[]): readonly ScenarioStep[] {
  try {
    return readScenario(text, name, nodes)
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
    for (const message of error.message.split('\n')) faults.push({ code: error.code, message })
    return []
  }
}
