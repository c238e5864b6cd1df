/** Converts between TD errors and priorities, and computes a batch's importance weights. [Schaul et al. 2016, arXiv 1511.05952] */
import { pow } from '../../util/maths.ts'
import { requireLength } from '../../util/shapes.ts'

/** Keeps the priority of a transition with zero error above 0. [RLlib's prioritized_replay_eps] */
const PRIORITY_EPSILON = 1e-6

/** (|tdError| + 1e-6)^alpha */
export function priorityOf(tdError: number, alpha: number): number {
  return pow(Math.abs(tdError) + PRIORITY_EPSILON, alpha)
}

/** The absolute TD error that gives this priority. 0 for uniform replay (alpha 0). */
export function errorOf(priority: number, alpha: number): number {
  return alpha === 0 ? 0 : Math.max(0, pow(priority, 1 / alpha) - PRIORITY_EPSILON)
}

/** (p_i / min_j p_j)^-beta into `weights`, both [n]; all priorities above 0. */
export function importanceWeights(priorities: Float64Array, beta: number, weights: Float32Array): void {
  requireLength('weights', weights, priorities.length)
  let least = Number.POSITIVE_INFINITY
  for (let i = 0; i < priorities.length; i++) if (priorities[i]! < least) least = priorities[i]!
  for (let i = 0; i < priorities.length; i++) weights[i] = pow(priorities[i]! / least, -beta)
}
