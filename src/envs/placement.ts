/**
 * Creates several instances of an environment as its rehearsal allows. Training and every evaluation go through `makeInstances`, so no
 * two instances share a process or a thread unless they were shown to be independent.
 */
import type { Sharing } from '../ports/files.ts'
import type { Options } from './contract/options/options.ts'
import type { VectorEnvironment } from './contract/types.ts'
import type { Supervision } from './host/supervisor.ts'
import { sourceOf } from './identity/source.ts'
import { findEnvironment, makeVectorEnv, OWN_THREADS, stepsInThreads } from './registry.ts'

/** An environment's id with what is known about its instances. Without `sharing`, nothing keeps them apart. */
export interface Placed {
  readonly id: string
  readonly sharing?: Sharing | undefined
}

/** Whether the user supplied a vector environment, whose rows Grapevine cannot place. */
export function isOwnVector(id: string, options: Options): boolean {
  const spec = findEnvironment(id, options)
  if (sourceOf(id).inPython) return spec.vector !== undefined
  return spec.makeVector !== undefined && !stepsInThreads(id, options)
}

/** Whether each instance can get a process or a thread. A class or function that lives in the user's thread cannot. */
export function canIsolate(id: string, options: Options): boolean {
  return sourceOf(id).inPython ? !isOwnVector(id, options) : stepsInThreads(id, options)
}

/** Whether each instance gets a process or a thread. */
export function isIsolated({ id, sharing = 'independent' }: Placed, options: Options): boolean {
  return sharing !== 'independent' && canIsolate(id, options)
}

/** Like `makeVectorEnv`, but with a process or thread for each instance where that is needed. */
export function makeInstances(placed: Placed, count: number, options: Options, faults?: Supervision, workers = 1): VectorEnvironment {
  const { id } = placed
  if (!isIsolated(placed, options)) return makeVectorEnv(id, count, options, faults, workers)
  if (sourceOf(id).inPython) return makeVectorEnv(id, count, { ...options, processes: count }, faults)
  // Even a single instance leaves this thread if it is known to share state, because a simulated peer's or an evaluation's may be here.
  return makeVectorEnv(id, count, options, faults, placed.sharing === 'shared' ? OWN_THREADS : count)
}
