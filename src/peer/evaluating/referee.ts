/**
 * Drives evaluations and comparisons, beside training and of saved policies. It draws the seeds, retries episodes that were cut, and gives
 * all players of a contest the same episodes, also in an environment that plays a fixed sequence whatever its seed.
 *
 *     const played = await referee.evaluate(last, plan, retryMs)
 *     if (await referee.contestAfter(last, played, retryMs).wins(earlier, last, patience)) keep(earlier)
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

/** An evaluation, with what lets a rival play the same episodes. */
export interface Played extends EvaluationReturns {
  readonly seed: number
  readonly plan: EvaluationPlan
  readonly ms: number
}

/** An evaluation that the user asked for. */
export const ASKED: EvaluationPlan = { episodes: EVALUATION_EPISODES, mostLength: EVALUATION_EPISODE_STEPS, alsoSamples: true }

interface RefereeOptions {
  readonly evaluator: Omit<ReplicaEvaluator, 'stop'>
  readonly clock: Clock
  /** The seed from which that of each evaluation is derived. */
  readonly seed: number
}

export class Referee {
  /** Null until the first evaluation has shown it. */
  seeding: Seeding | null = null
  readonly #options: RefereeOptions
  #made = 0
  /** In an ordered environment, the episodes of every evaluation. Means over more or fewer of them could not be compared. */
  #orderedEpisodes: number | null = null

  constructor(options: RefereeOptions) {
    this.#options = options
  }

  /** Plays new episodes. If some are cut, longer ones are tried within about `retryMs` each. */
  async evaluate(player: Player, plan: EvaluationPlan, retryMs = 0): Promise<Played> {
    const seed = seededRandom(this.#options.seed, 'evaluation', this.#made++).uint32()
    const episodes = plan === ASKED ? plan.episodes : (this.#orderedEpisodes ?? plan.episodes)
    const played = await this.#play(player, seed, { ...plan, episodes })
    this.seeding ??= (await this.#options.evaluator.describe()).seeding ?? 'seeded'
    if (this.seeding === 'ordered' && this.#orderedEpisodes === null) {
      this.#orderedEpisodes = Math.max(episodes, Math.min(EPISODES.most, Math.floor((ORDERED_MS * episodes) / played.ms)))
      return this.evaluate(player, plan, retryMs)
    }
    return this.#uncut(player, played, Math.min(episodes, EPISODES.retried), retryMs)
  }

  /** A contest whose first round is the evaluation that `opener` has `played`. */
  contestAfter(opener: Player, played: Played, retryMs = 0): PolicyContest {
    const lengths = new Map<Player | Baseline, number>()
    const play: PlayRound<Player | Baseline> = async (player, round, episodes) => {
      const seed = round === 0 ? played.seed : seededRandom(played.seed, 'round', round).uint32()
      // An ordered environment starts from its beginning, so it reaches a later round through the episodes of the earlier ones.
      const earlier = this.seeding === 'ordered' && round > 0 ? episodes : 0
      const plan = { episodes: earlier + episodes, mostLength: lengths.get(player) ?? played.plan.mostLength }
      if (typeof player !== 'object' || !('replica' in player)) {
        const { outcomes } = await this.#play(opener, seed, { ...plan, baseline: player })
        // A constant action may never end its episode, so a baseline is scored on the steps that the policy was allowed too.
        return outcomes.slice(earlier).map((outcome) => outcome && { ...outcome, isCut: false })
      }
      const first = await this.#play(player, seed, plan)
      // Only an episode that has paid nothing yet must be retried, because the sign of any other decides its comparison.
      const isOpen = round === 0 && !hasCut(played) && first.outcomes.some((outcome) => outcome?.isCut && outcome.value === 0)
      const whole = isOpen ? await this.#uncut(player, first, episodes, retryMs) : first
      lengths.set(player, whole.plan.mostLength)
      return whole.outcomes.slice(earlier)
    }
    const contest = new Contest(play, played.plan.episodes, this.#options.clock)
    contest.enter(opener, played)
    return contest
  }

  /** Greedy episodes may last far longer than those of training. Returns `first` if there is no time to play `episodes` to their end. */
  async #uncut(player: Player, first: Played, episodes: number, retryMs: number): Promise<Played> {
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
    // Starting does not count as the time of the episodes, unless every evaluation needs new environments.
    await evaluator.describe()
    const [beganAtMs, inOrder] = [clock.now(), this.seeding === 'ordered']
    const returns = await evaluator.evaluate(replica, seed, { ...plan, samples, inOrder })
    const ms = clock.now() - beganAtMs - (inOrder ? 0 : (returns.startMs ?? 0))
    return { ...returns, seed, plan, ms: ms / (returns.stochastic === null ? 1 : 2) }
  }
}

export function hasCut({ outcomes }: Played): boolean {
  return outcomes.some((outcome) => outcome?.isCut)
}
