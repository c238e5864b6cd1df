/**
 * Resolves the settings of a simulation: its own flags, and the flags of `start` that define a run. As with `start`, all errors are
 * reported at once.
 *
 * There are two modes. In lock step, the default, all peers make `period` updates and then one averaging step together, and only updates
 * take time. In free-running mode, peers run independently on a network with latency, joins, heartbeats and faults. `--latency`,
 * `--bandwidth`, `--slow`, `--unreachable`, `--scenario`, `--search` and shared replay need network time, so they select free-running mode
 * unless `--mode` is given.
 */

import { stringify } from 'yaml'
import * as z from 'zod'
import { graphNamed } from '../average/partners/graph.ts'
import { chooseCooperation } from '../cooperation/choose.ts'
import type { TaskTimes } from '../cooperation/types.ts'
import type { Replica } from '../ports/replica.ts'
import { earlyAssignments } from '../settings/assignments.ts'
import { hasEvalEnv } from '../settings/eval-env.ts'
import type { Fault } from '../settings/faults.ts'
import { NEW_RUN_NAMES } from '../settings/flags.ts'
import { flagsOf } from '../settings/given.ts'
import type { NewRun } from '../settings/new-run.ts'
import { yesOrNo } from '../settings/readers.ts'
import { asksForSearch } from '../settings/search/read.ts'
import { type PeerSettings, resolveSettings } from '../settings/settings.ts'
import { field, oneOf, type Read, readNumber, shown, wholeNumber } from '../settings/values.ts'
import { GrapevineError, usageError } from '../util/errors.ts'
import { ATTACK_KINDS } from './hostile/kinds.ts'
import {
  DEFAULT_LATENCY_MS,
  DEFAULT_UPDATE_MS,
  MAX_DELAY_ROUNDS,
  MAX_DIMENSION,
  MAX_NODES,
  MAX_ROUNDS,
  MAX_UPDATE_MS,
  MIN_DIMENSION,
} from './limits.ts'
import { endingAfter, SEARCH_STEPS_PER_SECOND, stepsPerUpdate, updateMsForShares } from './pace.ts'
import { hasShares, readScenario, type ScenarioStep } from './scenario.ts'
import { readBandwidth, readDuration, readLatency, readProbability, readTimes } from './units.ts'

export type Mode = 'lockstep' | 'free'

export interface SimulateSettings {
  readonly nodes: number
  /** The most rounds to simulate. */
  readonly rounds: number
  /** The simulation ends early once the peers' mean return reaches this. If null, it does not end early. */
  readonly untilReturn: number | null
  /** The simulation ends once the honest peers have made this many environment steps together. */
  readonly untilSteps?: number
  /**
   * The honest peers' total steps at which the run ends, either through `untilSteps` or because the caller stops it. A scenario's
   * percentages refer to this number.
   */
  readonly plannedSteps?: number
  /** Whether a fault that did not happen, an environment that throws or a learner that fails is an error. */
  readonly strict: boolean
  readonly mode: Mode
  readonly learning: boolean
  readonly init: 'shared' | 'independent'
  /** The number of parameters of replicas that do not learn, or null to use the environment's network. */
  readonly dimension: number | null
  /** Virtual milliseconds of one update. */
  readonly updateMs: number
  readonly loss: number
  /** In lock step, the range from which each push-sum message's delay in rounds is drawn. If null, messages arrive in the same round. */
  readonly delayRounds: readonly [number, number] | null
  /** The range from which each message's latency is drawn, in virtual milliseconds. */
  readonly latencyMs: readonly [number, number]
  /** Each peer's outgoing bandwidth, or null if it is unlimited. */
  readonly bytesPerMs: number | null
  /** The first `count` peers after the creator are slower by the factor `times`. */
  readonly slow: { readonly count: number; readonly times: number } | null
  /** The number of peers, counted from the last, that accept no inbound connections. */
  readonly unreachable: number
  /** The number of peers, counted from the last, that are guests: they trust no other peer, and no other peer trusts them. */
  readonly guests: number
  /** The last `count` peers are attackers of this `kind`. */
  readonly hostile: { readonly count: number; readonly kind: string } | null
  readonly scenario: readonly ScenarioStep[]
  /** Whether to use this machine's fastest kernels. Results then differ between machines, so only benchmarks set it. */
  readonly fastKernels?: boolean
  /** A trained policy from which all peers begin. */
  readonly initial?: Replica
  /** Whether peers average along a graph, whose vertices are the simulated peers' indices. */
  readonly graph: boolean
  /** The settings of every peer, including the run to create. */
  readonly peer: Omit<PeerSettings, 'run'> & { readonly run: { readonly newRun: NewRun } }
}

