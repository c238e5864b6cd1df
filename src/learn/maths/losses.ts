/**
 * The losses of actor-critic algorithms, as pure functions over a batch of n samples. Each computes a mean over the batch, and writes its
 * derivative with respect to the log-probabilities or the values into the caller's array. log-probs.ts propagates those derivatives to the
 * network's outputs. A wrong length throws the GrapevineError `shape`.
 */
import { workspace } from '../../engines/wasm/kernels/workspace.ts'
import { requireLength } from '../../util/shapes.ts'

/**
 * Policy-gradient loss -mean(A log pi(a|s)); advantages are constants. Writes dL/d(log pi) [n]. All arrays [n].
 * [Williams 1992; Mnih et al. 2016, arXiv 1602.01783]
 */
export function policyGradientLoss(logProbs: Float32Array, advantages: Float32Array, dLogProbs: Float32Array): number {
  const n = logProbs.length
  requireLength('advantages', advantages, n)
  requireLength('dLogProbs', dLogProbs, n)
  let sum = 0
  for (let i = 0; i < n; i++) {
    const advantage = advantages[i]!
    sum -= advantage * logProbs[i]!
    dLogProbs[i] = -advantage / n
  }
  return sum / n
}

/** Mean squared error mean((R - v)^2); targets are constants. Writes coefficient * dL/dv [n]. All arrays [n]. */
export function valueLoss(values: Float32Array, returns: Float32Array, coefficient: number, dValues: Float32Array): number {
  return squaredError(values, null, returns, 0, coefficient, dValues)
}

/** The results of `clippedSurrogateLoss`. The caller reuses one such object. */
export interface SurrogateStatistics {
  loss: number
  /** Mean of (ratio - 1) - log ratio, the low-variance estimate of KL(old, new). [Schulman, "Approximating KL divergence"] */
  approximateKl: number
  /** Fraction of samples whose ratio left [1 - epsilon, 1 + epsilon]. */
  clipFraction: number
}

/**
 * PPO's clipped surrogate mean(max(-A ratio, -A clip(ratio, 1 - epsilon, 1 + epsilon))) with ratio = exp(logProbs - oldLogProbs).
 * Writes dL/d(log pi) [n], 0 where the clipped branch is the larger. All arrays [n]. [Schulman et al. 2017, arXiv 1707.06347]
 */
export function clippedSurrogateLoss(
  logProbs: Float32Array,
  oldLogProbs: Float32Array,
  advantages: Float32Array,
  epsilon: number,
  dLogProbs: Float32Array,
  statistics: SurrogateStatistics,
): void {
  const n = logProbs.length
  requireLength('oldLogProbs', oldLogProbs, n)
  requireLength('advantages', advantages, n)
  requireLength('dLogProbs', dLogProbs, n)
  const space = workspace()
  const [at, sums] = [space.put(logProbs), space.room(6)]
  space.kernels.surrogate(at, space.put(oldLogProbs), space.put(advantages), epsilon, n, sums)
  space.take(at, dLogProbs)
  statistics.loss = space.double(sums) / n
  statistics.approximateKl = space.double(sums + 8) / n
  statistics.clipFraction = space.double(sums + 16) / n
}

/**
 * PPO's clipped value loss mean(max((v - R)^2, (vOld + clip(v - vOld, -epsilon, epsilon) - R)^2)). Writes coefficient * dL/dv [n].
 * All arrays [n]. [Schulman's implementation; "The 37 implementation details of PPO", 9]
 */
export function clippedValueLoss(
  values: Float32Array,
  oldValues: Float32Array,
  returns: Float32Array,
  epsilon: number,
  coefficient: number,
  dValues: Float32Array,
): number {
  requireLength('oldValues', oldValues, values.length)
  return squaredError(values, oldValues, returns, epsilon, coefficient, dValues)
}

function squaredError(
  values: Float32Array,
  oldValues: Float32Array | null,
  returns: Float32Array,
  epsilon: number,
  coefficient: number,
  dValues: Float32Array,
): number {
  const n = values.length
  requireLength('returns', returns, n)
  requireLength('dValues', dValues, n)
  const space = workspace()
  const at = space.put(values)
  const oldAt = oldValues === null ? 0 : space.put(oldValues)
  const loss = space.kernels.valueLoss(at, oldAt, space.put(returns), epsilon, (2 * coefficient) / n, n)
  space.take(at, dValues)
  return loss
}
