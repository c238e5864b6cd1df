/**
 * Starts a learner with the number of workers and threads that suits this machine. It measures what the plan (learn/machine/plan.ts) needs,
 * and writes the plan into the learner's settings. The step times come from earlier checks of the environment where possible, so measuring
 * usually creates no instance. If the environment cannot be created as planned, the fallbacks are the manifest's number of instances, and
 * then a single worker.
 */

import { layout } from '../../../engines/layout/layout.ts'
import { SEPARATE_RANDOM } from '../../../envs/python/tasks/options.ts'
import { findEnvironment, stepsInThreads } from '../../../envs/registry.ts'
import { sourceOf } from '../../../envs/source.ts'
import { algorithmNamed } from '../../../learn/algorithms/registry.ts'
import { paysForWorkers, planMachine, type Workload } from '../../../learn/machine/plan.ts'
import { summaryOf } from '../../../learn/machine/summary.ts'
import { wideningsOf } from '../../../learn/machine/widening.ts'
import type { Learner } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { MachinePlan } from '../../../ports/machine.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { ranksOnNode } from '../../../util/ranks.ts'
import { defaultMemoryLimit } from '../memory-watchdog.ts'
import { measuredModule, surveyModule } from '../threads/preflight.ts'
import { pythonStepCost, updateMsPerStep, updatesOf } from '../threads/task-times.ts'

/** Share of a peer's memory that its workers may take; the rest is for the learner, its replay buffer and evaluations. */
const WORKERS_MEMORY_SHARE = 0.5

/** The number of Python processes per actor thread: one steps while the policy computes actions for the other. */
const ACTOR_PROCESSES = 2

/** Tries the plans from the largest to the smallest. If all fail, rejects with the error that `start` gave for the smallest. */
export async function startPlanned(settings: LearnerSettings, start: (planned: LearnerSettings) => Promise<Learner>): Promise<Learner> {
  const { cores } = settings
  if (cores === undefined || sourceOf(settings.environment.id).kind === 'program')
    return start(settings.chosen?.includes('threads') ? settings : { ...settings, threads: 1 })
  const workload = await workloadOf(settings, cores)
  const narrow = planMachine({ ...workload, widenings: [1] })
  if (staysWhole(settings)) {
    const { halves: _, ...whole } = narrow
    const { processes = 1 } = settings.environment.options
    return start(withPlan(settings, processes === 1 ? { ...whole, workers: 1, reason: 'one_vector' } : whole))
  }
  const wide = planMachine(workload)
  // Instances of a module share state only within a thread. If they do share state, results would depend on the number of threads, so a
  // deterministic run uses one.
  if (settings.deterministic && narrow.workers > 1 && !sourceOf(settings.environment.id).inPython && !(await bearsCompany(settings)))
    return start(withPlan(settings, { ...narrow, workers: 1, reason: 'shared_state' }))
  const mayWiden = wide.widening > 1 && (workload.environments > 1 || (await bearsCompany(settings)))
  const refused = (plan: MachinePlan): MachinePlan => ({ ...plan, reason: 'refused' })
  const plans = mayWiden ? [wide, refused(narrow)] : [narrow]
  if (narrow.workers > 1 && workload.given.workers === undefined) plans.push(refused({ ...narrow, workers: 1 }))
  for (const plan of plans.slice(0, -1)) {
    try {
      return await start(withPlan(settings, plan))
    } catch (error) {
      if (!(error instanceof GrapevineError) || error.code === 'stopped') throw error
    }
  }
  return start(withPlan(settings, plans.at(-1)!))
}

/**
 * Whether the user's vector environment must not be divided by the plan: it has a fixed size, or the run is deterministic. The rows of a
 * vector may share a random stream, so dividing it could make results depend on the machine.
 */
function staysWhole({ environment: { id, options }, deterministic }: LearnerSettings): boolean {
  const vector = sourceOf(id).inPython ? findEnvironment(id, options).vector : undefined
  return vector !== undefined && (deterministic || vector.size !== null)
}

