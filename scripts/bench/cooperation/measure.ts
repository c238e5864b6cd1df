/** One run of real peers in network namespaces. The creator's replicas are kept as it trains, and evaluated after the run. */
import { readdirSync } from 'node:fs'
import { setPriority } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { planHere } from '../../../src/cli/compare/task.ts'
import { evaluatorFor } from '../../../src/sim/compare/cell.ts'
import { mostHeld, Sustained } from '../../../src/sim/compare/sustained.ts'
import { inCheckout } from '../measures/command.ts'
import { descendants } from '../measures/cpu.ts'
import { type Daemon, type DaemonRun, withDaemons } from '../measures/daemons.ts'
import { withBridge } from '../measures/namespaces.ts'
import { recordedReplicas } from '../measures/recorder.ts'
import { cellOf } from '../measures/simulated.ts'
import { mean, median } from '../runner/statistics.ts'
import type { Result, Run } from '../runner/study.ts'

export const LISTEN = '/ip4/10.77.0.1/tcp/4001'

const LOOK_MS = 1_000

/** About the milliseconds of a robot's step without any added wait. They only space the evaluations alike on unequal machines. */
const OWN_STEP_MS = 0.3

/** Runs at the same time get the CPU in this order: peers that train, peers that start, and evaluations. */
const TRAINING_NICE = -15
const EVALUATING_NICE = 19

/** The evaluations in the final return. */
const LAST_EVALUATIONS = 8

export interface RaceRun extends DaemonRun, Run<'algo' | 'steps' | 'evalEvery' | 'episodes'> {
  /** If true, `steps` is the run's budget. */
  readonly hasBudget?: true
  /** The peers make this many times `steps`. */
  readonly times?: number
  /** The milliseconds that a step blocks or waits on each peer in turn. */
  readonly stepMs?: readonly number[]
  readonly roundTripMs?: number
  /** If true, each of two peers is pinned to a core of its own. Single peers of neighbouring seeds get different cores. */
  readonly isPinned?: true
  /** If true, the peers stay in a group whatever it costs. */
  readonly isForced?: true
  /** The same environment without its waits, if `env` has any that `stepMs` does not turn off. */
  readonly evaluatedEnv?: string
}

export async function measureRace(run: RaceRun): Promise<Result> {
  const { peers, steps, times = 1, stepMs = [0], roundTripMs } = run
  const speeds = Array.from({ length: peers }, (_, i) => 1 / (OWN_STEP_MS + stepMs[i % stepMs.length]!))
  const creatorShare = speeds[0]! / (peers * mean(speeds))
  const budget = run.hasBudget ? { 'set.horizonSteps': String(steps), 'set.horizonCounts': 'total' } : { 'set.horizonOpen': 'true' }
  const flags = { algo: run.algo, 'eval-every': String(Math.round(run.evalEvery * creatorShare)), ...budget, ...run.flags }
  const recorder = inCheckout('scripts/bench/measures/recorder.ts')
  const suffixes = Array.from({ length: peers }, (_, i) => ['--cores=1', ...(i > 0 ? ['--eval-every=0'] : [])])
  const ofPeer = (prefix: readonly string[], i: number): string[] => [
    ...prefix,
    ...(run.isPinned ? ['taskset', '-c', String((run.seed + i) % 2)] : []),
    ...['env', `BENCH_STEP_MS=${stepMs[i % stepMs.length]}`, ...(run.isForced ? ['BENCH_FORCES_GROUP=1'] : [])],
    `NODE_OPTIONS=--require=${inCheckout('src/platform/node/strip-cache.cjs')}`,
  ]
  const startedMs = Date.now()
  const { replicas, beganMs, ...figures } = await withBridge(
    peers,
    (prefixes) =>
      withDaemons({ ...run, launcher: recorder, joiner: recorder, flags, suffixes, prefixes: prefixes.map(ofPeer) }, (all) =>
        watch(all, times * steps),
      ),
    { roundTripMs },
  )
  setPriority(EVALUATING_NICE)
  const options = Object.entries(run.flags).filter(([name]) => name === 'set.env.name')
  const cell = cellOf({ ...run, env: run.evaluatedEnv ?? run.env, flags: Object.fromEntries(options), greedy: true, whole: true })
  const evaluate = await evaluatorFor(await planHere(cell), cell)
  const curve = replicas.map((replica, i) => [(replica.atMs - beganMs) / 1_000, evaluate(replica, i)] as const)
  const returnAt = (end: number): number => mean(curve.flatMap(([at, value]) => (at <= end ? value : [])).slice(-LAST_EVALUATIONS))
  const [atEqualSteps, finalReturn] = [returnAt(figures.allSeconds / times), returnAt(figures.allSeconds)]
  const startSeconds = (beganMs - startedMs) / 1_000
  return { figures: { ...(times > 1 && { atEqualSteps }), finalReturn, startSeconds, ...figures }, curve }
}

/** The time at which a run's returns have reached `threshold` and sustained it, or infinity. */
export function secondsTo(threshold: number, { curve = [] }: Result): number {
  const returns = new Sustained(threshold)
  return curve.find(([at, value]) => returns.add(at, value))?.[0] ?? Infinity
}

/** The highest return that the median run has sustained after a `share` of its time. */
export function sustainedAfter(share: number, runs: readonly Result[]): number {
  const early = ({ curve = [], figures }: Result) =>
    curve.flatMap(([at, value]) => (at <= share * figures.allSeconds! ? [[at, value] as const] : []))
  return median(runs.map((run) => mostHeld(early(run))))
}

/** Linux has a priority for each thread. */
function hurry(pid: number): void {
  try {
    for (const thread of readdirSync(`/proc/${pid}/task`)) setPriority(Number(thread), TRAINING_NICE)
  } catch {
    // A process that only checked the environment may have ended.
  }
}

/** Follows the peers until they have made `steps` together. `grouped` is the share of that time in which all were in one group. */
async function watch(all: readonly [Daemon, ...Daemon[]], steps: number) {
  for (const pid of descendants()) hurry(pid)
  const isGrouped: number[] = []
  for (; ; await sleep(LOOK_MS)) {
    // The creator's total would lag by a heartbeat.
    const statuses = await Promise.all(all.map((daemon) => daemon.status()))
    const { group, summary, trainingSeconds = 0 } = statuses[0]!
    const made = statuses.reduce((sum, status) => sum + status.steps, 0)
    isGrouped.push(Number(group?.peers === all.length))
    if (made < steps) continue
    const stepsPerSecond = made / trainingSeconds
    const reportedGain = summary?.aloneStepsPerSecond ? summary.steps / summary.aloneStepsPerSecond / summary.seconds! : Number.NaN
    const figures = { allSeconds: steps / stepsPerSecond, stepsPerSecond, reportedGain, grouped: mean(isGrouped) }
    const beganMs = Date.now() - 1_000 * trainingSeconds
    return { replicas: await recordedReplicas(all[0].dataDir), beganMs, ...figures, waiting: group?.times?.waiting ?? Number.NaN }
  }
}
