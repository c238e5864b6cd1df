/**
 * Plans how a peer uses its machine: the numbers of shards, workers, compute threads and environments, and with them the sizes of an
 * iteration (sizes/sizes.ts). The plan is a pure function. It tries the arrangements that the run, the machine and the user allow, and
 * takes the one with the least expected time to the same return (costs.ts). No arrangement is ruled out by a threshold on a measured time,
 * so a small change in a measurement never makes the plan much slower.
 *
 * A run's "rule" is the formula by which its rollout size follows its length (`RunSizes.rule`). A run without a rule has fixed sizes.
 */
import { MOST_TOGETHER } from '../../envs/contract/step-cost.ts'
import type { MachinePlan, MachineReason } from '../../ports/machine.ts'
import { pow } from '../../util/maths.ts'
import { baseSizes, fragmentFloor, grownSteps, mostEnvironments } from '../sizes/sizes.ts'
import {
  type Arrangement,
  type Costs,
  instanceBytes,
  learningMs,
  mostlyWaits,
  processBytes,
  sizesOf,
  threadsLeft,
  threadsOf,
  timesOf,
} from './costs.ts'

/** The numbers of workers per shard that are tried. The Python bridge has at most 128 workers. */
const COUNTS = [1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 14, 16, 20, 24, 28, 32, 40, 48, 56, 64, 96, 128]
/** The numbers of environments per worker that are tried. Powers of two fill the engine's matrix blocks, and divide a rollout evenly. */
const ENVIRONMENTS_EACH = [1, 2, 4, 8, 16, 32, 64, 128]

/**
 * The fraction of the time that doubling the processes or the environments must save to be worth the memory. Fixed rollout sizes were tuned
 * for their number of environments, so doubling those (`tunedEnvironments`) must save more.
 */
const DOUBLING_COST = { processes: 0.04, environments: 0.03, tunedEnvironments: 0.12 }

/**
 * There may be more workers than both cores and the manifest's environments only if the workers and shards fit into this much memory. The
 * peer then stays below 1 GB.
 */
const SURPLUS_WORKERS_BYTES = 600 * 1_048_576

/** In a run with fixed rollout sizes, a peer adds environments only to occupy its workers, and gives each worker at most this many. */
const MOST_ADDED_EACH = 4

/**
 * With a replay buffer, a peer may step `times` the manifest's environments, or more if each still makes `steps` steps. With more, few
 * episodes would end early in a run, and the buffer would hold only their beginnings.
 */
const REPLAY = { times: 8, steps: 10_000 }

/** The file descriptors of a shard's two threads, and those of a worker. */
const FILES = { shard: 14, worker: 8 }

/** With `maxStepsPerSecond`, the plan aims at this many times that rate, because steps come in bursts between updates. */
const PACE_HEADROOM = 3

/** A run without a budget may be stopped at any time, so its arrangement must suit runs of all these lengths, in steps. */
const OPEN_STEPS = [1e4, 1e5, 1e6, 1e7, 1e8]

/** The budgets that the plan may suggest, in steps. */
const SUGGESTED_STEPS = [1e5, 1e6, 1e7, 1e8, 1e9, 1e10]

/**
 * The passes of the fixed-point iteration for a run with a time budget, whose steps depend on its speed, and whose speed depends on its
 * steps. Each pass at least halves the error in the logarithm of the steps.
 */
const TIMED_PASSES = 6

export interface Workload extends Costs {
  /**
   * The run's budget: the most steps of all members together, and the most seconds. Both are absent without a budget. The seconds matter
   * only if the rollout size follows the run's length (`RunSizes.rule`).
   */
  readonly budget: { readonly steps?: number | undefined; readonly seconds?: number | undefined }
  /** The steps of an episode. Set only if the budget is enough for just a few episodes. */
  readonly episodeSteps?: number | undefined
  /** The peers that are expected to train as one group, each on a machine like this one. */
  readonly members: number
  /** The bytes and the file descriptors that shards, workers and the rollout may take together. */
  readonly memoryBytes: number
  readonly openFiles: number
  /** The most shards that this run can have, and the most workers of each. */
  readonly mostShards: number
  readonly mostWorkersEach: number
  /** Whether the peer must step exactly the manifest's environments. */
  readonly keepsEnvironments: boolean
  /** Whether each environment needs a worker of its own, because its instances are not known to be independent. */
  readonly isolates?: boolean
  /** Whether the environments come as a vector whose rows may differ. Each worker then steps one whole vector of the manifest's size. */
  readonly wholeVectors: boolean
  /** Whether the algorithm can collect its next rollout during an update. */
  readonly collectsAhead: boolean
  /** The user's choices, which override the plan. */
  readonly given: {
    readonly workers?: number | undefined
    readonly threads?: number | undefined
    readonly maxStepsPerSecond?: number | undefined
  }
}

