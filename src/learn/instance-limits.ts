/** Reads from a run's settings what envs/host/grants.ts needs to decide about further instances. */
import type { Limits } from '../envs/host/grants.ts'
import type { Single } from '../envs/host/life/single.ts'
import type { StatedEnvironment } from '../ports/files.ts'
import type { LearnerSettings } from '../ports/learner-settings.ts'
import { COMMON } from './algorithms/rules.ts'
import { trainedInstances } from './collect/instances.ts'

type Planned = Pick<LearnerSettings, 'algorithm' | 'chosen'> & {
  readonly environment: Pick<LearnerSettings['environment'], 'id' | 'options'>
}

export function limitsOf({ environment: { id, options }, algorithm, chosen }: Planned): Limits {
  const { instances } = trainedInstances(id, algorithm)
  const isGiven = (algorithm.sizing?.given ?? chosen)?.includes('environments') === true
  const isScarce = isGiven && instances !== undefined && instances < COMMON.environments.initial
  return { instances: algorithm.freeInstances ? undefined : instances, options, isScarce }
}

/** The argument of `declareSingle` for an existing run. */
export function singleOf(run: Planned & { readonly environment: StatedEnvironment }): Single | null {
  const { spaces, players } = run.environment
  return limitsOf(run).instances === 1 ? { masked: spaces?.masked, players } : null
}