/** The options that `train` adds to the flags. Assignments in the flag `set` override those in this `set`. */
interface Training {
  readonly set?: readonly string[]
  readonly steps?: number | null
  readonly totalSteps?: number | null
  /** The steps of each peer after which the caller will stop the simulation. */
  readonly plannedSteps?: number
}

/** The flags of `grapevine simulate` by name, without the leading dashes. `untilReturn` is accepted for `until-return`. */
export type SimulateFlags = Readonly<Record<string, unknown>>

const DEFAULT_NODES = 8
const DEFAULT_ROUNDS = 100
/** The default limit on rounds if `--until-return` is given. */
const UNTIL_RETURN_ROUNDS = 10_000
/** The default seed is fixed, so that the same command gives the same simulation. */
const DEFAULT_SEED = 1
/** The default number of parameters of replicas that do not learn. It is large enough for the law of large numbers to apply. */
const DEFAULT_DIMENSION = 1_000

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
const TIMED = ['latency', 'bandwidth', 'slow', 'unreachable', 'scenario'] as const

export const simulationSchema = z.strictObject(shape)
type Given = z.output<typeof simulationSchema>

/** The flags of `start` that a simulation accepts: those that define a run and how it learns. */
const START_FLAGS: readonly string[] = [
  ...NEW_RUN_NAMES.filter((name) => !['demonstrations', 'init-from', 'usual-period'].includes(name)),
  'set',
  'threshold',
]

export const SIMULATION_FLAGS: readonly string[] = [...Object.keys(shape), ...START_FLAGS]

