/**
 * One run ("cell") of a comparison. It simulates one swarm until the return threshold is reached and sustained, or the steps run out. At
 * regular step intervals, even between two averaging rounds, one peer is evaluated; the peers take turns.
 */

import { createEngine } from '../../engines/create.ts'
import type { Options } from '../../envs/contract/options/options.ts'
import { isIsolated } from '../../envs/placement.ts'
import { thresholdOf } from '../../envs/registry.ts'
import type { BrokenRule } from '../../learn/evaluate/broken.ts'
import type { ActingReplica } from '../../learn/evaluate/episode-runner.ts'
import { Evaluator } from '../../learn/evaluate/evaluate.ts'
import type { Evaluation } from '../../learn/evaluate/evaluation.ts'
import { evaluatedInstances } from '../../learn/evaluate/instances.ts'
import { playedVector } from '../../learn/evaluate/match.ts'
import { MAX_EVALUATION_ROWS } from '../../learn/limits.ts'
import { planTask } from '../../learn/task-plan.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { ENVIRONMENT_PREFIX, earlyOptions } from '../../settings/assignments.ts'
import { asksForSearch } from '../../settings/search/read.ts'
import { GrapevineError, usageError } from '../../util/errors.ts'
import { meanOf } from '../../util/numbers.ts'
import type { SimulatedNode } from '../node.ts'
import { resolveSimulation, type SimulateSettings } from '../options.ts'
import { SEARCH_STEPS_PER_SECOND } from '../pace.ts'
import { runSimulation } from '../simulate.ts'
import { membersOf } from './members.ts'
import { SUSTAINED_EPISODES, Sustained } from './sustained.ts'

export interface Cell {
  readonly algo: string
  /** The environment's id, or the user's name for a custom environment. */
  readonly env: string
  /** Identifies the state of a custom environment, so that a changed environment makes a different cell. */
  readonly task?: string
  readonly nodes: number
  readonly seed: number
  /** Further flags for `simulate`. Names that begin with `set.` are `--set` assignments. */
  readonly flags: Readonly<Record<string, string>>
  /** The flags that this run shares with its single-peer baseline. If absent, `flags` is used. */
  readonly study?: Readonly<Record<string, string>>
  /** The most environment steps per peer. */
  readonly steps: number
  /** The budget for which the run is planned, as the `--until` of `start`. */
  readonly until?: string
  /** The environment steps per peer between evaluations, rounded up to the next update. */
  readonly evalEvery: number
  /** The episodes per evaluation. The default is SUSTAINED_EPISODES. */
  readonly episodes?: number
  /** If set, evaluations use greedy actions instead of sampled ones. */
  readonly greedy?: true
  /** The return threshold, or null to use the environment's. */
  readonly threshold: number | null
  /** If set, the success rate replaces the mean return, both in the threshold and in the result. */
  readonly ofSuccess?: true
  /** If set, the run continues to its last step even after it reaches the threshold, and no threshold is required. */
  readonly whole?: true
}

/** What decides the environment of a run. */
export type Placed = Pick<Cell, 'env' | 'flags'>

export interface CellResult {
  readonly cell: Cell
  /** The environment steps per peer at which the threshold was reached and sustained, or null if it never was. */
  readonly sustained: number | null
  readonly steps: number
  /** The bytes sent by all peers. */
  readonly bytes: number
  /** Mean of the last eight evaluations. */
  readonly finalReturn: number
  /** The final policy's mean return on episodes that all runs with this seed share. Absent if `runCell` was given no `finalEpisodes`. */
  readonly finalPolicy?: number
  /** [environment steps per peer, mean return] of every evaluation. Steps are rounded to integers, and returns to two decimals. */
  readonly curve: readonly (readonly [number, number])[]
  readonly rounds: number
  /** The virtual seconds that `steps` took. */
  readonly seconds: number
  /** The virtual seconds until the threshold was reached and sustained. Absent if it never was. */
  readonly sustainedSeconds?: number
  /** The simulation's warnings, for example about a scenario's fault that never happened. Absent if there were none. */
  readonly warnings?: readonly string[]
}

/** The base of the evaluation seeds, far from the seeds used in training. */
const EVALUATION_SEED = 1_000_000

/**
 * Shared replay is meant for slow environments, and can be simulated only if steps take virtual time. So a step takes 5 ms unless the
 * flags say otherwise.
 */
