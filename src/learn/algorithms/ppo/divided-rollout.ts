/**
 * Everything that PPO does differently while gossip peers divide one learner's rollout. A lone learner and a group have no such object.
 *
 * The other peers keep learning while this peer collects, so it catches up with them before it learns. Its updates then follow theirs, as one
 * learner's minibatches follow each other.
 *
 * This peer's `fraction` of the rollout is often one fragment of one episode, whose statistics are mostly its own luck. So the statistics of
 * recent fragments stand in for the rest. sizes.ts chooses the fraction, and average/changes.ts weights what was learned from it.
 */
import type { Arena } from '../../../engines/engine.ts'
import type { ValueNormaliser } from '../../../envs/wrappers/values/normaliser.ts'
import type { Rollout } from '../../collect/rollout.ts'
import type { IterationSizes } from '../../sizes/sizes.ts'
import { ARRIVALS, type Reducing } from '../reducing.ts'
import type { UpdateStep } from '../update.ts'
import type { Adaptation } from './adaptation.ts'
import type { CriticReplay } from './critic-replay.ts'
import type { Hyperparameters } from './hyperparameters.ts'
import { RARE } from './novelty.ts'
import type { PopArt } from './pop-art.ts'

/** A larger fraction of one learner's rollout holds enough episodes for the critic, and needs no replay. */
const MOST_REPLAYED_FRACTION = 0.6

/** The KL divergence that a gossip peer measures spans two moves: that of the other peers during its rollout, and its own. */
const MEASURED_MOVES = 2

/** The parts of PPO that a divided rollout reads or changes. */
export interface Parts {
  readonly settings: Hyperparameters
  readonly adaptation: Adaptation
  readonly parameters: Arena
  readonly update: UpdateStep
  /** `critic` and `values` are null if value targets are not normalised. */
  readonly critic: PopArt | null
  readonly values: ValueNormaliser | null
  /** Null if the critic cannot be trained alone. */
  readonly makeReplay: (() => CriticReplay) | null
}

export class DividedRollout {
  /** This peer's steps over those of one learner's rollout, in this iteration. */
  fraction = 1
  readonly #parts: Parts
  #replay: CriticReplay | null = null
  #isReplaying = false
  /** The mean advantage over as many recent fragments as make one learner's rollout. */
  #recentMean = 0

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Call before each divided iteration. Only the leading shard replays, since the others copy its parameters. */
  begin({ fraction = 1 }: IterationSizes, isLeader: boolean): void {
    const { makeReplay } = this.#parts
    this.fraction = fraction
    this.#isReplaying = isLeader && fraction <= MOST_REPLAYED_FRACTION && makeReplay !== null
    if (this.#isReplaying) this.#replay ??= makeReplay!()
    else this.#replay?.forget()
  }

  /** Call before an iteration that is not divided, so that the fragments of a much older policy are never used. */
  forget(): void {
    this.#recentMean = 0
    this.#replay?.forget()
  }

  /**
   * Adds the changes that arrived while `rollout` was collected, and values the rollout with the resulting critic. Otherwise every peer would
   * correct the same error, and the sum of their corrections would overshoot. The log-probabilities stay those from before, so PPO's clip
   * limits how far all peers together move the policy.
   */
  *catchUp(rollout: Rollout, hasShards: boolean): Reducing<void> {
    const { critic, parameters } = this.#parts
    const taking = this.#takeArrivals(hasShards)
    yield* critic?.follow(taking) ?? taking
    rollout.revalue(parameters)
    if (this.#isReplaying) this.#replay!.keep(rollout, critic!.units.centre, this.fraction)
  }

  /**
   * The KL divergence by which the policy's learning rate adapts, given those before the `first` update and in the `last` epoch. If the other
   * peers have moved the policy beyond the clip, this peer's updates pull it back. The last epoch alone would hide such an oscillation.
   */
  kl(first: number, last: number): number {
    return Math.max(first, last) / MEASURED_MOVES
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

  /**
   * Whether the goal counts as not found yet, because steps cost something and terminations are rare. One peer may pass the goal once
   * without the swarm learning the way.
   */
  hasLostGoal(reward: number): boolean {
    const { values } = this.#parts
    return reward < 0 && values !== null && values.terminatedShare * RARE.stepsApart < 1
  }

  /** Computes the value targets of the recent fragments (critic-replay.ts). Call this before the iteration's updates. */
  estimate(): void {
    const { parameters, adaptation, values } = this.#parts
    if (this.#isReplaying) this.#replay!.estimate(parameters, adaptation.lambda, values!.units())
  }

  /**
   * Trains the critic on the recent fragments. Call this after the iteration's updates. With one shard, the result replaces what those updates
   * taught the critic. With several shards, the result is added to that.
   */
  learn(sizes: IterationSizes): void {
    if (this.#isReplaying) this.#replay!.learn(this.#parts.parameters, sizes, this.#parts.settings)
  }

  dispose(): void {
    this.#replay?.dispose()
  }

  *#takeArrivals(hasShards: boolean): Reducing<void> {
    if (hasShards) yield ARRIVALS
    else this.#parts.update.takeArrivals()
  }
}
