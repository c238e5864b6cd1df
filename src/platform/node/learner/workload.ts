/**
 * Gathers what the plan (learn/machine/plan.ts) needs to know about a learner and this machine. The step times come from earlier checks of
 * the environment where possible, so measuring usually creates no instance.
 */

import { ENGINES } from '../../../engines/capabilities.ts'
import { layout } from '../../../engines/layout/layout.ts'
import { lentName, sourceOf } from '../../../envs/identity/source.ts'
import { isIsolated, isOwnVector } from '../../../envs/placement.ts'
import { blasThreads } from '../../../envs/python/blas.ts'
import { findEnvironment, stepsInThreads } from '../../../envs/registry.ts'
import { algorithmNamed, isCustomAlgorithm } from '../../../learn/algorithms/registry.ts'
import { resolveHyperparameters } from '../../../learn/hyperparameters.ts'
import { networkCostOf } from '../../../learn/machine/costs.ts'
import type { Workload } from '../../../learn/machine/plan.ts'
import { keepsEnvironments, runSizesOf } from '../../../learn/machine/run-sizes.ts'
import type { Circumstances } from '../../../learn/machine/summary.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { GpuUse, StepCost } from '../../../ports/machine.ts'
import { flag } from '../../../util/advice.ts'
import { spareAddressBytes } from '../../../util/threads/address-space.ts'
import { defaultMemoryLimit } from '../memory-watchdog.ts'
import { measuredModule } from '../preflight/preflight.ts'
import { spareFiles, spareThreads } from '../system/spare.ts'
import { builtinStepCost, pythonStepCost } from '../threads/task-times.ts'

/**
 * The share of a peer's memory, open files and threads that the plan may use. The rest is for a replay buffer, evaluations and networking.
 */
const PLANNED_SHARE = 0.5

/** The number of Python processes per actor thread: one steps while the policy computes actions for the other. */
const ACTOR_PROCESSES = 2

/** An environment module is timed before V8 has optimised its code, which adds up to this many milliseconds to a measured step. */
const COLD_MS = 0.2

/**
 * Waking the thread of a remote instance (envs/loading/remote) takes up to this many milliseconds of CPU time. An instance that is timed alone
 * pays this cost in every step, whereas in training all instances share the cost.
 */
const WAKING_MS = 2

/** The cost that is assumed for a step that was not measured. */
const FREE_STEP: StepCost = { stepMs: 0, cpuMs: 0, workerBytes: 0 }

/**
 * The input of the plan. `measured` is the cost of a step of a custom or Python environment, or null if no step was measured.
 * `gpuUse` is absent on the CPU.
 */
export type Situation = Workload & Circumstances & { readonly measured: StepCost | null; readonly gpuUse?: GpuUse }

export async function situationOf(settings: LearnerSettings, cores: number): Promise<Situation> {
  const { algorithm, environment, threads, chosen, maxStepsPerSecond, members = 1, localPeers = 1 } = settings
  const { id, options } = environment
  const { inPython, kind } = sourceOf(id)
  const spec = findEnvironment(id, options)
  const { cost: measured = null, saves = false, agents = spec.agents ?? 1 } = await measure(settings)
  const { epochs = 1, updatesPerStep, workers = 1 } = resolveHyperparameters(algorithm.id, algorithm.hyperparameters)
  const run = runSizesOf(settings, agents)
  const actors = actorsOf(settings)
  const vectors = actors || Number(workers)
  const vector = inPython ? spec.vector : kind === 'module' && isOwnVector(id, options) ? { size: null } : undefined
  const isolates = isIsolated(environment, options)
  const whyOneShard = whyNoShards(settings)
  const mostShards = whyOneShard === null ? cores : 1
  const memoryBytes = Math.min(settings.memoryLimitBytes ?? Number.POSITIVE_INFINITY, defaultMemoryLimit() / localPeers)
  return {
    ...{ cores, run, members, inPython, measured, actors, vectors, whyOneShard, mostShards, isolates },
    step: measured
      ? inPython
        ? measured
        : warmed(measured)
      : kind === 'builtin' && mostShards > 1
        ? builtinStepCost(id, options)
        : FREE_STEP,
    network: networkCostOf(layout(settings.network)),
    updates: updatesPerStep === undefined ? { epochs: Number(epochs) } : { perStep: Number(updatesPerStep) },
    budget: budgetOf(settings),
    episodeSteps: algorithm.episodeSteps,
    kernelCores: threads,
    memoryBytes: (PLANNED_SHARE * memoryBytes) / vectors,
    openFiles: (PLANNED_SHARE * spareFiles()) / vectors,
    spareThreads: (PLANNED_SHARE * spareThreads()) / localPeers / vectors,
    // A Python worker counts its BLAS threads and one more process, the shell that cleans up after it (envs/host/life/warden.ts).
    workerThreads: inPython ? 1 + blasThreads(process.env) : 1,
    // The instances of an asynchronous module wait concurrently within one worker. More workers then help only with computing, so there are
    // at most as many as cores.
    mostWorkersEach: measured !== null && (inPython || stepsInThreads(id, options)) ? (measured.waitsTogether ? cores : Infinity) : 1,
    // If the run's sizes are fixed (`rule` is null) and the instances can save their state, the number of instances stays fixed too, so
    // that a checkpoint continues their episodes on any machine.
    keepsEnvironments:
      (saves && run.rule === null) ||
      actors > 0 ||
      environment.sharing === 'exclusive' ||
      vector?.size != null ||
      keepsEnvironments(settings, run),
    wholeVectors: vector !== undefined,
    collectsAhead: !saves && collectsAhead(settings),
    given: {
      threads: chosen?.includes('threads') ? threads : undefined,
      workers: isolates && actors > 0 ? undefined : givenWorkers(settings),
      maxStepsPerSecond: maxStepsPerSecond ?? undefined,
    },
  }
}