/** Throws one GrapevineError for all errors, as `resolveSettings` does. `found` holds the errors that the caller has already found. */
export function resolveSimulation(flags: SimulateFlags, found: readonly Fault[] = [], training: Training = {}): SimulateSettings {
  const faults: Fault[] = [...found]
  const own: Record<string, unknown> = {}
  const ofStart: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(flagsOf(flags))) {
    if (name in shape) own[name] = value
    else if (START_FLAGS.includes(name)) ofStart[name] = value
    else faults.push({ code: 'usage', message: `--${name} is no setting of a simulation; see grapevine simulate --help.` })
  }
  const given = readOwn(own, faults)
  checkTogether(given, ofStart, faults)
  const { nodes = DEFAULT_NODES } = given
  const scenario = given.scenario === undefined ? [] : steps(given.scenario, nodes, faults)
  // `minPeriodMs=0` removes the minimum time between averaging rounds, so that simulated rounds come as often as `period` says.
  const set = withDefaultAssignments(['minPeriodMs=0', ...(training.set ?? [])], ofStart.set)
  const asked = resolveSettings({
    command: 'start',
    addresses: [],
    // Replicas that do not learn never move by themselves. Robust averaging (`robust`) would then have no movement to derive its clipping
    // radius from, and the outer optimiser (`outer`) would have no training progress to apply, so both default to none.
    flags: {
      ...(given.learning === 'off' && !asksForSearch(ofStart.search) ? { robust: 'none', outer: 'none' } : {}),
      ...ofStart,
      set,
    },
    // `typed` is used only to suggest commands, which a simulated peer never does.
    typed: {},
    file: null,
    faults,
    randomSeed: DEFAULT_SEED,
    isSimulated: true,
  })
  if (hasEvalEnv(asked)) throw usageError('A simulation has no separate evaluation environment; leave --set evalEnv.OPTION out.')
  const learning = given.learning !== 'off'
  if (ofStart['share-experience'] === 'adaptive') {
    const message =
      '--share-experience adaptive measures how long steps take on a machine, and simulated ones take none; choose all, or leave it out.'
    throw usageError(message)
  }
  const honest = nodes - (given.hostile?.count ?? 0)
  const untilSteps = training.steps ? training.steps * honest : training.totalSteps
  const plannedSteps = untilSteps || (training.plannedSteps ?? 0) * honest
  if (hasShares(scenario) && given['until-return'] !== undefined && given.rounds === undefined && !plannedSteps)
    throw usageError('The scenario gives a time as a share of the run, whose length --until-return leaves open; add --rounds.')
  if (untilSteps && !learning) throw usageError("With learning: 'off' no environment makes steps; give rounds.")
  const { newRun } = asked.run as SimulateSettings['peer']['run']
  const searches = newRun.search !== undefined
  const isFree = given.mode === 'free' || TIMED.some((name) => name in own) || searches
  const rounds = given.rounds ?? (untilSteps ? MAX_ROUNDS : given['until-return'] === undefined ? DEFAULT_ROUNDS : UNTIL_RETURN_ROUNDS)
  const hasHorizon = 'horizonSteps' in earlyAssignments([set]) || given['until-return'] !== undefined
  const times = isFree && learning ? timesAt(asked.maxStepsPerSecond) : null
  const run = { newRun: { ...(searches && !hasHorizon ? endingAfter(rounds, newRun) : newRun), times } }
  const isPaced = !searches || asked.maxStepsPerSecond !== null
  const usualUpdateMs = (): number => {
    if (!isPaced) return (1_000 * stepsPerUpdate(newRun)) / SEARCH_STEPS_PER_SECOND
    const isStretched = hasShares(scenario) && asked.maxStepsPerSecond === null
    return isStretched ? updateMsForShares(newRun, rounds, plannedSteps / honest) : DEFAULT_UPDATE_MS
  }
  const together = chooseCooperation(newRun.cooperation, { times }).way === 'rollouts'
  if (given.mode === 'lockstep' && together) {
    const message = '--share-experience all needs time, in which transitions travel, and in lock step none passes; add --mode free.'
    throw usageError(message)
  }
  const graph = newRun.partner === null ? null : graphNamed(newRun.partner)
  if (graph !== null && graph.peers !== nodes) {
    const message = `The graph (--partner) is one of ${graph.peers} peers, 0 to ${graph.peers - 1}, and ${nodes} are simulated; make the two the same.`
    throw usageError(message)
  }
  return {
    nodes,
    rounds,
    untilReturn: given['until-return'] ?? null,
    ...(untilSteps && { untilSteps }),
    ...(plannedSteps > 0 && { plannedSteps }),
    strict: given.strict ?? false,
    mode: given.mode ?? (together || isFree ? 'free' : 'lockstep'),
    learning,
    init: given.init ?? 'shared',
    dimension: learning ? null : (given.dim ?? (ofStart.env === undefined ? DEFAULT_DIMENSION : null)),
    updateMs: given['update-time'] ?? usualUpdateMs(),
    loss: given.loss ?? 0,
    delayRounds: given.delay ?? null,
    latencyMs: given.latency ?? [DEFAULT_LATENCY_MS, DEFAULT_LATENCY_MS],
    bytesPerMs: given.bandwidth ?? null,
    slow: given.slow ?? null,
    unreachable: given.unreachable ?? 0,
    guests: given.guests ?? 0,
    hostile: given.hostile ?? null,
    scenario,
    graph: graph !== null,
    // With a step budget, the simulation decides when to end. A learner that stopped at its own limit would never finish the last round.
    peer: { ...asked, run, ...(untilSteps && { until: { kind: 'forever' } }) },
  }
}

