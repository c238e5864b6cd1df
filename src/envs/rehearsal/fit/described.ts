/**
 * An environment's spaces, for code that wraps or compares them and takes no step. One instance is created for each set of options in a
 * thread, and closed at once. So a run's policy can be built when training has ended, even if no instance can be created by then.
 */

import type { Options } from '../../contract/options/options.ts'
import type { VectorEnvironment } from '../../contract/types.ts'
import { findEnvironment, lookedOnce, makeVectorEnv } from '../../registry.ts'

const described = new WeakMap()

/** A vector of one instance that has only its description: it cannot be played, and needs no closing. Throws as `makeVectorEnv` does. */
export function describedVector(id: string, options: Options): VectorEnvironment {
  return lookedOnce<VectorEnvironment>(described, findEnvironment(id, options), options, () => {
    const vector = makeVectorEnv(id, 1, options)
    const { count, observationSpace, actionSpace, actionMasks, team, movers } = vector
    vector.close()
    // Some wrappers are refused for a vector that has no `restart`.
    const methods = { reset: unplayable, step: unplayable, ...(vector.restart && { restart: unplayable }), close: () => {} }
    return { count, observationSpace, actionSpace, actionMasks, team, movers, ...methods }
  })
}

function unplayable(): never {
  throw new Error('A described vector has no instance to play.')
}
