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
import type { Baseline, EvaluationPlan, EvaluationReturns, EvaluatorFacts, ReplicaEvaluator, Seeding } from '../../ports/evaluator.ts'
import type { Replica } from '../../ports/replica.ts'
import type { BaselineResult } from '../../store/baselines.ts'
import { seededRandom } from '../../util/random.ts'
import { Contest, type PlayRound, type SavedRound } from './contest.ts'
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
  /** Describes the environment in which evaluations play. Saved baselines from another one are dropped. */
  readonly playedIn?: string
  /** Says whether episodes that have just been played can be trusted. Those of a baseline are not saved otherwise. */
  readonly isSound?: () => boolean
}

export class Referee {
  readonly saved: SavedBaselines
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
    this.saved = new SavedBaselines(options.playedIn ?? '')
  }

  /**
   * Evaluates `player`, with a new seed unless one is `given`. If episodes hit the step limit, retries with higher limits, each taking up
   * to about `retryMs`.
   */
  async evaluate(player: Player, plan: EvaluationPlan, retryMs = 0, given?: number): Promise<Played> {
    const seed = given ?? seededRandom(this.#options.seed, 'evaluation', this.#made++).uint32()
    const episodes = plan === ASKED ? plan.episodes : (this.#orderedEpisodes ?? plan.episodes)
    const played = await this.#play(player, seed, { ...plan, episodes })
    this.seeding ??= (await this.#options.evaluator.describe()).seeding ?? 'seeded'
    if (this.seeding === 'ordered' && this.#orderedEpisodes === null) {
      this.#orderedEpisodes = Math.max(episodes, Math.min(EPISODES.most, Math.floor((ORDERED_MS * episodes) / played.ms)))
      return this.evaluate(player, plan, retryMs)
    }
    return this.#retryWithHigherLimit(player, played, Math.min(episodes, EPISODES.retried), retryMs)
  }

  /** From now on, the baselines' episodes are saved. Their first round has `episodes`, unless the run has fixed another number before. */
  beginBaselines(episodes: number): void {
    this.saved.begin(seededRandom(this.#options.seed, 'baselines').uint32(), episodes)
  }

  /**
   * Drops the saved baselines if the environment has changed, which random actions show by other returns in the episodes of `plan`. An
   * environment that never repeats an episode cannot be probed, and keeps its baselines until this peer stops.
   */
  async probe(player: Player, plan: EvaluationPlan): Promise<EvaluatorFacts> {
    const { evaluator } = this.#options
    const before = await evaluator.describe()
    if (before.seeding === 'unseeded' && !this.saved.isInherited) return before
    await this.saved.probed(plan.episodes, await this.#resultOf(player, 'random', this.saved.first!.seed, plan))
    return evaluator.describe()
  }

  /** The result of `baseline` in a first round with the run's seed, which is played unless it is saved. */
  async playBaseline(player: Player, baseline: Baseline, plan: EvaluationPlan): Promise<BaselineResult> {
    const { seed } = this.saved.first!
    return this.saved.find(baseline, seed, plan) ?? this.#playAndSave(player, baseline, seed, plan)
  }

  async #playAndSave(player: Player, baseline: Baseline, seed: number, plan: EvaluationPlan): Promise<BaselineResult> {
    const result = await this.#resultOf(player, baseline, seed, plan)
    if (this.#options.isSound?.() !== false) await this.saved.add(baseline, seed, plan.episodes, result)
    return result
  }

  async #resultOf(player: Player, baseline: Baseline, seed: number, plan: EvaluationPlan): Promise<BaselineResult> {
    const { seed: _, plan: __, warnings: ___, ...result } = await this.#play(player, seed, { ...plan, baseline })
    return { ...result, mostLength: plan.mostLength }
  }

  /** A contest whose first round is the evaluation that `opener` has `played`. */
  contestAfter(opener: Player, played: Played, retryMs = 0): PolicyContest {
    const lengths = new Map<Player | Baseline, number>()
    const seedOf = (round: number): number => (round === 0 ? played.seed : seededRandom(played.seed, 'round', round).uint32())
    const saves = played.seed === this.saved.first?.seed && this.seeding !== 'ordered'
    const saved: SavedRound<Player | Baseline> = (player, round, episodes) => {
      const plan = { episodes, mostLength: played.plan.mostLength }
      const result = saves && isBaseline(player) ? this.saved.find(player, seedOf(round), plan) : undefined
      return result && { outcomes: completed(result), ms: result.ms }
    }
    const play: PlayRound<Player | Baseline> = async (player, round, episodes) => {
      const seed = seedOf(round)
      // An `ordered` environment restarts its sequence for each evaluation, so a later round must first replay the earlier rounds'
      // episodes.
      const earlier = this.seeding === 'ordered' && round > 0 ? episodes : 0
      const plan = { episodes: earlier + episodes, mostLength: lengths.get(player) ?? played.plan.mostLength }
      if (isBaseline(player)) {
        const result = saves ? this.#playAndSave(opener, player, seed, plan) : this.#resultOf(opener, player, seed, plan)
        return completed(await result).slice(earlier)
      }
      const first = await this.#play(player, seed, plan)
      // A contest assumes that a cut episode would have kept gaining if its return so far is positive, and kept losing if it is negative.
      // A return of 0 shows neither, so the first round is then repeated with a higher limit, provided that `opener` finished its episodes.
      const needsHigherLimit = round === 0 && !hasCut(played) && first.outcomes.some((outcome) => outcome?.isCut && outcome.value === 0)
      const whole = needsHigherLimit ? await this.#retryWithHigherLimit(player, first, episodes, retryMs) : first
      lengths.set(player, whole.plan.mostLength)
      return whole.outcomes.slice(earlier)
    }
    const contest = new Contest(play, played.plan.episodes, this.#options.clock, saved)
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

/** A player without weights is a baseline: random actions, or a constant action. */
function isBaseline(player: Player | Baseline): player is Baseline {
  return typeof player !== 'object' || !('replica' in player)
}

/** A constant action may never end its episode, so a baseline's episode counts as complete at the step limit that the policy had. */
function completed({ outcomes }: EvaluationReturns): EvaluationReturns['outcomes'] {
  return outcomes.map((outcome) => outcome && { ...outcome, isCut: false })
}

export function hasCut({ outcomes }: Played): boolean {
  return outcomes.some((outcome) => outcome?.isCut)
}
