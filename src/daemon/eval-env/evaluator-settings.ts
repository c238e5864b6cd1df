/**
 * Decides how many instances and workers the evaluation environment gets. Like any custom environment, it gets no more instances than
 * training, and only one instance if a second would disturb it. Its steps are timed, because they may be far slower than those of
 * training.
 */

import { hasIndex } from '../../envs/contract/options/indexed.ts'
import { PARTS_LEFT_OUT } from '../../envs/contract/options/order.ts'
import { sourceOf } from '../../envs/identity/source.ts'
import { findEnvironment } from '../../envs/registry.ts'
import { EVALUATION_ROWS } from '../../learn/limits.ts'
import { actorNetwork, actorWrappers } from '../../learn/networks/actor-alone.ts'
import { rehearsalOf } from '../../platform/node/preflight/stage.ts'
import type { Sharing } from '../../ports/files.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import type { MachineUse } from '../../ports/machine.ts'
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
  const { stepMs, sharing } = await rehearsed(evalEnv, wanted)
  const instances = sharing === 'exclusive' ? 1 : wanted
  const isSpread =
    machine !== undefined && module !== undefined && !vector && !hasIndex(environment.options) && !('processes' in environment.options)
  const workers = Math.min(instances, Math.max(cores, machine?.workers ?? 1))
  return {
    ...learner,
    ...(PARTS_LEFT_OUT in environment.options && { wrappers: actorWrappers(learner.wrappers), network: actorNetwork(learner.network) }),
    environment: { ...environment, sharing },
    inEvalEnv: true,
    modules: module === undefined ? [] : [module],
    algorithm: { ...algorithm, hyperparameters: { ...algorithm.hyperparameters, environments: instances } },
    ...(isSpread && {
      machine: { ...machine, evaluationWorkers: workers, environments: instances, step: { stepMs, cpuMs: stepMs, workerBytes: 0 } },
    }),
  }
}

async function rehearsed(evalEnv: LoadedEnvironment, instances: number): Promise<{ readonly stepMs: number; readonly sharing?: Sharing }> {
  if (sourceOf(evalEnv.id).kind === 'builtin' || instances === 1) return { stepMs: 0 }
  // A failure of the only instance recurs in the first evaluation, which reports it.
  return rehearsalOf(evalEnv, { depth: 'brief', hasSeveral: true }).catch(() => ({ stepMs: 0, sharing: 'unproven' }))
}
