/**
 * Derives the settings of a simulation from its flags (flags.ts), which include the flags of `start` that define a run.
 *
 * There are two modes. In lock step, the default, all peers make `period` updates and then one averaging step together, and only updates
 * take time. In free-running mode, peers run independently on a network with latency, joins, heartbeats and faults. `--latency`,
 * `--bandwidth`, `--slow`, `--unreachable`, `--scenario`, `--search` and shared replay need network time, so they select free-running mode
 * unless `--mode` is given.
 */

import { graphNamed } from '../average/partners/graph.ts'
import { chooseCooperation } from '../cooperation/choose.ts'
import { algorithmNamed } from '../learn/algorithms/registry.ts'
import type { Replica } from '../ports/replica.ts'
import { earlyAssignments } from '../settings/assignments.ts'
import { hasEvalEnv } from '../settings/eval-env.ts'
import type { Fault } from '../settings/faults.ts'
import type { NewRun } from '../settings/new-run.ts'
import { asksForSearch } from '../settings/search/read.ts'
import { type PeerSettings, resolveSettings } from '../settings/settings.ts'
import { usageError } from '../util/errors.ts'
import { needsNetworkTime, type OwnFlags, type ParsedFlags, parseFlags } from './flags.ts'
import { DEFAULT_LATENCY_MS, DEFAULT_UPDATE_MS, MAX_ROUNDS } from './limits.ts'
import { endingAfter, SEARCH_STEPS_PER_SECOND, stepsPerUpdate, updateMsForRollouts, updateMsForShares } from './pace.ts'
import { hasShares, type ScenarioStep } from './scenario.ts'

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
  /** The budget for which the run is planned, as the `--until` of `start`. It does not end the simulation. */
  readonly until?: string | undefined
}

/** The flags of `grapevine simulate` by name, without the leading dashes. `untilReturn` is accepted for `until-return`. */
export type SimulateFlags = Readonly<Record<string, unknown>>

const DEFAULT_ROUNDS = 100
/** The default limit on rounds if `--until-return` is given. */
const UNTIL_RETURN_ROUNDS = 10_000
/** The default seed is fixed, so that the same command gives the same simulation. */
const DEFAULT_SEED = 1
/** The default number of parameters of replicas that do not learn. It is large enough for the law of large numbers to apply. */
const DEFAULT_DIMENSION = 1_000

/** Throws one GrapevineError for all errors, as `resolveSettings` does. `found` holds the errors that the caller has already found. */
export function resolveSimulation(flags: SimulateFlags, found: readonly Fault[] = [], training: Training = {}): SimulateSettings {
  const faults = [...found]
  const parsed = parseFlags(flags, faults)
  const { given, startFlags, nodes, scenario } = parsed
  // `minPeriodMs=0` removes the minimum time between averaging rounds, so that simulated rounds come as often as `period` says.
  const set = withDefaultAssignments(['minPeriodMs=0', ...(training.set ?? [])], startFlags.set)
  const peer = resolvePeer(parsed, { set, ...(training.until && { until: training.until }) }, faults)
  const { rounds, untilSteps, plannedSteps, plannedStepsPerPeer } = resolveLength(parsed, training)
  const newRun = adaptRun(peer, given, set, rounds)
  const learning = given.learning !== 'off'
  const mode = chooseMode(given, newRun)
  return {
    nodes,
    rounds,
    untilReturn: given['until-return'] ?? null,
    ...(untilSteps && { untilSteps }),
    ...(plannedSteps > 0 && { plannedSteps }),
    strict: given.strict ?? false,
    mode,
    learning,
    init: given.init ?? 'shared',
    dimension: learning ? null : (given.dim ?? (startFlags.env === undefined ? DEFAULT_DIMENSION : null)),
    graph: checkGraph(newRun, nodes),
    updateMs: given['update-time'] ?? defaultUpdateMs(peer, scenario, rounds, plannedStepsPerPeer, learning && mode === 'free'),
    loss: given.loss ?? 0,
    delayRounds: given.delay ?? null,
    latencyMs: given.latency ?? [DEFAULT_LATENCY_MS, DEFAULT_LATENCY_MS],
    bytesPerMs: given.bandwidth ?? null,
    slow: given.slow ?? null,
    unreachable: given.unreachable ?? 0,
    guests: given.guests ?? 0,
    hostile: given.hostile ?? null,
    scenario,
    // With a step budget, the simulation decides when to end. A learner that stopped at its own limit would never finish the last round.
    peer: { ...peer, run: { newRun }, ...((untilSteps || training.until) && { until: { kind: 'forever' } }) },
  }
}

