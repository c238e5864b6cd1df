/**
 * Evaluates policies, both during training and after they are saved. The referee draws the seeds, times the episodes, and repeats an
 * evaluation with a higher step limit (a plan's `mostLength`) if episodes were cut at that limit. policy-contest.ts compares the results.
 */
import { EVALUATION_EPISODE_STEPS, EVALUATION_EPISODES } from '../../learn/limits.ts'
import type { Clock } from '../../ports/clock.ts'
import type { EvaluationPlan, EvaluationReturns, ReplicaEvaluator, Seeding } from '../../ports/evaluator.ts'
import type { Replica } from '../../ports/replica.ts'
import { seededRandom } from '../../util/random.ts'
import { CUT, EPISODES, ORDERED_MS } from './limits.ts'
import { SavedBaselines } from './saved-baselines.ts'

export interface Player {
  readonly replica: Pick<Replica, 'parameters' | 'normalisers'>
  /** Set if the actions are sampled. They are greedy otherwise. */
  readonly samples?: true
}

export interface Policy extends Player {
  readonly replica: Replica
  /** Environment steps of this peer when the replica was taken. */
  readonly steps: number
}

/** An evaluation's results, with the seed and plan that let another policy play the same episodes. */
export interface Played extends EvaluationReturns {
  readonly seed: number
  readonly plan: EvaluationPlan
  readonly ms: number
}

/** The plan of an evaluation that the user asked for, as opposed to an automatic one. */
export const ASKED: EvaluationPlan = { episodes: EVALUATION_EPISODES, mostLength: EVALUATION_EPISODE_STEPS, alsoSamples: true }

interface RefereeOptions {
  readonly evaluator: Omit<ReplicaEvaluator, 'stop'>
  readonly clock: Clock
  /** The seed from which the seeds of all evaluations are derived. */
  readonly seed: number
  /** Describes the environment in which evaluations play. Saved baselines from another one are dropped. */
  readonly playedIn?: string
  /** Says whether episodes that have just been played can be trusted. Those of a baseline are not saved otherwise. */
  readonly isSound?: () => boolean
}

export class Referee {
  readonly options: RefereeOptions
  readonly savedBaselines: SavedBaselines
  /** What determines the environment's episodes, such as its seed or a fixed order. Null until the first evaluation has finished. */
  seeding: Seeding | null = null
  #seedsDrawn = 0
  /**
   * The fixed number of episodes per evaluation in an `ordered` environment. Means over different parts of its sequence could not be
   * compared.
   */
  #orderedEpisodes: number | null = null

  constructor(options: RefereeOptions) {
    this.options = options
    this.savedBaselines = new SavedBaselines(options.playedIn ?? '')
  }

  /**
   * Evaluates `player`, with a new seed unless `givenSeed` is set. If episodes hit the step limit, the evaluation is repeated with higher
   * limits, as long as one repeat is expected to take less than `maxRetryMs`. The default of 0 allows no repeat.
   */
  async evaluate(player: Player, plan: EvaluationPlan, maxRetryMs = 0, givenSeed?: number): Promise<Played> {
    const seed = givenSeed ?? seededRandom(this.options.seed, 'evaluation', this.#seedsDrawn++).uint32()
    const episodes = plan === ASKED ? plan.episodes : (this.#orderedEpisodes ?? plan.episodes)
    const played = await this.play(player, seed, { ...plan, episodes })
    this.seeding ??= (await this.options.evaluator.describe()).seeding ?? 'seeded'
    if (this.seeding === 'ordered' && this.#orderedEpisodes === null) {
      this.#orderedEpisodes = Math.max(episodes, Math.min(EPISODES.most, Math.floor((ORDERED_MS * episodes) / played.ms)))
      return this.evaluate(player, plan, maxRetryMs)
    }
    return this.retryWithHigherLimit(player, played, Math.min(episodes, EPISODES.retried), maxRetryMs)
  }

  /**
   * Repeats an evaluation with ever higher step limits until all `episodes` finish, because greedy episodes may last far longer than
   * training episodes. Returns `first` if the time or the highest limit does not suffice.
   */
  async retryWithHigherLimit(player: Player, first: Played, episodes: number, maxRetryMs: number): Promise<Played> {
    let played = first
    while (hasCut(played)) {
      const mostLength = CUT.times * played.plan.mostLength
      if (played.ms >= maxRetryMs / (played === first ? 1 : CUT.times) || mostLength > EVALUATION_EPISODE_STEPS) return first
      played = await this.play(player, first.seed, { episodes, mostLength })
    }
    return played
  }

  /** Plays the episodes of `plan` once, and measures their time. */
  async play({ replica, samples }: Player, seed: number, plan: EvaluationPlan): Promise<Played> {
    const { evaluator, clock } = this.options
    // The evaluator's start-up is left out of the measured time, unless every evaluation needs new environment instances.
    await evaluator.describe()
    const [beganAtMs, inOrder] = [clock.now(), this.seeding === 'ordered']
    const returns = await evaluator.evaluate(replica, seed, { ...plan, samples, inOrder, traces: plan.baseline === undefined })
    const ms = clock.now() - beganAtMs - (inOrder ? 0 : (returns.startMs ?? 0))
    // If `stochastic` is set, the episodes were also played with sampled actions, and only the greedy half of the time counts.
    return { ...returns, seed, plan, ms: ms / (returns.stochastic === null ? 1 : 2) }
  }
}

export function hasCut({ outcomes }: Played): boolean {
  return outcomes.some((outcome) => outcome?.isCut)
}
