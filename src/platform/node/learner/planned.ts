/**
 * Starts a learner with the shards, workers and threads that suit this machine, by writing the plan (learn/machine/plan.ts) into its
 * settings. If the environment cannot be created as planned, the fallbacks are the manifest's number of instances, and then a single
 * worker.
 */

import { sourceOf } from '../../../envs/identity/source.ts'
import { SEPARATE_RANDOM } from '../../../envs/python/tasks/options.ts'
import { tooFewWorkersError } from '../../../envs/rehearsal/texts.ts'
import { planMachine } from '../../../learn/machine/plan.ts'
import { summaryOf } from '../../../learn/machine/summary.ts'
import type { Learner } from '../../../ports/learner.ts'
import type { LearnerSettings } from '../../../ports/learner-settings.ts'
import type { MachineReason, MachineUse } from '../../../ports/machine.ts'
import { GrapevineError } from '../../../util/errors.ts'
import { chooseGpu } from './gpu-choice.ts'
import { type Situation, situationOf } from './workload.ts'

const ONE_WORKER = { mostShards: 1, mostWorkersEach: 1, keepsEnvironments: true }

/** Tries the plans from the largest to the smallest. If all fail, rejects with the error that `start` gave for the smallest. */
export async function startPlanned(
  settings: LearnerSettings,
  start: (planned: LearnerSettings) => Promise<Learner>,
  signal?: AbortSignal,
): Promise<Learner> {
  const plans = await plansFor(settings, {}, signal)
  if (plans.length === 0) return start(await unplanned(settings, signal))
  for (;;) {
    try {
      return await start(withPlan(settings, plans.shift()!))
    } catch (error) {
      if (!(error instanceof GrapevineError) || error.code === 'stopped') throw error
      // The system refused a thread, under a limit that the plan did not know. Plan again with no spare threads, because a plan that only
      // just fits would leave no thread for evaluations.
      if (error.code === 'thread_limit') return start(withPlan(settings, (await plansFor(settings, { spareThreads: 0 }, signal))[0]!))
      if (plans.length === 0) throw error
    }
  }
}

/**
 * The best plan, followed by its fallbacks. The list is empty if no cores are given, or if the user's program steps the environments
 * itself.
 */
export async function plansFor(settings: LearnerSettings, limits: Partial<Situation> = {}, signal?: AbortSignal): Promise<MachineUse[]> {
  const { cores, environment } = settings
  if (cores === undefined || sourceOf(environment.id).kind === 'program') return []
  let situation = await situationOf(settings, cores)
  const narrowed = (by: Partial<Situation>, reason?: MachineReason): MachineUse => {
    situation = { ...situation, ...by }
    return useOf(settings, situation, reason)
  }
  requireWorkerEach(settings, situation)
  const best = narrowed({ ...(await chooseGpu(settings, situation, signal)), ...limits })
  const plans = [best]
  if (best.widening > 1) plans.push(narrowed({ keepsEnvironments: true }, 'refused'))
  const { shards, workers } = plans.at(-1)!
  if (shards > 1 || (workers > 1 && situation.given.workers === undefined && !situation.isolates))
    plans.push(narrowed(ONE_WORKER, 'refused'))
  return plans
}

/**
 * The number of shards whose threads are worth starting before the environment has been surveyed. It is 1 if the machine's limits bind the
 * plan, because early threads would then count against the real plan.
 */
export async function expectedShards(settings: LearnerSettings): Promise<number> {
  if (settings.cores === undefined) return 1
  const { shards, reason } = planMachine(await situationOf(settings, settings.cores))
  return ['memory', 'open_files', 'threads'].includes(reason) ? 1 : shards
}

/** The settings of a learner without a plan. It has one core unless the user gave threads, and may still have a GPU. */
async function unplanned(settings: LearnerSettings, signal?: AbortSignal): Promise<LearnerSettings> {
  const { cores, gpuWish, chosen, threads } = settings
  const decided = cores !== undefined && gpuWish ? await chooseGpu(settings, await situationOf(settings, 1), signal) : null
  return { ...settings, threads: chosen?.includes('threads') ? threads : 1, gpu: decided?.gpuUse }
}

/** Plans for `situation`, and adds the cores used, the reason for the plan's size, and a summary for the user. */
function useOf(settings: LearnerSettings, situation: Situation, reason?: MachineReason): MachineUse {
  const { cores, actors, vectors, measured, inPython, gpuUse, gpuText } = situation
  const made = planMachine(situation)
  const plan = {
    ...made,
    ...(gpuUse && { gpu: gpuUse }),
    ...(gpuText && { gpuText }),
    step: measured,
    usedCores: actors === 0 ? made.usedCores : Math.min(cores, made.threads + vectors * made.workers),
    reason: reason ?? (inPython && measured === null && made.reason === 'fast_steps' ? 'unmeasured' : made.reason),
  }
  return { ...plan, summary: summaryOf(plan, settings, situation) }
}

/** Throws `shared_state` if the user gave fewer workers than instances, and those are known to need one each. */
function requireWorkerEach({ environment }: LearnerSettings, { isolates, given: { workers }, run }: Situation): void {
  if (isolates && workers !== undefined && workers < run.environments) throw tooFewWorkersError(environment.id, workers, run.environments)
}

function withPlan(settings: LearnerSettings, machine: MachineUse): LearnerSettings {
  const { environment, deterministic, modules } = settings
  // Custom environments often draw from Python's global generators, which the instances of a process would share. A deterministic run keeps
  // those generators separate, so that results do not depend on the number of processes.
  const inPython = { processes: machine.workers / machine.shards, ...(deterministic && modules.length > 0 && { [SEPARATE_RANDOM]: true }) }
  return {
    ...settings,
    environment: sourceOf(environment.id).inPython ? { ...environment, options: { ...environment.options, ...inPython } } : environment,
    threads: machine.threads,
    machine,
    gpu: machine.gpu,
  }
}
