/**
 * Evidence that the effects of actions lie within GAE's trace, so that a shorter trace would lose little. It measures the policy gradient
 * along one direction: making the policy's outputs differ more between states. Rewards count as immediate if the advantages pull that way
 * several times as hard as their tails (trace-length.ts) could, noise included.
 *
 * What all states share is left out of that direction, because an action that costs at once and pays later always pulls towards doing
 * nothing.
 */
import type { Samples } from '../minibatches.ts'

/** The sums of the advantages' gradient, of the tails' gradient, and of the squares of the latter's terms. */
const [HEAD, TAIL, SQUARES] = [0, 1, 2]
export const IMMEDIACY_SUMS = 3

/** The advantages' gradient must be this many times the tails' gradient plus its standard error. */
const MARGIN = 2.5

/**
 * Adds a minibatch to `sums`. `outputs` [n, k] are logits or means, and `scores` [n, k] the derivatives of the actions' log-probabilities by
 * them. `unit` converts an advantage to the units of the tails.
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