const SLOW_TASK = { 'set.maxStepsPerSecond': '200' }

/** The peers of a hyperparameter search make different numbers of updates per step. A common step rate keeps their step counts equal. */
const EQUAL_STEPS = { 'set.maxStepsPerSecond': String(SEARCH_STEPS_PER_SECOND) }

/** The measure by which the runs of a comparison are judged. */
export function measureOf(results: readonly CellResult[]): 'return' | 'success rate' {
  return results[0]?.cell.ofSuccess === true ? 'success rate' : 'return'
}

export function nameOf(cell: Cell): string {
  return JSON.stringify(cell)
}

/** The `--set` values among a cell's flags, as KEY=VALUE. */
export function assignmentsOf(flags: Cell['flags']): string[] {
  return Object.entries(flags).flatMap(([name, value]) => (name.startsWith('set.') ? `${name.slice('set.'.length)}=${value}` : []))
}

/** A key that cells share if their environments have the same arguments. */
export function environmentKey({ flags }: Pick<Cell, 'flags'>): string {
  return JSON.stringify(environmentAssignments(flags))
}

/** Those of `assignmentsOf` that are arguments of the environment. */
export function environmentAssignments(flags: Cell['flags']): string[] {
  return assignmentsOf(flags).filter((text) => text.startsWith(ENVIRONMENT_PREFIX))
}

/** The arguments of the cell's environment, as the user gave them. */
export function environmentOptionsOf({ env, flags }: Placed): Options {
  return earlyOptions([assignmentsOf(flags)], env)
}

export interface CellPlan {
  readonly environment: string
  readonly settings: SimulateSettings
  /** The return to reach and sustain. It is infinite if there is no threshold. */
  readonly threshold: number
}

/**
 * Resolves a cell's simulation settings. `environment` is the id under which the cell's `env` is registered in this process. Throws a
 * GrapevineError if the settings are invalid.
 */
export function planCell(cell: Cell, environment: string): CellPlan {
  const { algo, nodes, seed, flags } = cell
  const { scenario, ...others } = flags
  const given = Object.entries({
    ...(others['share-experience'] === 'all' ? SLOW_TASK : asksForSearch(others.search) ? EQUAL_STEPS : {}),
    ...others,
  })
  const settings = resolveSimulation(
    {
      ...{ algo, env: environment, nodes, seed, rounds: 1_000_000 },
      ...Object.fromEntries(given.filter(([name]) => !name.startsWith('set.'))),
      ...(scenario === undefined ? {} : { scenario: { name: 'the scenario', text: scenario } }),
      set: assignmentsOf(Object.fromEntries(given)),
    },
    [],
    { plannedSteps: cell.steps, until: cell.until },
  )
  const { threshold, environmentOptions } = settings.peer
  const held = cell.threshold ?? threshold ?? thresholdOf(environment, environmentOptions)
  if (held !== null || cell.whole) return { environment, settings, threshold: held ?? Number.POSITIVE_INFINITY }
  throw usageError(`${environment} has no default threshold; give one with --threshold.`)
}

/**
 * Creates the cell's evaluation function. Given a replica and the evaluation's index, it returns the mean unnormalised return of whole
 * episodes, or the success rate. By default a broken episode counts as the worst one seen, as among the evaluations of any run.
 */
export async function evaluatorFor(
  plan: CellPlan,
  cell: Cell,
): Promise<(replica: ActingReplica, index: number, broken?: BrokenRule) => number> {
  const { seed, episodes = SUSTAINED_EPISODES, greedy } = cell
  const { evaluator } = await openEvaluator(plan, cell)
  return (replica, index, broken) => {
    const options = { episodes, broken, deterministic: greedy === true, seed: EVALUATION_SEED * (seed + 1) + 1_000 * index }
    return measured(evaluator.evaluate(replica, options), cell)
  }
}