async function workloadOf(settings: LearnerSettings, cores: number): Promise<Workload> {
  const { algorithm, threads, chosen, maxStepsPerSecond } = settings
  const { cost: step = null, saves = false } = await measured(settings)
  const workers = givenWorkers(settings)
  return {
    cores,
    memoryBytes:
      (WORKERS_MEMORY_SHARE * Math.min(settings.memoryLimitBytes ?? Infinity, defaultMemoryLimit() / ranksOnNode(process.env))) /
      vectorsOf(settings),
    step,
    updateMs: paysForWorkers(step) ? await updateMsPerStep(settings) : 0,
    environments: Number(algorithm.hyperparameters.environments),
    // A checkpoint that contains the instances' states can only be loaded with the same number of instances.
    widenings: saves || actorsOf(settings) > 0 ? [1] : wideningsOf(settings),
    batch: updatesOf(algorithm.hyperparameters).batch,
    parameters: settings.deterministic ? undefined : layout(settings.network).parameterCount,
    collectsAhead: !saves && collectsAhead(settings),
    inPython: sourceOf(settings.environment.id).inPython && actorsOf(settings) === 0,
    kernelCores: threads,
    given: { threads: chosen?.includes('threads') ? threads : undefined, workers, maxStepsPerSecond: maxStepsPerSecond ?? undefined },
  }
}

/**
 * Whether the environments keep stepping while the learner updates. They do with `policyLag` 1, which allows steps from the previous
 * policy. They also do with a replay buffer, except in three cases: in a deterministic run, because the steps made during an update depend
 * on timing; in a hyperparameter search, because those steps could end up with another candidate; and with actor threads.
 */
function collectsAhead(settings: LearnerSettings): boolean {
  const { policyLag, updatesPerStep } = settings.algorithm.hyperparameters
  return policyLag === 1 || (updatesPerStep !== undefined && !settings.deterministic && !settings.search && actorsOf(settings) === 0)
}

async function measured({ environment: { id, options }, modules: [module] }: LearnerSettings): ReturnType<typeof measuredModule> {
  if (sourceOf(id).inPython) return { cost: pythonStepCost(id, options) }
  return module !== undefined && stepsInThreads(id, options) ? measuredModule(module.file, options) : {}
}

/**
 * The number of workers per vector environment, if it is not the plan's to choose: `env.processes` for Python, `--actors` for a module, or
 * a fixed number with actor threads.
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

/** The number of vector environments: one per actor thread, or without actor threads, one for each of the algorithm's `workers`. */
function vectorsOf(settings: LearnerSettings): number {
  return actorsOf(settings) || Number(settings.algorithm.hyperparameters.workers ?? 1)
}

/**
 * Whether a second instance of a custom environment leaves the first instance's steps unchanged. That can fail if the instances share a
 * port or a simulated world.
 */
async function bearsCompany({ environment: { id, options }, modules: [module] }: LearnerSettings): Promise<boolean> {
  if (module === undefined) return true
  const apart = sourceOf(id).inPython ? { ...options, processes: 2 } : options
  const survey = await surveyModule(module.file, apart, { instances: 2, depth: 'repeat' }).catch(() => null)
  return survey?.differs === null
}

function withPlan(settings: LearnerSettings, plan: MachinePlan): LearnerSettings {
  const { environment, deterministic, modules } = settings
  // Custom environments often draw from Python's global generators, which the instances of a process would share. A deterministic run keeps
  // those generators separate, so that results do not depend on the number of processes.
  const inPython = {
    processes: plan.workers,
    ...(deterministic && modules.length > 0 ? { [SEPARATE_RANDOM]: true } : {}),
  }
  return {
    ...settings,
    environment: sourceOf(environment.id).inPython ? { ...environment, options: { ...environment.options, ...inPython } } : environment,
    threads: plan.threads,
    machine: { ...plan, summary: summaryOf(plan, settings, vectorsOf(settings), actorsOf(settings)) },
  }
}
