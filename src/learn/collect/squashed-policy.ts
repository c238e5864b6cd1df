/**
 * SAC's rollout policy: samples from a squashed Gaussian. Before the first update it acts uniformly at random, so the replay buffer covers
 * all actions. With correlated noise the untrained policy acts instead, whose actions cover the range nearly as evenly.
 */

import { squashedActions } from '../maths/squashed.ts'
import { prefix } from '../networks/heads/head.ts'
import { SquashedHead } from '../networks/heads/squashed.ts'
import { requireBounds } from '../networks/networks.ts'
import type { CollectorOptions, RolloutPolicy } from './collector.ts'

/** If `startsRandomly` returns false, the policy chooses the actions from the first step on. */
export function squashedPolicy(
  { environment: all, network, random, noise }: CollectorOptions,
  startsRandomly = (): boolean => true,
): RolloutPolicy {
  const { actionSpace, count, observationSpace, scaling } = all
  const { low, high } = requireBounds(actionSpace)
  const head = new SquashedHead(network, low, high)
  // A scratch buffer for normalised observations, because the rollout stores them unnormalised.
  const room = new Float32Array(count * observationSpace.low.length)
  return {
    act({ observations, actions }, { environment, into, parameters, first }) {
      if (environment.taken !== undefined) environment.taken(actions)
      else if (into.version === 0 && !noise && startsRandomly())
        for (let i = 0; i < actions.length; i++) actions[i] = 2 * random.uniform() - 1
      else {
        const scaled = prefix(room, observations.length)
        scaled.set(observations)
        scaling?.apply(scaled)
        network.forward(parameters, scaled, environment.count)
        const colour = noise ? (i: number, white: number): number => noise.next(first * low.length + i, white) : undefined
        squashedActions(random, network.output('mean'), network.output('logStd'), actions as Float32Array, colour)
      }
    },
    executable: (actions) => head.executable(actions),
  }
}
