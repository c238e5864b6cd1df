/** Arrays for the steps of a vector environment, and checks of their lengths. */
import { GrapevineError } from '../../util/errors.ts'
import { choicesOf, sizeOf } from './spaces.ts'
import type { ActionMasks, Movers, Space, VectorBuffers, VectorEnvironment } from './types.ts'

/** Allocates the arrays that `environment.step` writes into. `observations` is also used for `reset`. */
export function allocateBuffers({ count, observationSpace }: Pick<VectorEnvironment, 'count' | 'observationSpace'>): VectorBuffers {
  const length = count * sizeOf(observationSpace)
  return {
    observations: new Float32Array(length),
    rewards: new Float32Array(count),
    terminated: new Uint8Array(count),
    truncated: new Uint8Array(count),
    finalObservations: new Float32Array(length),
  }
}

/** Allocates the arrays that hold the player to move in each of `count` games. */
export function allocateMovers(count: number): Movers {
  return { observations: new Uint8Array(count), finalObservations: new Uint8Array(count) }
}

/** Allocates an array with room for one action of `space` for each of `count` rows. */
export function allocateActions(space: Space, count: number): Int32Array | Float32Array {
  return space.kind === 'discrete' ? new Int32Array(count) : new Float32Array(count * sizeOf(space))
}

/** Allocates action masks for `count` rows, with every action allowed. */
export function allocateMasks(space: Space, count: number): ActionMasks {
  const allowed = () => new Uint8Array(count * choicesOf(space)).fill(1)
  return { observations: allowed(), finalObservations: allowed() }
}

/** Throws the error `shape` unless `out` has `count` rows with observations of `width` values. */
export function checkBuffers(out: VectorBuffers, count: number, width: number): void {
  checkLength('observations', out.observations.length, count * width)
  checkLength('final observations', out.finalObservations.length, count * width)
  checkLength('rewards', Math.min(out.rewards.length, out.terminated.length, out.truncated.length), count)
}

export function checkLength(what: string, got: number, expected: number): void {
  if (got === expected) return
  const message = `The array of ${what} has ${got} elements where this environment writes ${expected}.`
  throw new GrapevineError('shape', 'local', message, { expected, got })
}
