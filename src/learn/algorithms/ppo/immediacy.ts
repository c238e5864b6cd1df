/**
 * Tests whether rewards follow their actions so soon that a lower GAE lambda would lose little. It compares two policy gradients: that of
 * the advantages, and that of their tails, which are what a higher lambda would add to them (trace-length.ts). Both are measured along one
 * direction: making the policy's outputs differ more between states. Rewards count as immediate if the advantages' gradient is several
 * times the tails' gradient plus its standard error.
 *
 * The mean output over all states is left out of that direction. An action with an immediate cost and a delayed reward always shifts that
 * mean towards doing nothing, which would look like an immediate effect.
 */
import type { Samples } from '../minibatches.ts'

/** The indices of three sums: the advantages' gradient, the tails' gradient, and the squared terms of the tails' gradient. */
const [HEAD, TAIL, SQUARES] = [0, 1, 2]
export const IMMEDIACY_SUMS = 3

/** Rewards count as immediate if the advantages' gradient exceeds this many times the sum of the tails' gradient and its standard error. */
const MARGIN = 2.5

/**
 * Adds a minibatch to `sums`. `outputs` [n, k] are the policy's logits or means. `scores` [n, k] are the derivatives of the actions'
 * log-probabilities with respect to those outputs. `unit` converts an advantage to the units of the tails.
 */
export function addImmediacy(
  sums: Float64Array,
  outputs: Float32Array,
  scores: Float32Array,
  { advantages, tails }: Samples,
  unit: number,
): void {
  const rows = advantages.length
  const width = outputs.length / rows
  const means = new Float64Array(width)
  for (let k = 0; k < width; k++) {
    let [sum, count] = [0, 0]
    // A forbidden action has an infinite logit, and a score of 0.
    for (let at = k; at < outputs.length; at += width) {
      if (!Number.isFinite(outputs[at])) continue
      sum += outputs[at]!
      count++
    }
    means[k] = sum / count
  }
  for (let i = 0, at = 0; i < rows; i++) {
    let along = 0
    for (let k = 0; k < width; k++, at++) if (scores[at] !== 0) along += scores[at]! * (outputs[at]! - means[k]!)
    const tail = along * tails![i]!
    sums[HEAD]! += along * advantages[i]! * unit
    sums[TAIL]! += tail
    sums[SQUARES]! += tail * tail
  }
}

/** Adds one iteration's `sums` to the `evidence` of earlier ones, which fades by `decay`. Returns whether rewards are immediate. */
export function weighImmediacy(evidence: Float64Array, sums: readonly number[], decay: number): boolean {
  const deviation = Math.sqrt(sums[SQUARES]!)
  if (!(deviation > 0)) return false
  for (const at of [HEAD, TAIL]) evidence[at] = decay * evidence[at]! + sums[at]! / deviation
  evidence[SQUARES] = decay * decay * evidence[SQUARES]! + 1
  return evidence[HEAD]! > MARGIN * (Math.abs(evidence[TAIL]!) + Math.sqrt(evidence[SQUARES]))
}