interface Choice extends Arrangement {
  /** The expected milliseconds per step, increased by a penalty for more processes and environments (DOUBLING_COST). */
  readonly ms: number
  /** The steps of the run that the arrangement is for. */
  readonly steps: number
}

export function planMachine(workload: Workload): MachinePlan {
  const { cores, run, step, given, collectsAhead, inPython, wholeVectors, keepsEnvironments } = workload
  const best = choose(workload)
  const { shards, workersEach, environments } = best
  const sizes = sizesOf(workload, best, best.steps)
  const hasWorkers = inPython || workersEach > 1
  const overlaps = collectsAhead && (mostlyWaits(step) ? hasWorkers || step.waitsTogether === true : hasWorkers && cores > shards)
  const balances = shards > 1 && environments % shards === 0 && !keepsEnvironments && !run.isRecurrent
  const { collectMs, updateMs } = timesOf(workload, best, sizes)
  const sampleMs = collectMs + updateMs
  return {
    ...(step.stepMs / shards / workersEach / run.agents > sampleMs / 2 && { sampleMs }),
    cores,
    usedCores: usedCores(workload, best),
    shards,
    workers: shards * workersEach,
    evaluationWorkers: evaluationWorkersOf(workload, best),
    environments,
    widening: environments / run.environments,
    threads: given.threads ?? threadsOf(workload, best, sizes),
    rollout: sizes.rollout * run.agents,
    minibatch: sizes.minibatch,
    fragment: sizes.fragment,
    ...(overlaps && { overlaps }),
    ...(balances && { balances }),
    ...(wholeVectors && { wholeVectors }),
    ...limitOf(workload, best),
    step,
  }
}

/** The arrangement with the least expected time. */
export function choose(workload: Workload): Choice {
  const { budget, members, given } = workload
  const { steps = Number.POSITIVE_INFINITY, seconds } = budget
  if (seconds === undefined || workload.run.rule === null) return cheapest(workload, budget.steps === undefined ? OPEN_STEPS : [steps])
  const stepsAt = (ms: number): number => members * seconds * Math.min(1_000 / ms, given.maxStepsPerSecond ?? Number.POSITIVE_INFINITY)
  let best = cheapest(workload, OPEN_STEPS.slice(0, 1))
  for (let pass = 0; pass < TIMED_PASSES; pass++) {
    const next = cheapest(workload, [Math.min(steps, stepsAt(best.ms))])
    if (pass > 0 && next.ms >= best.ms) break
    best = next
  }
  return best
}

/** The arrangement with the least geometric mean of the expected times for `lengths`, the run's possible lengths in steps, ascending. */
function cheapest(workload: Workload, lengths: readonly number[]): Choice {
  const { run, given } = workload
  const steps = lengths.at(-1)!
  const pacedMs = 1_000 / PACE_HEADROOM / (given.maxStepsPerSecond ?? Number.POSITIVE_INFINITY)
  const priced = (arrangement: Arrangement): Choice => {
    const { shards, workersEach, environments } = arrangement
    const product = lengths.reduce((all, each) => all * Math.max(pacedMs, learningMs(workload, arrangement, each)), 1)
    const price =
      pow(shards * workersEach, DOUBLING_COST.processes / Math.LN2) *
      pow(environments / run.environments, DOUBLING_COST[run.rule ? 'environments' : 'tunedEnvironments'] / Math.LN2)
    return { shards, workersEach, environments, steps, ms: price * pow(product, 1 / lengths.length) }
  }
  const least = leastArrangement(workload, steps)
  let best = priced(least)
  for (const arrangement of arrangements(workload, steps, least)) {
    if (!fits(workload, arrangement, lengths)) continue
    const next = priced(arrangement)
    if (next.ms < best.ms) best = next
  }
  return best
}

