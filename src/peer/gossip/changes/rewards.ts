/**
 * Evidence that a sender's environment is faulty: with the same policy and like observations, its rewards differ from this peer's far more
 * than episodes do, over several whole episodes. The evidence needs no majority, so it also protects a peer from its only guest. It guards
 * against a fault such as a wrong sign or unit, and not against a liar, who can report any rewards. Only a run with PopArt reports its
 * recent rewards.
 */
import { clamped } from '../../../average/changes.ts'
import { type Moments, pooled, withCount } from '../../../envs/wrappers/moments.ts'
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

/** Both peers' rewards, pooled over several messages, and the episodes that the slower peer finished meanwhile. */
interface Sample {
  readonly theirs: Moments
  readonly own: Moments
  readonly episodes: number
}

/** Adds one message's statistics to `sample`. Every message has the same weight, because consecutive messages report overlapping steps. */
function extended(sample: Sample | null, theirs: Moments, own: Moments, episodes: number): Sample {
  const add = (sum: Moments | undefined, more: Moments): Moments => pooled([...(sum ? [sum] : []), withCount(more, 1)], more.mean.length)
  return { theirs: add(sample?.theirs, theirs), own: add(sample?.own, own), episodes: (sample?.episodes ?? 0) + episodes }
}

/** This peer's counts of environment steps and finished episodes. */
interface Played {
  readonly steps: number
  readonly episodes: number
}

export class RewardEvidence {
  /** The mean rewards of a step in the latest comparison. */
  means = { theirs: 0, own: 0 }
  /** The moving average of the rewards' contrast. */
  #contrast = 0
  /**
   * The messages since the contrast last changed its sign. One message may cover only a part of a long episode, so only the pooled sample
   * shows how much the episodes differ.
   */
  #sample: Sample | null = null
  #played: Played = { steps: 0, episodes: 0 }
  /** The episodes that the slower peer has finished between the last two messages. */
  #episodes = 0

  get differs(): boolean {
    if (this.#sample === null || Math.abs(this.#contrast) <= REWARDS.contrast) return false
    const { theirs, own, episodes } = this.#sample
    const contrast = Math.min(REWARDS.mostContrast, Math.abs(contrastOf(theirs, own, STEP.reward)))
    return contrast * Math.sqrt(Math.max(0, episodes - REWARDS.partEpisodes)) > REWARDS.errors
  }

  /** Call before `observe`. The sender's message stands for `theirSteps`, and its episodes are taken to be as long as this peer's. */
  count({ steps, episodes }: Played, theirSteps: number): void {
    const newSteps = steps - this.#played.steps
    const ended = Math.max(episodes - this.#played.episodes, newSteps / REWARDS.longestEpisodeSteps)
    this.#episodes = newSteps > 0 ? ended * Math.min(1, theirSteps / newSteps) : 0
    this.#played = { steps, episodes }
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
    if (contrast !== 0) this.#sample = extended(contrast * this.#contrast > 0 ? this.#sample : null, their, my, this.#episodes)
    this.#contrast += REWARDS.weight * (clamped(contrast, REWARDS.mostContrast) - this.#contrast)
    this.means = { theirs: their.mean[STEP.reward]!, own: my.mean[STEP.reward]! }
  }
}
