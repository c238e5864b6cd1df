/**
 * Everything that PPO does differently while gossip peers divide one learner's rollout. A lone learner and a group have no such object.
 *
 * This peer's `fraction` of the rollout is often one fragment of one episode. PPO standardises, clips and adapts by statistics of its
 * rollout, and those of a fragment are mostly the fragment's own luck. So each method here answers as the whole rollout would have, mostly
 * from this peer's recent fragments. sizes.ts chooses the fraction, and average/changes.ts weights what was learned from it.
 */
import type { Arena } from '../../../engines/engine.ts'
import type { ValueNormaliser } from '../../../envs/wrappers/values/normaliser.ts'
import type { ValueUnits } from '../../../envs/wrappers/values/units.ts'
import { pow } from '../../../util/maths.ts'
import type { Rollout } from '../../collect/rollout.ts'
import type { IterationSizes } from '../../sizes/sizes.ts'
import { type Adaptation, POLICY_RATE, RATE_CHANGE } from './adaptation.ts'
import type { CriticReplay } from './critic-replay.ts'
import type { Hyperparameters } from './hyperparameters.ts'
import { RARE } from './novelty.ts'

/** A larger fraction of one learner's rollout holds enough episodes for the critic, and needs no replay. */
const MOST_REPLAYED_FRACTION = 0.6

export class DividedRollout {
  /** This peer's steps over those of one learner's rollout, in this iteration. */
  fraction = 1
  readonly #settings: Hyperparameters
  readonly #adaptation: Adaptation
  readonly #values: ValueNormaliser | null
  readonly #makeReplay: (() => CriticReplay) | null
  #replay: CriticReplay | null = null
  #isReplaying = false
  /** The mean advantage, and the mean of lambda's evidence, over as many recent fragments as make one learner's rollout. */
  #recentMean = 0
  #recentEvidence: readonly number[] = []

  /** `values` is null if value targets are not normalised, and `makeReplay` is null if the critic cannot be trained alone. */
  constructor(settings: Hyperparameters, adaptation: Adaptation, values: ValueNormaliser | null, makeReplay: (() => CriticReplay) | null) {
    this.#settings = settings
    this.#adaptation = adaptation
    this.#values = values
    this.#makeReplay = makeReplay
  }

  /**
   * Call before each divided iteration. `updates` counts this peer's optimiser steps so far. Only the leading shard replays, since the others
   * copy its parameters.
   */
  begin({ fraction = 1, minibatches }: IterationSizes, updates: number, isLeader: boolean): void {
    this.#limitStart(fraction, updates / (this.#settings.epochs * minibatches))
    this.fraction = fraction
    this.#isReplaying = isLeader && fraction <= MOST_REPLAYED_FRACTION && this.#makeReplay !== null
    if (this.#isReplaying) this.#replay ??= this.#makeReplay!()
    else this.#replay?.forget()
  }

  /** Call before an iteration that is not divided, so that the fragments of a much older policy are never used. */
  forget(): void {
    this.#recentMean = 0
    this.#recentEvidence = []
    this.#replay?.forget()
  }

  /**
   * The mean reward to subtract, given the units from `before` the fragment, or null for the usual one. The fragment would move the mean
   * towards its own, and so hide a part of how it differs from other episodes.
   */
  centre(before: ValueUnits): number | null {
    return before.centre !== 0 && !this.#values!.lengthsVary ? before.centre : null
  }

  /**
   * The amount by which values move when a first termination ends the centring of rewards. This peer may have seen only one fragment
   * without a termination, so its values move to the level that the observed share of terminations implies.
   */
  uncentring(before: ValueUnits, gamma: number): number {
    return this.#values!.constantValue(before.centre, gamma) - before.mean
  }

  /** The steps that stand for a rollout when the critic's statistics fade. Other peers' statistics make up the rest. */
  rememberedSteps(steps: number): number {
    return Math.ceil(this.fraction * steps)
  }

  /**
   * The `powerSums` by which to standardise advantages. One learner subtracts the mean advantage, and with it the error that all the critic's
   * values have in common. A fragment's mean is largely the effect of its own actions, and must stay, so the recent mean is subtracted.
   */
  aroundRecentMean(sums: readonly number[]): readonly number[] {
    const [count = 0, sum = 0, squares = 0] = sums
    if (!Number.isFinite(sum / count)) {
      this.#recentMean = 0
      return sums
    }
    this.#recentMean += this.fraction * (sum / count - this.#recentMean)
    const mean = this.#recentMean
    return [count, count * mean, squares + 2 * mean * (count * mean - sum)]
  }

  /** The variance with which to standardise advantages. A fragment with a rare event would scale that event down, if it counted in full. */
  variance(own: number): number {
    return Math.max(this.fraction * own, this.#adaptation.runningVariance(own, (1 - this.fraction) * own))
  }

  /** The sums against which lambda's evidence is weighed. Many uneventful fragments, whose tiny terms have one sign, must count little. */
  usualEvidence(sums: readonly number[]): readonly number[] {
    this.#recentEvidence = sums.map((sum, i) => (1 - this.fraction) * (this.#recentEvidence[i] ?? sum) + this.fraction * sum)
    return this.#recentEvidence
  }

  /**
   * Whether the goal counts as not found yet, because steps cost something and terminations are rare. A swarm starts at a low learning
   * rate, and may pass the goal once without learning the way.
   */
  hasLostGoal(reward: number): boolean {
    return reward < 0 && this.#values !== null && this.#values.terminatedShare * RARE.stepsApart < 1
  }

  /**
   * The weight at which the gradient counts against `maxGradientNorm`. A fragment with a rare event would otherwise be clipped where the
   * whole rollout is not. A preset keeps the limit with which it was tuned.
   */
  get gradientWeight(): number {
    return this.#makeReplay === null ? 1 : this.fraction
  }

  /** Keeps the fragment that has just been collected, for the critic (critic-replay.ts). */
  keep(rollout: Rollout, units: ValueUnits | undefined): void {
    if (this.#isReplaying) this.#replay!.keep(rollout, units!, this.fraction)
  }

  /** Computes the value targets of the kept fragments. Call this before the iteration's updates. */
  estimate(parameters: Arena): void {
    if (this.#isReplaying) this.#replay!.estimate(parameters, this.#adaptation.lambda, this.#values!.units())
  }

  /** Trains the critic on the kept fragments. Call this after the iteration's updates. */
  learn(parameters: Arena, sizes: IterationSizes): void {
    if (this.#isReplaying) this.#replay!.learn(parameters, sizes, this.#settings)
  }

  dispose(): void {
    this.#replay?.dispose()
  }

  /**
   * While a new critic foresees nothing, all peers push the policy the same way, towards what pays at once. Their steps then add up, which
   * the KL divergence of one peer does not show. So the rate stays within what it could have reached from `fraction` of its usual start.
   * Longer rounds have a larger fraction, and so leave that start after about as many steps.
   */
  #limitStart(fraction: number, iterations: number): void {
    const most = Math.max(POLICY_RATE.least, fraction * POLICY_RATE.first) * pow(RATE_CHANGE.most, iterations)
    if (this.#settings.adaptiveKl === null || most >= POLICY_RATE.most) return
    // A peer learns the length of its rounds only after the first ones, so the rate grows with the fraction.
    this.#adaptation.policyRate = Math.min(most, this.#adaptation.policyRate * Math.max(1, fraction / this.fraction))
  }
}
