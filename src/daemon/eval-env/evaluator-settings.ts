/**
 * Decides how many instances and workers the evaluation environment gets. Like any custom environment, it gets no more instances than
 * training, and only one instance if a second cannot be created. Its steps are timed, because they may be far slower than those of
 * training.
 */
import { hasIndex } from '../../envs/indexed.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { sourceOf } from '../../envs/source.ts'
import { EVALUATION_ROWS } from '../../learn/limits.ts'
import { surveyOf } from '../../platform/node/threads/preflight.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { MachineUse } from '../../ports/machine.ts'
import { GrapevineError } from '../../util/errors.ts'
import type { LoadedEnvironment } from './load.ts'

/** The settings of an evaluator that plays the policies of `learner` in `evalEnv`. `machine` is how training uses this machine. */
export async function evaluatorSettings(
  learner: LearnerSettings,
  machine: MachineUse | undefined,
  evalEnv: LoadedEnvironment,
): Promise<LearnerSettings> {
  const { module, ...environment } = evalEnv
  const { algorithm, cores = 1 } = learner
  const { vector } = findEnvironment(environment.id, environment.options)
  const wanted = vector?.size ?? Number(algorithm.hyperparameters.environments ?? EVALUATION_ROWS)
  const { instances, stepMs } = await surveyed(evalEnv, wanted)
  const isSpread =
    machine !== undefined && module !== undefined && !vector && !hasIndex(environment.options) && !('processes' in environment.options)
  const workers = Math.min(instances, Math.max(cores, machine?.workers ?? 1))
  return {
    ...learner,
    environment,
    inEvalEnv: true,
    modules: module === undefined ? [] : [module],
    algorithm: { ...algorithm, hyperparameters: { ...algorithm.hyperparameters, environments: instances } },
    ...(isSpread && {
      machine: { ...machine, evaluationWorkers: workers, environments: instances, step: { stepMs, cpuMs: stepMs, workerBytes: 0 } },
    }),
  }
}

async function surveyed(
  { id, options, module }: LoadedEnvironment,
  instances: number,
): Promise<{ readonly instances: number; readonly stepMs: number }> {
  if (sourceOf(id).kind === 'builtin' || instances === 1) return { instances, stepMs: 0 }
  try {
    const { differs, stepMs } = await surveyOf(id, module, options, { instances, depth: 'brief' })
    return { instances: differs === 'state' ? 1 : instances, stepMs }
  } catch (error) {
    // `besideOthers` means that a second instance could not be created. Any other failure recurs in the first evaluation, which reports it.
    return { instances: error instanceof GrapevineError && error.data.besideOthers === true ? 1 : instances, stepMs: 0 }
  }
}