/** An evaluator with one environment for each episode of an evaluation, and the network that it plays. */
export async function openEvaluator(
  { environment, settings }: CellPlan,
  { episodes = SUSTAINED_EPISODES }: Cell,
): Promise<{ readonly evaluator: Evaluator; readonly network: NetworkSpec }> {
  const { run } = settings.peer
  const { wrappers, network } = planTask(run.newRun)
  const { environmentOptions: options, opponent } = run.newRun
  const placed = { id: environment, sharing: run.newRun.survey?.sharing }
  const rows = isIsolated(placed, options) ? Math.min(episodes, MAX_EVALUATION_ROWS) : episodes
  const made = playedVector(
    { environment: { id: environment, options, opponent }, wrappers, network },
    evaluatedInstances(placed, options, { copies: rows, wrappers }),
  )
  return { evaluator: new Evaluator(made, network, await createEngine('wasm', { deterministic: true })), network }
}

/** The mean return or the success rate, whichever judges the cell. Throws `no_success` if the environment reported no success. */
export function measured({ mean, successRate, returns }: Evaluation, { ofSuccess, env }: Cell): number {
  if (ofSuccess !== true) return mean
  if (successRate !== undefined) return successRate
  const message = `--until success needs is_success in the last info of every episode, and ${env} gave none in ${returns.length}; report it there, or use --until solved.`
  throw new GrapevineError('no_success', 'local', message)
}

/**
 * Runs a cell in this process. In a search, the candidate with the best score is evaluated. The final policy is evaluated on at least
 * `finalEpisodes` episodes, of which a `broken` one by default fails the run.
 */
export async function runCell(cell: Cell, planned: CellPlan, finalEpisodes = 0, broken: BrokenRule = 'fails'): Promise<CellResult> {
  const { nodes, steps, evalEvery } = cell
  const meanReturn = await evaluatorFor(planned, cell)
  const returns = new Sustained(planned.threshold)
  const over = new AbortController()
  let sustained: number | null = null
  let sustainedAt: Pick<CellResult, 'sustainedSeconds'> = {}
  const finalMeans: number[] = []
  const judged = (peers: readonly SimulatedNode[], index: number) =>
    asksForSearch(cell.flags.search) ? membersOf(peers)[0]! : replicaOf(peers[index % nodes]!)
  const evaluate = (own: number, peers: readonly SimulatedNode[], index: number) => {
    if (!returns.add(own, meanReturn(judged(peers, index), index)) || sustained !== null) return
    sustained = own
    sustainedAt = { sustainedSeconds: seconds }
  }
  let [updatesToGo, made, begunAtMs, seconds] = [1, 0, 0, 0]
  const look = (peers: readonly SimulatedNode[]) => {
    if (over.signal.aborted) return
    const own = peers.reduce((sum, peer) => sum + peer.made.steps, 0) / nodes
    made = own
    seconds = (peers[0]!.clock.now() - begunAtMs) / 1_000
    const updates = peers.reduce((sum, peer) => sum + peer.made.updates, 0) / nodes
    const index = returns.evaluations.length
    if (own >= (index + 1) * evalEvery) evaluate(own, peers, index)
    const stepsToGo = (returns.evaluations.length + 1) * evalEvery - own
    updatesToGo = Math.ceil((stepsToGo * updates) / Math.max(1, own))
    if ((sustained === null || cell.whole === true) && own < steps) return
    for (let i = 0; i * (cell.episodes ?? SUSTAINED_EPISODES) < finalEpisodes; i++) finalMeans.push(meanReturn(judged(peers, i), i, broken))
    over.abort()
    updatesToGo = Number.POSITIVE_INFINITY
  }
  const { summary, warnings } = await runSimulation(planned.settings, {
    signal: over.signal,
    onSwarm: ([creator]) => {
      begunAtMs = creator!.clock.now()
    },
    between: { updates: () => updatesToGo, look },
  })
  const last = returns.evaluations.slice(-8).map(([, value]) => value)
  return {
    cell,
    sustained,
    steps: made,
    bytes: summary.bytes,
    finalReturn: last.reduce((sum, value) => sum + value, 0) / last.length,
    ...(finalMeans.length > 0 && { finalPolicy: meanOf(finalMeans) }),
    curve: returns.evaluations.map(([own, value]) => [Math.round(own), Math.round(100 * value) / 100]),
    rounds: summary.rounds,
    seconds,
    ...sustainedAt,
    ...(warnings.length > 0 && { warnings: warnings.map(({ message }) => message) }),
  }
}

export function replicaOf(node: SimulatedNode): ActingReplica {
  const core = node.core!
  return { parameters: node.replica(new Float32Array(core.description.parameterCount)), normalisers: core.normalisers().all }
}
