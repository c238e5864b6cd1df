/** Gives SAC's network the useful range of wide continuous actions that the rehearsal has found (envs/rehearsal/reach.ts). */
import type { VectorEnvironment } from '../../envs/contract/types.ts'
import { actionBounds, narrowed, type Reach } from '../../envs/wrappers/actions.ts'
import { type WrapperUse, wrapVector } from '../../envs/wrappers/wrap.ts'
import type { NetworkSpec } from '../../ports/model.ts'
import { algorithmNamed } from '../algorithms/registry.ts'
import { CLASSIC_PRESET, hasPreset } from '../presets.ts'
import type { Task } from '../task.ts'
import { continuousActions } from './inherited-units.ts'

const WHOLE = { centre: 0, radius: 1 }

/** Whether the run is SAC's, with settings that are neither those of Stable-Baselines3 nor tuned for its environment. */
export function hasSquashedDefaults({ algorithm, environment, preset, isEntry, hasOwnModel }: Task): boolean {
  const isFree = preset !== CLASSIC_PRESET && !isEntry && !hasOwnModel
  return isFree && algorithmNamed(algorithm).actions === 'bounded' && !hasPreset(algorithm, environment, preset)
}

/** Demonstrations may hold actions of any size, so a run with them has no useful range. */
export function squashedReach(task: Task): Reach | undefined {
  return hasSquashedDefaults(task) && !task.isCloned ? task.survey?.reach : undefined
}

/** The action space as the policy has it before rescaling: the environment's, or that of the policy that the run starts from. */
export function boundedActions(wrappers: readonly WrapperUse[], inner: VectorEnvironment): VectorEnvironment['actionSpace'] {
  const bounding = wrappers.filter(({ id }) => id === 'boundAction')
  return wrapVector(inner, bounding).actionSpace
}

/** A run from a trained actor gets, for each action, the wider of that actor's range and the range that is useful now. */
export function withUsefulRange(network: NetworkSpec, task: Task, wrappers: readonly WrapperUse[], inner: VectorEnvironment): NetworkSpec {
  if (task.network !== undefined || network.critics === undefined) return network
  const [reach, { source }] = [squashedReach(task), task]
  const kept = source?.network.usefulRange
  // The rehearsal does not decide for demonstrated actions, nor where the bounds of training are unknown.
  if (kept && (task.isCloned || !source.actionBounds))
    return kept.length === continuousActions(network) ? { ...network, usefulRange: kept } : network
  if (reach === undefined) return network
  const bounds = actionBounds(boundedActions(wrappers, inner))
  const usefulRange = narrowed(bounds, reach).map((pair, i) => {
    const [[low, high], [from, to]] = [bounds[i]!, pair!]
    const own = high > low ? { centre: (from + to - low - high) / (high - low), radius: (to - from) / (high - low) } : WHOLE
    const trained = source && (kept?.[i] ?? WHOLE)
    return trained && trained.radius > own.radius ? trained : own
  })
  return usefulRange.some(({ radius }) => radius < 1) ? { ...network, usefulRange } : network
}
