/** Describes in one sentence how a peer uses its machine: its environments, workers and threads, and what limits its speed. */

import { sourceOf } from '../../envs/source.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { MachinePlan, MachineReason } from '../../ports/machine.ts'
import { flag } from '../../util/advice.ts'
import { mostlyWaits } from './plan.ts'

/**
 * `vectors` is the number of planned vector environments that the learner has. `actors` is the number of actor threads that step them, or
 * 0.
 */
export function summaryOf(plan: MachinePlan, { environment, maxStepsPerSecond }: LearnerSettings, vectors: number, actors: number): string {
  const { cores, workers, environments, threads, step } = plan
  const { inPython } = sourceOf(environment.id)
  const own = actors > 0 ? several(actors, 'actor thread') : "the learner's thread"
  const where = inPython
    ? several(vectors * workers, 'Python process', 'es')
    : workers > 1
      ? several(vectors * workers, 'worker thread')
      : own
  const cost = step === null ? '' : ` (${Number(step.stepMs.toPrecision(2))} ms a step${mostlyWaits(step) ? ', mostly waiting' : ''})`
  const kernels = threads > 1 ? `, updates in ${threads} threads` : ''
  const limits: Readonly<Record<MachineReason, string>> = {
    unmeasured: threads + actors > 1 ? 'the cores that these run on' : 'one core',
    fast_steps: `${workers * threads > 1 || plan.overlaps || plan.halves ? 'the cores that these run on' : 'one core'}, as more workers would not pay`,
    given: inPython && actors === 0 ? `env.processes=${workers}` : `the number of ${flag('actors')}`,
    cores: `${several(cores, 'core')} (${flag('cores')})`,
    memory: 'the memory that more workers would take',
    environments: 'the number of environments',
    updates: 'the updates',
    pace: `maxStepsPerSecond=${maxStepsPerSecond}`,
    refused: 'the environment, which failed in more workers or instances',
    one_vector: `the vector environment, which is not divided if it is given as an instance or with ${flag('deterministic', true)}`,
    shared_state: `one thread, which ${flag('deterministic', true)} needs as the instances share state or draw without a seed`,
  }
  return `${several(vectors * environments, 'environment')}${cost} in ${where}${kernels}; the speed is limited by ${limits[plan.reason]}`
}

function several(count: number, noun: string, ending = 's'): string {
  return `${count} ${noun}${count === 1 ? '' : ending}`
}
