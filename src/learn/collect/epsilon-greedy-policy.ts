/**
 * Ape-X's rollout policy: epsilon-greedy, with one epsilon per environment. It records its Q values, from which the initial priorities are
 * computed, so the rollout's shape needs `qValues`.
 */

import type { Arena } from '../../engines/engine.ts'
import type { SeededRandom } from '../../util/random.ts'
import { forbid } from '../maths/masks.ts'
import { bestAction, duelingValues } from '../maths/q-losses.ts'
import { prefix } from '../networks/heads/head.ts'
import { requireDiscrete } from '../networks/networks.ts'
import type { CollectorOptions, RolloutPolicy } from './collector.ts'

export function epsilonGreedyPolicy({ environment: all, network, random }: CollectorOptions, epsilons: Float64Array): RolloutPolicy {
  const width = requireDiscrete(all.actionSpace)
  const room = new Float32Array(all.count * width)
  const scaling = all.scaling?.deferred ? all.scaling : null
  const scaledRoom = new Float32Array(scaling === null ? 0 : all.count * all.observationSpace.low.length)
  /**
   * If normalisation is deferred until a batch is learned from, the rollout keeps raw observations, and the network reads a normalised
   * copy.
   */
  const scaled = (observations: Float32Array): Float32Array => {
    if (scaling === null) return observations
    const copy = prefix(scaledRoom, observations.length)
    copy.set(observations)
    scaling.apply(copy)
    return copy
  }
  /** Q values [rows, actions]; minus infinity for masked actions. */
  const evaluate = (parameters: Arena, observations: Float32Array, masks: Uint8Array | null, rows: number): Float32Array => {
    const q = prefix(room, rows * width)
    network.forward(parameters, scaled(observations), rows)
    duelingValues(network.output('value'), network.output('advantage'), q)
    if (masks !== null) forbid(q, masks)
    return q
  }
  return {
    act({ observations, actions, masks, bestQ, actionQ }, { environment, first, parameters }) {
      const q = evaluate(parameters, observations, masks, actions.length)
      for (let row = 0; row < actions.length; row++) {
        const best = bestAction(q, row * width, width)
        actions[row] = random.uniform() < epsilons[first + row]! ? anyAllowed(random, masks, row, width) : best
        bestQ[row] = q[row * width + best]!
      }
      environment.taken?.(actions)
      for (let row = 0; row < actions.length; row++) actionQ[row] = q[row * width + actions[row]!]!
    },
    executable: (actions) => actions,
    bootstrap(_, { parameters, into: { finalObservations, finalMasks, finalQ, shape } }, from, to) {
      const size = shape.observationSize
      const masks = finalMasks?.subarray(from * width, to * width) ?? null
      const q = evaluate(parameters, finalObservations.subarray(from * size, to * size), masks, to - from)
      for (let i = 0; i < to - from; i++) finalQ[from + i] = q[i * width + bestAction(q, i * width, width)]!
    },
  }
}

/** A uniform draw from the actions that the mask of a row allows. */
function anyAllowed(random: SeededRandom, masks: Uint8Array | null, row: number, width: number): number {
  if (masks === null) return random.below(width)
  const first = row * width
  let allowed = 0
  for (let action = 0; action < width; action++) allowed += masks[first + action]!
  let action = masks.indexOf(1, first)
  for (let skip = random.below(allowed); skip > 0; skip--) action = masks.indexOf(1, action + 1)
  return action - first
}
