/**
 * The outer optimiser: Nesterov momentum across averaging steps. Between two averaging steps, a peer's parameters move from `before` to
 * `after`, through its own updates and through averaging. That change is treated as a gradient g:
 *   g = before - after    v = momentum v + g    x = before - learningRate (g + momentum v)
 * A learning rate of 1 without momentum is plain averaging. [DiLoCo, arXiv 2311.08105; decentralised: NoLoCo, arXiv 2506.10911]
 */
import { GrapevineError } from '../util/errors.ts'

export interface OuterSettings {
  /** In (0, 2]. */
  readonly learningRate: number
  /** In [0, 1). */
  readonly momentum: number
}

export const NO_OUTER_STEP: OuterSettings = { learningRate: 1, momentum: 0 }

/** True if these settings add nothing to plain averaging. */
export function isPlainAveraging({ learningRate, momentum }: OuterSettings): boolean {
  return learningRate === 1 && momentum === 0
}

/**
 * Adds the outer step's correction to `delta`: delta += x - after, where after = replica + delta, and x is the outer optimiser's result.
 * `replica` holds the parameters that `delta` will be added to. `velocity` is updated in place. All vectors are [n]. Throws `shape` (fault
 * local).
 */
export function outerStep(
  settings: OuterSettings,
  before: Float32Array,
  replica: Float32Array,
  velocity: Float32Array,
  delta: Float32Array,
): void {
  const n = delta.length
  if (before.length !== n || replica.length !== n || velocity.length !== n) {
    throw new GrapevineError('shape', 'local', `An outer step needs vectors of ${n} values; this is a bug of ours.`)
  }
  const { learningRate, momentum } = settings
  for (let i = 0; i < n; i++) {
    const g = before[i]! - (replica[i]! + delta[i]!)
    const v = momentum * velocity[i]! + g
    velocity[i] = v
    delta[i]! += g - learningRate * (g + momentum * v)
  }
}