/** Resolves every peer's settings as `start` would. Throws the errors in `faults` together with those of the flags of `start`. */
function resolvePeer({ given, startFlags }: ParsedFlags, added: SimulateFlags, faults: Fault[]): SimulateSettings['peer'] {
  // Replicas that do not learn never move by themselves. Robust averaging (`robust`) would then have no movement to derive its clipping
  // radius from, and the outer optimiser (`outer`) would have no training progress to apply, so both default to none.
  const defaults = given.learning === 'off' && !asksForSearch(startFlags.search) ? { robust: 'none', outer: 'none' } : {}
  const peer = resolveSettings({
    command: 'start',
    addresses: [],
    flags: { ...defaults, ...startFlags, ...added },
    // `typed` is used only to suggest commands, which a simulated peer never does.
    typed: {},
    file: null,
    faults,
    randomSeed: DEFAULT_SEED,
    isSimulated: true,
  })
  if (hasEvalEnv(peer)) throw usageError('A simulation has no separate evaluation environment; leave --set evalEnv.OPTION out.')
  if (startFlags['share-experience'] === 'adaptive') {
    const message =
      '--share-experience adaptive measures how long steps take on a machine, and simulated ones take none; choose all, or leave it out.'
    throw usageError(message)
  }
  return peer as SimulateSettings['peer']
}

/** Decides when the simulation ends. Only honest peers' steps count, and `plannedSteps` is 0 if no number of steps is known. */
function resolveLength({ given, nodes, scenario }: ParsedFlags, training: Training) {
  const honestPeers = nodes - (given.hostile?.count ?? 0)
  const untilSteps = training.steps ? training.steps * honestPeers : training.totalSteps
  const plannedSteps = untilSteps || (training.plannedSteps ?? 0) * honestPeers
  const endsAtReturn = given['until-return'] !== undefined
  if (hasShares(scenario) && endsAtReturn && given.rounds === undefined && !plannedSteps)
    throw usageError('The scenario gives a time as a share of the run, whose length --until-return leaves open; add --rounds.')
  if (untilSteps && given.learning === 'off') throw usageError("With learning: 'off' no environment makes steps; give rounds.")
  const rounds = given.rounds ?? (untilSteps ? MAX_ROUNDS : endsAtReturn ? UNTIL_RETURN_ROUNDS : DEFAULT_ROUNDS)
  return { rounds, untilSteps, plannedSteps, plannedStepsPerPeer: plannedSteps / honestPeers }
}

/** Gives the run its timings, in which all time goes into steps, and makes a hyperparameter search's schedules end with the simulation. */
function adaptRun({ run: { newRun }, maxStepsPerSecond }: SimulateSettings['peer'], given: OwnFlags, set: unknown, rounds: number): NewRun {
  const stepsTakeTime = asksForFreeRunning(given, newRun) && given.learning !== 'off' && maxStepsPerSecond !== null
  const times = stepsTakeTime ? { stepMs: 1_000 / maxStepsPerSecond, collecting: 1, bytesPerSecond: 0, partBytes: 0 } : null
  const keepsHorizon = newRun.search === undefined || 'horizonSteps' in earlyAssignments([set]) || given['until-return'] !== undefined
  return { ...(keepsHorizon ? newRun : endingAfter(rounds, newRun)), times }
}

function asksForFreeRunning(given: OwnFlags, newRun: NewRun): boolean {
  return given.mode === 'free' || needsNetworkTime(given) || newRun.search !== undefined
}

function chooseMode(given: OwnFlags, newRun: NewRun): Mode {
  const sharesTransitions = chooseCooperation(newRun.cooperation, { times: newRun.times }).way === 'rollouts'
  if (given.mode === 'lockstep' && sharesTransitions)
    throw usageError('--share-experience all needs time, in which transitions travel, and in lock step none passes; add --mode free.')
  return given.mode ?? (sharesTransitions || asksForFreeRunning(given, newRun) ? 'free' : 'lockstep')
}

/** Returns whether peers average along a graph. Throws if that graph does not have one vertex for each simulated peer. */
function checkGraph({ partner }: NewRun, nodes: number): boolean {
  const graph = partner === null ? null : graphNamed(partner)
  if (graph !== null && graph.peers !== nodes) {
    const message = `The graph (--partner) is one of ${graph.peers} peers, 0 to ${graph.peers - 1}, and ${nodes} are simulated; make the two the same.`
    throw usageError(message)
  }
  return graph !== null
}

/** Unless the user limits the step rate, updates are slowed where peers need time for their messages (pace.ts). */
function defaultUpdateMs(
  peer: SimulateSettings['peer'],
  scenario: readonly ScenarioStep[],
  rounds: number,
  stepsPerPeer: number,
  learnsFreely: boolean,
): number {
  const { newRun } = peer.run
  if (peer.maxStepsPerSecond !== null) return DEFAULT_UPDATE_MS
  if (newRun.search !== undefined) return (1_000 * stepsPerUpdate(newRun)) / SEARCH_STEPS_PER_SECOND
  if (hasShares(scenario)) return updateMsForShares(newRun, rounds, stepsPerPeer)
  return learnsFreely && algorithmNamed(newRun.algorithm).shrinks ? updateMsForRollouts(newRun) : DEFAULT_UPDATE_MS
}

/**
 * Puts the assignments `first` before those of the flag `set`, which may be text, a list or an object. Invalid assignments are kept, so
 * that `resolveSettings` reports them.
 */
function withDefaultAssignments(first: readonly string[], set: unknown): unknown {
  if (typeof set !== 'object' || Array.isArray(set)) return [first, set ?? []].flat()
  return { ...Object.fromEntries(first.map((text) => text.split(/=(.*)/s))), ...set }
}
