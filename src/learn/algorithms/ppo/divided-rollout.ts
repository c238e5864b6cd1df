/**
 * Everything that PPO does differently if peers average by gossip and divide a rollout among them. Each peer then collects a `fraction` of
 * the rollout that a single learner would collect. A peer that trains alone or in a group does not use this class.
 *
 * The other peers keep learning while this peer collects, so it applies their changes before it learns. Its updates then build on theirs,
 * just as a single learner's minibatches build on each other.
 *
 * This peer's part is often one fragment (consecutive steps) of a single episode, whose statistics are mostly chance. So the statistics of
 * its recent fragments replace those of the rest of the rollout. sizes/sizes.ts chooses the fraction, and average/changes.ts weights each
 * peer's parameter change.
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
import type { PopArt } from './pop-art.ts'

/**
 * The critic is trained on earlier rollouts (critic-replay.ts) only if this peer collects at most this fraction of a whole rollout. A
 * larger fraction holds enough episodes by itself.
 */
const MOST_REPLAYED_FRACTION = 0.6

/** The parts of PPO that a divided rollout reads or changes. */
export interface Parts {
  readonly settings: Hyperparameters
  readonly adaptation: Adaptation
  readonly parameters: Arena
  readonly update: UpdateStep
  /** `critic` and `values` are null if value targets are not normalised. */
  readonly critic: PopArt | null
  readonly values: ValueNormaliser | null
  /** Creates the replay of earlier rollouts for the critic. Null if the critic cannot be trained separately from the policy. */
  readonly makeReplay: (() => CriticReplay) | null
}

export class DividedRollout {
  /** The steps that this peer collects in this iteration, divided by the steps of a single learner's rollout. */
  fraction = 1
  readonly #parts: Parts
  #replay: CriticReplay | null = null
  #isReplaying = false
  /** A moving average of the advantages, over about as many of this peer's rollouts as add up to a single learner's rollout. */
  #recentMean = 0

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /**
   * The factor for the clip range, which is 1 for a lone peer and approaches 2 in a large swarm. PPO clips against the collecting policy,
   * so the range bounds the move of the whole swarm. The others have used up a part of it before this peer learns, and within the usual
   * range a rare action could hardly gain.
   */
  get widening(): number {
    return 2 - this.fraction
  }

  /**
   * Call this before each iteration with a divided rollout. Only the first shard (`isLeader`) trains the critic on earlier rollouts, since
   * the other shards copy its parameters.
   */
  begin({ fraction = 1 }: IterationSizes, isLeader: boolean): void {
    const { makeReplay } = this.#parts
    this.fraction = fraction
    this.#isReplaying = isLeader && fraction <= MOST_REPLAYED_FRACTION && makeReplay !== null
    if (this.#isReplaying) this.#replay ??= makeReplay!()
    else this.#replay?.forget()
  }

  /**
   * Drops the kept rollouts and their mean advantage. Call this before an iteration whose rollout is not divided, so that the data of a
   * much older policy is never used.
   */
  forget(): void {
    this.#recentMean = 0
    this.#replay?.forget()
  }

  /**
   * Applies the other peers' changes that arrived while the rollout was collected, and recomputes its values. Otherwise every peer would
   * correct the same error, and the sum of their corrections would overshoot.
   */
  *catchUp(rollout: Rollout, hasShards: boolean): Reducing<void> {
    const { critic, parameters } = this.#parts
    const taking = this.#takeArrivals(hasShards)
    yield* critic?.follow(taking) ?? taking
    rollout.revalue(parameters)
    if (this.#isReplaying) this.#replay!.keep(rollout, critic!.units.centre, this.fraction)
  }

  /**
   * Adjusts `sums` (the advantages' count, sum and sum of squares) so that standardising subtracts the mean advantage of recent rollouts. A
   * single learner subtracts its rollout's mean advantage, which removes the error that all the critic's values share. But the mean of one
   * short fragment is largely the effect of its own actions, and subtracting it would remove that signal.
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

  /** Computes the value targets of this peer's recent rollouts (critic-replay.ts). Call this before the iteration's updates. */
  estimate(): void {
    const { parameters, adaptation, values } = this.#parts
    if (this.#isReplaying) this.#replay!.estimate(parameters, adaptation.lambda, values!.units())
  }

  /**
   * Trains the critic on this peer's recent rollouts. Call this after the iteration's updates. With one shard, the result replaces what
   * those updates taught the critic. With several shards, the result is added to that.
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
