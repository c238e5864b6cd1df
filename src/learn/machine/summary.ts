/** Describes in one sentence how a peer uses its machine: how many cores, what limits that number, and what would use more. */

import { sourceOf } from '../../envs/identity/source.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { MachinePlan, MachineReason } from '../../ports/machine.ts'
import { assignedName, byCaller, flag } from '../../util/advice.ts'
import { type RunSizes, sizesAlone } from '../sizes/sizes.ts'
import { mostlyWaits } from './costs.ts'

export interface Circumstances {
  readonly run: RunSizes
  /** The number of planned vector environments that the learner has. */
  readonly vectors: number
  /** The number of actor threads that step the vectors, or 0. */
  readonly actors: number
  /** Why the run has at most one shard, as a phrase that continues "limited by". Null if it can have more. */
  readonly whyOneShard: string | null
  /** Where updates run and why, as a clause. Absent if no GPU came into question. */
  readonly gpuText?: string
  /** Whether the settings fix the number of environments, so that the plan cannot change it. */
  readonly keepsEnvironments: boolean
}

export function summaryOf(plan: MachinePlan, settings: LearnerSettings, circumstances: Circumstances): string {
  const { cores, usedCores, shards, workers, environments, threads, step } = plan
  const { vectors, actors, gpuText } = circumstances
  const own = actors > 0 ? several(actors, 'actor thread') : shards > 1 ? null : "the learner's thread"
  const stepping = sourceOf(settings.environment.id).inPython
    ? several(vectors * workers, 'Python process', 'es')
    : workers > shards
      ? several(vectors * workers, 'worker thread')
      : own
  const where = [shards > 1 && `${shards} shards`, stepping].filter(Boolean).join(' with ')
  const cost = step === null ? '' : ` (${Number(step.stepMs.toPrecision(2))} ms a step${mostlyWaits(step) ? ', mostly waiting' : ''})`
  const kernels = threads > 1 ? `, updates in ${shards * threads} threads` : ''
  const used = `${usedCores} of ${several(cores, 'core')}${settings.algorithm.horizonOpen ? growthText(plan, circumstances.run) : ''}`
  const limit = limitText(plan, settings, circumstances)
  return `${several(vectors * environments, 'environment')}${cost} in ${where}${kernels}, on ${used}; ${gpuText ? `${gpuText}; ` : ''}the speed is limited by ${limit}`
}

/** For a run without a budget, a phrase that says by which step all shards are in use. Empty if all are used from the start. */
function growthText(plan: MachinePlan, run: RunSizes): string {
  const awake = (steps: number): number => sizesAlone(run, plan, steps).shards
  if (awake(0) === plan.shards) return ''
  let [digit, power] = [1, 1]
  while (awake(digit * power) < plan.shards) [digit, power] = digit === 9 ? [1, 10 * power] : [digit + 1, power]
  return ` by step ${(digit * power).toLocaleString('en-US')} (without a budget it begins with ${several(awake(0), 'shard')})`
}

function limitText(plan: MachinePlan, settings: LearnerSettings, { actors, whyOneShard, keepsEnvironments }: Circumstances): string {
  const { cores, workers, suggested } = plan
  const { environment, maxStepsPerSecond, deterministic } = settings
  const steps = suggested?.steps.toLocaleString('en-US').replaceAll(',', '_') ?? ''
  const budget = byCaller({
    shell: `--until total=${suggested?.steps}`,
    python: `total_steps=${steps}`,
    typescript: `totalSteps: ${steps}`,
  })
  const count = assignedName('environments')
  const { batchSize, updatesPerStep } = settings.algorithm.hyperparameters
  const batch = updatesPerStep !== undefined ? 'batchSize' : batchSize === undefined ? 'environments' : 'both environments and batchSize'
  const limits: Readonly<Record<MachineReason, string>> = {
    unmeasured: 'the environment, whose steps could not be timed',
    fast_steps: `steps so fast that more cores would not pay; several times the ${count} may use more`,
    given: sourceOf(environment.id).inPython && actors === 0 ? `env.processes=${workers}` : `the number of ${flag('actors')}`,
    cores: `${several(cores, 'core')} (${flag('cores')})`,
    memory: `the memory that more shards or workers would take (${flag('max-memory')})`,
    threads: 'the number of threads; a higher ulimit -u or pids.max would use more',
    open_files: 'the number of open files; a higher ulimit -n would use more',
    environments: `the number of environments${keepsEnvironments ? ', which the settings fix' : ''}; raising ${count} would use more`,
    budget: `the budget, which is too small for more; ${budget} would use ${several(suggested?.cores ?? cores, 'core')}`,
    updates: `the updates, which are too small to divide further; thousands of samples in each would use more, through ${assignedName(batch)}`,
    pace: `maxStepsPerSecond=${maxStepsPerSecond}`,
    refused: 'the environment, which failed in more workers or instances',
    one_shard: whyOneShard ?? 'one shard',
    one_vector: `the vector environment, which is never divided; a function is copied to more cores unless ${deterministic ? flag('deterministic', true) : `${count} or ${assignedName('rolloutLength')}`} is given`,
  }
  return limits[plan.reason]
}

function several(count: number, noun: string, ending = 's'): string {
  return `${count} ${noun}${count === 1 ? '' : ending}`
}