/** Whether the user's program registered the environment or the algorithm, which then exists only in this thread. */
export function runsInline(settings: LearnerSettings): boolean {
  return isCustomAlgorithm(settings.algorithm.id) || livesHereOnly(settings)
}

/** Whether the user's program registered the environment, so that other threads cannot load it from a file. */
export function livesHereOnly({ environment: { id, options }, modules }: LearnerSettings): boolean {
  if (sourceOf(id).bundled) return false
  const { version } = findEnvironment(id, options)
  return !modules.some((module) => module.version === version)
}

/** The cost of a module's step in training. The faster the step, the more of its measured CPU time was due to cold code. */
function warmed(cost: StepCost): StepCost {
  const mostMs = COLD_MS + (cost.waitsTogether ? WAKING_MS : 0)
  const coldMs = (cost.cpuMs * mostMs) / (cost.cpuMs + mostMs)
  return { ...cost, stepMs: cost.stepMs - coldMs, cpuMs: cost.cpuMs - coldMs }
}

/** Why the learner cannot be divided into shards, as a phrase that continues "limited by". Returns null if it can be divided. */
function whyNoShards(settings: LearnerSettings): string | null {
  const { algorithm, environment, engine, deterministic, search, chosen } = settings
  const without = (what: string): string => `${what}, without which shards would use more`
  if (runsInline(settings)) return "this program's thread, in which the environment or the algorithm was registered"
  if (settings.modules.some(({ file }) => lentName(file) !== null))
    return "the program's thread, in which a class or function lives; given as a file, the environment would use all cores"
  if (!algorithmNamed(algorithm.id).averagesGradients) return `${algorithm.id}, which has no shards; ${flag('actors')} would use more`
  if (deterministic) return without(flag('deterministic', true))
  if (search) return `${flag('search')}, whose candidates take turns; more peers would use more`
  if (!ENGINES[engine].threads) return `the engine ${engine}, which has no shards`
  if (chosen?.includes('actors') && !sourceOf(environment.id).inPython) return without(flag('actors'))
  return Number.isFinite(spareAddressBytes()) ? without('ulimit -v') : null
}

/**
 * The steps and seconds to plan for. If the algorithm derives its rollout size from the run's length (`sizing`), they are the run's
 * horizon. With fixed sizes, they only estimate how long this peer will train.
 */
function budgetOf({ algorithm, members = 1, untilSteps, untilTotal, hasGoal }: LearnerSettings): Workload['budget'] {
  const { horizonSteps, horizonCounts, horizonSeconds: seconds, horizonOpen, sizing } = algorithm
  if (sizing === undefined) return { steps: Math.min(untilTotal ?? untilSteps ?? horizonSteps, hasGoal ? horizonSteps : Infinity) }
  if (horizonOpen || (seconds !== undefined && horizonCounts === undefined)) return { seconds }
  return { seconds, steps: horizonSteps * (horizonCounts === 'peer' ? members : 1) }
}

/**
 * Whether the environments keep stepping while the learner updates. They keep stepping with `policyLag` 1, which allows steps from the
 * previous policy. They also keep stepping with a replay buffer, except in three cases: in a deterministic run, because the steps made
 * during an update depend on timing; in a hyperparameter search, because those steps could end up with another candidate; and with actor
 * threads.
 */
function collectsAhead(settings: LearnerSettings): boolean {
  const { policyLag, updatesPerStep } = settings.algorithm.hyperparameters
  return policyLag === 1 || (updatesPerStep !== undefined && !settings.deterministic && !settings.search && actorsOf(settings) === 0)
}

async function measure({ environment: { id, options }, modules: [module] }: LearnerSettings): ReturnType<typeof measuredModule> {
  if (sourceOf(id).inPython) return { cost: pythonStepCost(id, options) }
  return module === undefined ? {} : measuredModule(module.file, options)
}

/**
 * The number of workers per vector environment, if the plan may not choose that number: `env.processes` for Python, `--actors` for a
 * module, or a fixed number with actor threads.
 */
function givenWorkers(settings: LearnerSettings): number | undefined {
  const { environment, actors, chosen } = settings
  const { id, options } = environment
  const hasActors = actorsOf(settings) > 0
  if (sourceOf(id).inPython) return (options.processes as number | undefined) ?? (hasActors ? ACTOR_PROCESSES : undefined)
  if (hasActors) return 1
  return chosen?.includes('actors') && stepsInThreads(id, options) ? Math.max(1, actors) : undefined
}

function actorsOf({ algorithm, actors }: LearnerSettings): number {
  return algorithmNamed(algorithm.id).loadActor === undefined ? 0 : actors
}
