/**
 * Runs evaluations and comparisons (contest.ts), both during training and for saved policies. The referee draws the seeds, and repeats
 * episodes that were "cut" (stopped at the evaluation's step limit) with a higher limit. All compared policies and baselines get the same
 * episodes, even in an `ordered` environment, which plays a fixed sequence of episodes whatever its seed.
 *
 *     const played = await referee.evaluate(last, plan, retryMs)
 *     if (await referee.contestAfter(last, played, retryMs).wins(earlier, last, patience)) keep(earlier)
 *
 * A plan's `mostLength` is that step limit, and an outcome's `value` is the episode's return.
 */
import { EVALUATION_EPISODE_STEPS, EVALUATION_EPISODES } from '../../learn/limits.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Baseline, EvaluationPlan, EvaluationReturns, ReplicaEvaluator, Seeding } from '../../ports/evaluator.ts'
import type { Replica } from '../../ports/replica.ts'
import { seededRandom } from '../../util/random.ts'
import { Contest, type PlayRound } from './contest.ts'
import { CUT, EPISODES, ORDERED_MS } from './limits.ts'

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

export type PolicyContest = Contest<Player | Baseline>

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
  /** The seed from which each evaluation's seed is derived. */
  readonly seed: number
}

export class Referee {
  /** What determines the environment's episodes, such as its seed or a fixed order. Null until the first evaluation has finished. */
  seeding: Seeding | null = null
  readonly #options: RefereeOptions
  /** The number of evaluations so far. */
  #made = 0
  /**
   * The fixed number of episodes per evaluation in an `ordered` environment. Means over different parts of its sequence could not be
   * compared.
   */
  #orderedEpisodes: number | null = null

  constructor(options: RefereeOptions) {
    this.#options = options
  }

  /** Evaluates `player` with a new seed. If episodes hit the step limit, retries with higher limits, each taking up to about `retryMs`. */
  async evaluate(player: Player, plan: EvaluationPlan, retryMs = 0): Promise<Played> {
    const seed = seededRandom(this.#options.seed, 'evaluation', this.#made++).uint32()
    const episodes = plan === ASKED ? plan.episodes : (this.#orderedEpisodes ?? plan.episodes)
    const played = await this.#play(player, seed, { ...plan, episodes })
    this.seeding ??= (await this.#options.evaluator.describe()).seeding ?? 'seeded'
    if (this.seeding === 'ordered' && this.#orderedEpisodes === null) {
      this.#orderedEpisodes = Math.max(episodes, Math.min(EPISODES.most, Math.floor((ORDERED_MS * episodes) / played.ms)))
      return this.evaluate(player, plan, retryMs)
    }
    return this.#retryWithHigherLimit(player, played, Math.min(episodes, EPISODES.retried), retryMs)
  }

  /** A contest whose first round is the evaluation that `opener` has `played`. */
  contestAfter(opener: Player, played: Played, retryMs = 0): PolicyContest {
    const lengths = new Map<Player | Baseline, number>()
    const play: PlayRound<Player | Baseline> = async (player, round, episodes) => {
      const seed = round === 0 ? played.seed : seededRandom(played.seed, 'round', round).uint32()
      // An `ordered` environment restarts its sequence for each evaluation, so a later round must first replay the earlier rounds'
      // episodes.
      const earlier = this.seeding === 'ordered' && round > 0 ? episodes : 0
      const plan = { episodes: earlier + episodes, mostLength: lengths.get(player) ?? played.plan.mostLength }
      // A player without weights is a baseline: random actions, or a constant action.
      if (typeof player !== 'object' || !('replica' in player)) {
        const { outcomes } = await this.#play(opener, seed, { ...plan, baseline: player })
        // A constant action may never end its episode, so a baseline's episode counts as complete at the step limit that the policy had.
        return outcomes.slice(earlier).map((outcome) => outcome && { ...outcome, isCut: false })
      }
      const first = await this.#play(player, seed, plan)
      // A contest assumes that a cut episode would have kept gaining if its return so far is positive, and kept losing if it is negative.
      // A return of 0 shows neither, so the first round is then repeated with a higher limit, provided that `opener` finished its episodes.
      const needsHigherLimit = round === 0 && !hasCut(played) && first.outcomes.some((outcome) => outcome?.isCut && outcome.value === 0)
      const whole = needsHigherLimit ? await this.#retryWithHigherLimit(player, first, episodes, retryMs) : first
      lengths.set(player, whole.plan.mostLength)
      return whole.outcomes.slice(earlier)
    }
    const contest = new Contest(play, played.plan.episodes, this.#options.clock)
    contest.enter(opener, played)
    return contest
  }

  /**
   * Repeats an evaluation with ever higher step limits until all `episodes` finish, because greedy episodes may last far longer than
   * training episodes. Returns `first` if the time or the highest limit does not suffice.
   */
  async #retryWithHigherLimit(player: Player, first: Played, episodes: number, retryMs: number): Promise<Played> {
    let played = first
    while (hasCut(played)) {
      const mostLength = CUT.times * played.plan.mostLength
      if (played.ms >= retryMs / (played === first ? 1 : CUT.times) || mostLength > EVALUATION_EPISODE_STEPS) return first
      played = await this.#play(player, first.seed, { episodes, mostLength })
    }
    return played
  }

  async #play({ replica, samples }: Player, seed: number, plan: EvaluationPlan): Promise<Played> {
    const { evaluator, clock } = this.#options
    // The evaluator's start-up is left out of the measured time, unless every evaluation needs new environment instances.
    await evaluator.describe()
    const [beganAtMs, inOrder] = [clock.now(), this.seeding === 'ordered']
    const returns = await evaluator.evaluate(replica, seed, { ...plan, samples, inOrder })
    const ms = clock.now() - beganAtMs - (inOrder ? 0 : (returns.startMs ?? 0))
    // If `stochastic` is set, the episodes were also played with sampled actions, and only the greedy half of the time counts.
    return { ...returns, seed, plan, ms: ms / (returns.stochastic === null ? 1 : 2) }
  }
}

export function hasCut({ outcomes }: Played): boolean {
  return outcomes.some((outcome) => outcome?.isCut)
}
