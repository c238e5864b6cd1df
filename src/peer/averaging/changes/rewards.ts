/**
 * Evidence that a sender's environment is faulty: with the same policy and like observations, its rewards differ from this peer's far more
 * than episodes do. The evidence needs no majority, so it also protects a peer from its only guest. It guards against a fault such as a wrong
 * sign or unit, and not against a liar, who can report any rewards. Only a run with PopArt reports its recent rewards.
 */
import { clamped } from '../../../average/changes.ts'
import type { Moments } from '../../../envs/wrappers/moments.ts'
import { STEP } from '../../../envs/wrappers/values/units.ts'
import type { Normaliser } from '../../../ports/replica.ts'
import type { Model } from '../statistics.ts'
import { REWARDS } from './limits.ts'

/** The normalisers from `criticNormaliser` on that describe rewards, returns and episodes' lengths. All others describe observations. */
const VALUE_NORMALISERS = 3

/**
 * The distance of two means in standard deviations of the difference of two samples. The mean rewards of episodes vary no more than single
 * rewards do. A peer that has just found a rare reward has a large deviation, and so a small contrast.
 */
function contrastOf(a: Moments, b: Moments, index: number): number {
  return (a.mean[index]! - b.mean[index]!) / Math.sqrt(a.m2[index]! / a.count + b.m2[index]! / b.count) || 0
}

export class RewardEvidence {
  /** The mean rewards of a step in the latest comparison. */
  means = { theirs: 0, own: 0 }
  /** The moving average of the rewards' contrast. */
  #contrast = 0

  get differs(): boolean {
    return Math.abs(this.#contrast) > REWARDS.contrast
  }

  /** Compares the statistics of one message with this peer's `own`. Where they cannot be compared, the evidence fades. */
  observe(model: Model, theirs: readonly Normaliser[], own: readonly Normaliser[], hasSamePolicy: boolean): void {
    const index = model.criticNormaliser
    if (index === undefined) return
    const [their, my] = [theirs[index]!, own[index]!]
    const isAlike = theirs.every(
      (each, i) =>
        (i >= index && i < index + VALUE_NORMALISERS) ||
        each.mean.every((_, k) => Math.abs(contrastOf(each, own[i]!, k)) <= REWARDS.likeContrast),
    )
    const contrast = hasSamePolicy && isAlike ? contrastOf(their, my, STEP.reward) : 0
    this.#contrast += REWARDS.weight * (clamped(contrast, REWARDS.mostContrast) - this.#contrast)
    this.means = { theirs: their.mean[STEP.reward]!, own: my.mean[STEP.reward]! }
  }
}
