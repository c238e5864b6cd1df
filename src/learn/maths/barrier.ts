/**
 * The log-barrier of a categorical policy: minus the mean log-probability of its allowed actions. Its gradient keeps raising an action's
 * probability however rare the action becomes, whereas the gradient of an entropy bonus vanishes. [Agarwal et al. 2021, arXiv 1908.00261,
 * section 5.2]
 */
import { exp } from '../../util/maths.ts'

/** Adds `weight` times the gradient of each row's barrier to `dLogits`. All arrays are [n, classes], and a forbidden logit is -Infinity. */
export function addBarrierGradient(
  logits: Float32Array,
  logPolicy: Float32Array,
  classes: number,
  weight: number,
  dLogits: Float32Array,
): void {
  for (let from = 0; from < logPolicy.length; from += classes) {
    let allowed = 0
    for (let i = from; i < from + classes; i++) if (logits[i]! > -Infinity) allowed++
    for (let i = from; i < from + classes; i++) if (logits[i]! > -Infinity) dLogits[i]! += weight * (exp(logPolicy[i]!) - 1 / allowed)
  }
}