/**
 * The smallest arrangement, which is allowed whatever it costs. It has one shard with one worker, or with the number of workers that the
 * user gave, as far as each can get an environment.
 */
function leastArrangement(workload: Workload, steps: number): Arrangement {
  const { run, given, wholeVectors } = workload
  const workers = Math.max(given.workers ?? 1, workload.isolates ? run.environments : 1)
  const rows = wholeVectors ? run.environments : 1
  let environments = run.environments
  for (let more = environments + rows; more <= workers * rows; more += rows) if (mayStep(workload, more, steps)) environments = more
  return { shards: 1, workersEach: Math.min(workers, environments / rows), environments }
}

function* arrangements(workload: Workload, steps: number, least: Arrangement): Generator<Arrangement> {
  const { cores, run, given, mostShards, mostWorkersEach, wholeVectors } = workload
  for (let shards = 1; shards <= Math.min(mostShards, cores / (given.threads ?? 1)); shards++) {
    for (const workersEach of given.workers === undefined ? COUNTS : [least.workersEach / shards]) {
      if (workersEach > mostWorkersEach || !Number.isInteger(workersEach)) break
      const workers = shards * workersEach
      const added =
        run.rule !== null
          ? ENVIRONMENTS_EACH.map((each) => each * workers)
          : COUNTS.map((times) => times * run.environments).filter((all) => workers > run.environments && all <= MOST_ADDED_EACH * workers)
      for (const environments of wholeVectors ? [workers * run.environments] : [run.environments, ...added])
        if (environments >= workers && mayStep(workload, environments, steps)) yield { shards, workersEach, environments }
    }
  }
}

/** Whether the run lets a peer step this many environments. */
function mayStep({ run, updates, members, keepsEnvironments, episodeSteps = 0 }: Workload, environments: number, steps: number): boolean {
  const times = environments / run.environments
  if (times <= 1 || keepsEnvironments) return times === 1
  if (environments * members * episodeSteps > steps) return false
  if (run.rule !== null) return environments * members <= mostEnvironments(run, steps)
  if (!Number.isInteger(times)) return false
  if ('perStep' in updates) return times <= REPLAY.times || environments * members * REPLAY.steps <= steps
  return run.fragment % times === 0 && environments <= mostEnvironments(run, steps)
}

function fits(workload: Workload, arrangement: Arrangement, lengths: readonly number[]): boolean {
  const { cores, run, step, network, memoryBytes, collectsAhead } = workload
  const { shards, workersEach, environments } = arrangement
  const workers = shards * workersEach
  const bytes = processBytes(workload, arrangement)
  // An asynchronous environment may wait for something whose memory is unknown, such as a browser's page, so its instances are limited.
  if (step.waitsTogether && (workers > cores || environments > workers * Math.max(run.environments, MOST_TOGETHER))) return false
  if (workers > Math.max(cores, run.environments) && bytes > SURPLUS_WORKERS_BYTES) return false
  if (!hasFilesAndThreads(workload, arrangement) || (workload.isolates && environments > workers)) return false
  const samples = environments * run.agents * fragmentFloor(run, baseSizes(run, lengths.at(-1)!))
  const rolloutBytes = (collectsAhead ? 2 : 1) * samples * network.inputs * Float32Array.BYTES_PER_ELEMENT
  // Every plan has the manifest's number of instances. So instances count towards the memory only if a plan adds environments, or loads the
  // environment's module in more workers.
  const instances = environments > run.environments ? environments : workers
  if (bytes + rolloutBytes + instanceBytes(workload, { ...arrangement, environments: instances }) > memoryBytes) return false
  if (run.rule === null) return true
  // The rollout may grow only to occupy more workers, and not to give each worker more. A shard always steps all its environments, so their
  // number must suit the shortest possible run too.
  const shortest = baseSizes(run, grownSteps(lengths[0]!, 0))
  return (environments / workers) * fragmentFloor(run, shortest) <= run.environments * shortest.fragment
}