/** The timings of a simulated environment: all time goes into steps, at the rate `maxStepsPerSecond`. Null if there is no such rate. */
function timesAt(stepsPerSecond: number | null): TaskTimes | null {
  return stepsPerSecond === null ? null : { stepMs: 1_000 / stepsPerSecond, collecting: 1, bytesPerSecond: 0, partBytes: 0 }
}

function readOwn(own: Record<string, unknown>, faults: Fault[]): Given {
  const read = simulationSchema.safeParse(own)
  for (const issue of read.error?.issues ?? []) {
    const name = String(issue.path[0])
    faults.push({ code: 'usage', message: `--${name} ${issue.message}` })
    delete own[name]
  }
  return simulationSchema.parse(own)
}

/** Reports settings that are valid individually but conflict with each other. */
function checkTogether(given: Given, ofStart: Readonly<Record<string, unknown>>, faults: Fault[]): void {
  const fault = (message: string) => faults.push({ code: 'usage', message })
  const learning = given.learning !== 'off'
  if (given.dim !== undefined && learning) fault('--dim is the size of replicas that do not learn; add --learning off.')
  if (given.dim !== undefined && ofStart.env !== undefined) fault('--dim and --env both say how large a replica is; leave one out.')
  if (given.init === 'independent' && learning) {
    fault('--init independent is for averaging alone; add --learning off: peers that learn must start from the same weights.')
  }
  if (given['until-return'] !== undefined && !learning) fault('--until-return is never reached with --learning off.')
  if (asksForSearch(ofStart.search) && !learning)
    fault('--search tunes how peers learn, and with --learning off they do not; leave one out.')
  if (given.mode === 'lockstep') {
    if (asksForSearch(ofStart.search)) fault('--search needs time, and in lock step none passes between peers; leave --mode out.')
    for (const name of TIMED) {
      if (given[name] !== undefined) fault(`--${name} needs time, and in lock step none passes between peers; add --mode free.`)
    }
  }
  if (given.delay !== undefined && ofStart.strategy !== 'push-sum') {
    fault('--delay is of messages that nobody waits for; add --strategy push-sum, or take --latency.')
  }
  if (given.delay !== undefined && (given.mode === 'free' || TIMED.some((name) => given[name] !== undefined))) {
    fault('--delay counts rounds of lock step; where time passes, take --latency.')
  }
  if (given.hostile !== undefined && given.hostile.count >= (given.nodes ?? DEFAULT_NODES)) {
    fault(`--hostile names ${given.hostile.count} peers of ${given.nodes ?? DEFAULT_NODES}; at least one must be honest.`)
  }
  for (const name of ['unreachable', 'guests'] as const)
    if ((given[name] ?? 0) >= (given.nodes ?? DEFAULT_NODES))
      fault(
        `--${name} names ${given[name]} peers of ${given.nodes ?? DEFAULT_NODES}; give fewer, because the run's creator cannot be one of them.`,
      )
  if (given.slow !== undefined && given.slow.count >= (given.nodes ?? DEFAULT_NODES)) {
    fault(`--slow names ${given.slow.count} peers of ${given.nodes ?? DEFAULT_NODES}; at least one must keep the pace.`)
  }
}

/**
 * Puts the assignments `first` before those of the flag `set`, which may be text, a list or an object. Invalid assignments are kept, so
 * that `resolveSettings` reports them.
 */
function withDefaultAssignments(first: readonly string[], set: unknown): unknown {
  if (typeof set !== 'object' || Array.isArray(set)) return [first, set ?? []].flat()
  return { ...Object.fromEntries(first.map((text) => text.split(/=(.*)/s))), ...set }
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

function steps({ name, text }: ScenarioText, nodes: number, faults: Fault[]): readonly ScenarioStep[] {
  try {
    return readScenario(text, name, nodes)
  } catch (error) {
    if (!(error instanceof GrapevineError)) throw error
    for (const message of error.message.split('\n')) faults.push({ code: error.code, message })
    return []
  }
}
