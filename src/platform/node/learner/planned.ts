/**
 * Starts a learner as this machine suits it: measures what the plan (learn/machine/plan.ts) needs, and puts the plan into the learner's settings.
 * Environments in Python were timed when they were described, and modules when they were tried, so that measuring creates no instance of its own.
 * Where the environment cannot be created as planned, it is created with the manifest's number of instances, and then in a single worker.
 */

import { SEPARATE_RANDOM } from '../../../envs/python/tasks/options.ts'
import { stepsInThreads } from '../../../envs/registry.ts'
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

/** Python processes of each actor thread: one steps while the policy acts in the other. */
const ACTOR_PROCESSES = 2

/** Rejects with what `start` rejects with for the most modest plan. */
export async function startPlanned(settings: LearnerSettings, start: (planned: LearnerSettings) => Promise<Learner>): Promise<Learner> {
  const { cores } = settings
  if (cores === undefined || sourceOf(settings.environment.id).kind === 'program')
    return start(settings.chosen?.includes('threads') ? settings : { ...settings, threads: 1 })
  const workload = await workloadOf(settings, cores)
  const narrow = planMachine({ ...workload, widenings: [1] })
  const wide = planMachine(workload)
  // What a module's instances share, they share by thread, so the curve would depend on their number.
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
    // A checkpoint that holds the instances fits only their number.
    widenings: saves || actorsOf(settings) > 0 ? [1] : wideningsOf(settings),
    batch: updatesOf(algorithm.hyperparameters).batch,
    kernelCores: threads,
    given: { threads: chosen?.includes('threads') ? threads : undefined, workers, maxStepsPerSecond: maxStepsPerSecond ?? undefined },
  }
}

async function measured({ environment: { id, options }, modules: [module] }: LearnerSettings): ReturnType<typeof measuredModule> {
  if (sourceOf(id).inPython) return { cost: pythonStepCost(id, options) }
  return module !== undefined && stepsInThreads(id, options) ? measuredModule(module.file, options) : {}
}

/** Of one vector: `env.processes` in Python, `--actors` for a module. */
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

/** Each actor thread has a vector, and without them each of an algorithm's `workers`. */
function vectorsOf(settings: LearnerSettings): number {
  return actorsOf(settings) || Number(settings.algorithm.hyperparameters.workers ?? 1)
}

/** A custom environment of which the run has one instance may have one port or one world: a second must leave the first one's steps as they were. */
async function bearsCompany({ environment: { id, options }, modules: [module] }: LearnerSettings): Promise<boolean> {
  if (module === undefined) return true
  const apart = sourceOf(id).inPython ? { ...options, processes: 2 } : options
  const survey = await surveyModule(module.file, apart, { instances: 2, depth: 'repeat' }).catch(() => null)
  return survey?.differs === null
}

function withPlan(settings: LearnerSettings, plan: MachinePlan): LearnerSettings {
  const { environment, deterministic, modules } = settings
  // Custom environments often draw from Python's global generators, which the instances of a process would share.
  const inPython = { processes: plan.workers, ...(deterministic && modules.length > 0 ? { [SEPARATE_RANDOM]: true } : {}) }
  return {
    ...settings,
    environment: sourceOf(environment.id).inPython ? { ...environment, options: { ...environment.options, ...inPython } } : environment,
    threads: plan.threads,
    machine: { ...plan, summary: summaryOf(plan, settings, vectorsOf(settings), actorsOf(settings)) },
  }
}
