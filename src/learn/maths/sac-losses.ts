/**
 * The losses of soft actor-critic over a batch of n samples, with their derivatives. A wrong length throws GrapevineError `shape`. Nothing
 * is allocated. [Haarnoja et al. 2018, arXiv 1812.05905, eq. 5 to 9 and 18]
 */

import { meanOf } from '../../util/numbers.ts'
import { requireLength } from '../../util/shapes.ts'

/**
 * Writes the targets y = R + d (min(Q1', Q2') - temperature log p') into `targets` [n]. Q1' and Q2' are the target critics' values for the
 * next observation and an action that the policy samples there. If d is 0, they are ignored.
 */
export function softTargets(
  rewards: Float32Array,
  discounts: Float32Array,
  nextQ1: Float32Array,
  nextQ2: Float32Array,
  nextLogProbs: Float32Array,
  temperature: number,
  targets: Float32Array,
): void {
  const n = targets.length
  requireLength('rewards', rewards, n)
  requireLength('discounts', discounts, n)
  requireLength('nextQ1', nextQ1, n)
  requireLength('nextQ2', nextQ2, n)
  requireLength('nextLogProbs', nextLogProbs, n)
  for (let i = 0; i < n; i++) {
    const value = discounts[i] === 0 ? 0 : Math.min(nextQ1[i]!, nextQ2[i]!) - temperature * nextLogProbs[i]!
    targets[i] = rewards[i]! + discounts[i]! * value
  }
}

/** Half the mean squared error of one critic; dL/dQ into `dQ` [n]. */
export function criticLoss(q: Float32Array, targets: Float32Array, dQ: Float32Array): number {
  const n = q.length
  requireLength('targets', targets, n)
  requireLength('dQ', dQ, n)
  let sum = 0
  for (let i = 0; i < n; i++) {
    const error = q[i]! - targets[i]!
    sum += error * error
    dQ[i] = error / n
  }
  return sum / (2 * n)
}

/**
 * mean(temperature log p - min(Q1, Q2)) for actions that the policy takes; dL/dQ of both into `dQ1` and `dQ2` [n]. dL/d(log p) is
 * temperature / n.
 */
export function actorLoss(
  q1: Float32Array,
  q2: Float32Array,
  logProbs: Float32Array,
  temperature: number,
  dQ1: Float32Array,
  dQ2: Float32Array,
): number {
  const n = q1.length
  requireLength('q2', q2, n)
  requireLength('logProbs', logProbs, n)
  requireLength('dQ1', dQ1, n)
  requireLength('dQ2', dQ2, n)
  let sum = 0
  for (let i = 0; i < n; i++) {
    const isFirst = q1[i]! <= q2[i]!
    sum += temperature * logProbs[i]! - (isFirst ? q1[i]! : q2[i]!)
    dQ1[i] = isFirst ? -1 / n : 0
    dQ2[i] = isFirst ? 0 : -1 / n
  }
  return sum / n
}

/**
 * dL/d(log temperature) for L = -log temperature (mean log p + target entropy). The temperature rises while the policy's entropy is below
 * the target.
 */
export function temperatureGradient(logProbs: Float32Array, targetEntropy: number): number {
  return -(meanOf(logProbs) + targetEntropy)
}
