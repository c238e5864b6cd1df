/**
 * Measures the progress of self-play, whose own mean return is 0 whatever is learned. Between iterations, the learner plays a bounded
 * number of games in separate environments. Games against a fixed opponent, such as a random player, supply the recent episode returns that
 * are reported, and games against earlier snapshots give the Elo rating. Everything follows from the seeds and the step count, so a resumed
 * learner continues bit-identically.
 */

import type { EpisodeEnd } from '../../envs/contract/running-episodes.ts'
import { drawSeed } from '../../envs/contract/seeds.ts'
import { seededRandom } from '../../util/random.ts'
import type { Algorithm } from '../algorithms/algorithm.ts'
import type { Evaluation } from '../evaluate/evaluation.ts'
import { Exploitability } from '../evaluate/exploitability.ts'
import { requireOpponent } from '../evaluate/opponents.ts'
import type { EvaluationOptions } from '../evaluate/options.ts'
import { InnerEvaluator, type LearnerParts } from '../inner-evaluation.ts'
import { EPISODE_WINDOW, EVALUATION_EPISODES } from '../limits.ts'
import { numberField, type StateFields } from '../state.ts'
import { MOST_SCORED_MOVES, RATED_SHARE, RATING_GAMES, SCORED_SHARE } from './limits.ts'
import { Pool } from './pool.ts'
import { Rival } from './rival.ts'

/**
 * Sets up self-play in two stages, because the training environments need the `rival` (an earlier snapshot that plays one side in some
 * games) before the learner is built. `first` is the index of the shard's first environment.
 */
export function selfPlay(first: number): { readonly rival: Rival; begin(parts: LearnerParts): SelfPlay } {
  const rival = new Rival(first)
  return { rival, begin: (parts) => new SelfPlay(parts, rival) }
}

export class SelfPlay {
  readonly #parts: LearnerParts
  readonly #algorithm: Algorithm
  readonly #pool: Pool
  readonly #rival: Rival
  readonly #exploitability: Exploitability | null
  readonly #evaluator: InnerEvaluator
  /** Steps at which the next games against the fixed opponent are due. */
  #dueSteps = 0

  /**
   * The learner must have its initial weights, and its environments must use `rival`. Throws `opponent` if the game lacks the run's
   * opponent.
   */
  constructor(parts: LearnerParts, rival: Rival) {
    requireOpponent(parts.settings.environment)
    this.#parts = parts
    this.#evaluator = new InnerEvaluator(parts)
    this.#algorithm = parts.algorithm
    this.#pool = new Pool(this.#parameters())
    this.#rival = rival
    this.#exploitability = Exploitability.of(parts.settings, parts.engine)
  }

  /** Plays the games that are due. Passes on the errors of the environments and the opponent. */
  afterIteration(): void {
    const { episodes } = this.#algorithm
    for (let played = 0; this.#dueSteps < episodes.steps && played < EPISODE_WINDOW;) played += this.#score(played)
    // Drop any backlog: more games of the same policy would only push these out of the last EPISODE_WINDOW returns.
    this.#dueSteps = Math.max(this.#dueSteps, episodes.steps)
    // With long games the first rating is delayed, because it would otherwise take longer than all training before it.
    if (episodes.steps * RATED_SHARE < RATING_GAMES * episodes.lengthMean!) return
    this.#pool.advance(
      episodes.steps,
      () => this.#parameters(),
      (parameters, snapshot, games) => this.#play(parameters, { episodes: games, snapshot }, `rating ${games}`),
    )
    this.#seatRival()
  }

  statistics(): Record<string, number> {
    const { environments } = this.#parts.settings.machine ?? this.#parts.settings.algorithm.hyperparameters
    const exact = this.#exploitability?.measure({ parameters: this.#parameters(), normalisers: this.#parts.core.normalisers().all }, false)
    return {
      'game/elo': this.#pool.rating,
      'game/snapshot_share': this.#rival.shareOf(Number(environments)),
      ...(exact !== undefined && { 'game/exploitability': exact }),
    }
  }

  state(fields: StateFields): void {
    this.#dueSteps = numberField(fields, 'due', this.#dueSteps)
    this.#pool.state(fields.under('pool'))
    this.#seatRival()
  }

  dispose(): void {
    this.#evaluator.dispose()
    this.#exploitability?.dispose()
  }

  #seatRival(): void {
    this.#rival.parameters = this.#pool.rival
    // The rating serves as an arbitrary number that is constant between two ratings. So even with few environments, the rival plays both
    // sides over time.
    this.#rival.seat = Math.abs(Math.round(this.#pool.rating)) % 2
  }

  /**
   * Plays games against the fixed opponent, equally many as each player, and returns their number. It plays two games as long as their
   * length is unknown.
   */
  #score(played: number): number {
    const pairs = Math.floor(MOST_SCORED_MOVES / (2 * (this.#algorithm.episodes.lengthMean ?? MOST_SCORED_MOVES)))
    const games = Math.min(2 * Math.max(1, pairs), EVALUATION_EPISODES)
    const ended: EpisodeEnd = (_, episodeReturn, length, info) => {
      this.#algorithm.episodes.recordFinished(episodeReturn, length, info)
      this.#dueSteps += length / SCORED_SHARE
    }
    this.#play(this.#parameters(), { episodes: games, ended }, `score ${played}`)
    return games
  }

  /** Plays with sampled actions, as in training. Snapshots see observations normalised with the current statistics. */
  #play(parameters: Float32Array, options: Omit<EvaluationOptions, 'deterministic' | 'seed'>, purpose: string): Evaluation {
    const { settings, core } = this.#parts
    const seed = drawSeed(seededRandom(settings.actorSeed, purpose, core.steps))
    const replica = { parameters, normalisers: core.normalisers().all }
    return this.#evaluator.use((evaluator) => evaluator.evaluate(replica, { ...options, deterministic: false, seed }))
  }

  #parameters(): Float32Array {
    const { network, parameters } = this.#algorithm
    const copy = new Float32Array(network.parameterCount)
    network.read(parameters, copy)
    return copy
  }
}