/**
 * The number of workers for evaluations. Training may leave cores idle, because its budget is small or its updates take most of the time.
 * An evaluation only steps environments, so it may use every core, if the machine has room for its workers in addition to those of
 * training.
 */
function evaluationWorkersOf(workload: Workload, training: Arrangement): number {
  const { cores, step, given, mostWorkersEach, memoryBytes } = workload
  const { shards, workersEach, environments } = training
  if (given.workers !== undefined || step.waitsTogether) return shards * workersEach
  for (let workers = Math.min(cores, environments, mostWorkersEach); workers > shards * workersEach; workers--) {
    const both = { shards, workersEach: workersEach + Math.ceil(workers / shards), environments }
    if (hasFilesAndThreads(workload, both) && processBytes(workload, both) <= memoryBytes) return workers
  }
  return shards * workersEach
}

function hasFilesAndThreads(workload: Workload, arrangement: Arrangement): boolean {
  const { shards, workersEach } = arrangement
  const files = shards * (FILES.shard + (workload.inPython || workersEach > 1 ? workersEach * FILES.worker : 0))
  return files <= workload.openFiles && threadsLeft(workload, arrangement) >= 0
}

function usedCores(workload: Workload, choice: Choice): number {
  const threads = workload.given.threads ?? threadsOf(workload, choice, sizesOf(workload, choice, choice.steps))
  return Math.min(workload.cores, choice.shards * Math.max(threads, choice.workersEach))
}

/** Finds what limits the plan, by removing one limit after another until the best arrangement has more shards or workers. */
function limitOf(workload: Workload, best: Choice): Pick<MachinePlan, 'reason' | 'suggested'> {
  const { cores, step, given, run, wholeVectors } = workload
  const { collectMs, updateMs } = timesOf(workload, best, sizesOf(workload, best, best.steps))
  if (1_000 / (given.maxStepsPerSecond ?? Number.POSITIVE_INFINITY) > collectMs + updateMs) return { reason: 'pace' }
  if (given.workers !== undefined) return { reason: 'given' }
  if (step.waitsTogether && mostlyWaits(step) && collectMs > updateMs) return { reason: 'environments' }
  const workersOf = ({ shards, workersEach }: Arrangement): number => shards * workersEach
  if (workersOf(best) >= cores && !mostlyWaits(step)) return { reason: 'cores' }
  const lifts: readonly (readonly [MachineReason, Partial<Workload>])[] = [
    ['threads', { spareThreads: Number.POSITIVE_INFINITY }],
    ['open_files', { openFiles: Number.POSITIVE_INFINITY }],
    ['memory', { memoryBytes: Number.POSITIVE_INFINITY, step: { ...step, workerBytes: 0 } }],
    [wholeVectors ? 'one_vector' : 'environments', { keepsEnvironments: false }],
  ]
  let lifted = workload
  for (const [reason, lift] of lifts) {
    lifted = { ...lifted, ...lift }
    if (workersOf(choose(lifted)) > workersOf(best)) return { reason }
  }
  let larger = best
  for (const steps of SUGGESTED_STEPS.filter((each) => each > best.steps)) {
    if (workersOf(larger) >= cores) break
    const next = cheapest(workload, [steps])
    if (workersOf(next) > workersOf(larger)) larger = next
  }
  if (larger !== best) return { reason: 'budget', suggested: { steps: larger.steps, cores: usedCores(workload, larger) } }
  if (workersOf(choose({ ...workload, mostShards: cores })) > workersOf(best) && 'epochs' in workload.updates)
    return { reason: 'one_shard' }
  if (usedCores(workload, best) >= cores && !mostlyWaits(step)) return { reason: 'cores' }
  if (updateMs > collectMs) return { reason: 'updates' }
  const isFull = workersOf(best) * (wholeVectors ? run.environments : 1) === best.environments
  return { reason: isFull ? 'environments' : 'fast_steps' }
}
