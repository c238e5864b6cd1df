/**
 * What tells how self-play is going, whose own mean return is 0 whatever is learned. Between iterations the learner plays a bounded number of
 * games in environments of their own: against the fixed opponent, whose returns fill the window of episodes, and against earlier snapshots, for
 * the Elo rating. A function of the seeds and the steps, so a resumed learner goes on bit for bit.
 */
import type { EpisodeEnd } from '../../envs/agents/running-episodes.ts'
import { seededRandom } from '../../util/random.ts'
import type { Algorithm } from '../algorithms/algorithm.ts'
import type { Evaluation, EvaluationOptions, Evaluator } from '../evaluate/evaluate.ts'
import { Exploitability } from '../evaluate/exploitability.ts'
import { requireOpponent } from '../evaluate/opponents.ts'
import { evaluatorInLearner, type LearnerParts } from '../inner-evaluation.ts'
import { EPISODE_WINDOW, EVALUATION_EPISODES, MAX_ENVIRONMENT_SEED } from '../limits.ts'
import type { StateFields } from '../state.ts'
import { MOST_SCORED_MOVES, RATED_SHARE, RATING_GAMES, SCORED_SHARE } from './limits.ts'
import { Pool } from './pool.ts'
import { Rival } from './rival.ts'

/** In two steps: training's environments get the `rival` before the learner is built. */
export function selfPlay(): { readonly rival: Rival; begin(parts: LearnerParts): SelfPlay } {
  const rival = new Rival()
  return { rival, begin: (parts) => new SelfPlay(parts, rival) }
}

export class SelfPlay {
  readonly #parts: LearnerParts
  readonly #algorithm: Algorithm
  readonly #pool: Pool
  readonly #rival: Rival
  readonly #exploitability: Exploitability | null
  #evaluator: Evaluator | null = null
  /** Steps at which the next games against the fixed opponent are due. */
  #dueSteps = 0

  /** Of a learner that has its initial weights, and whose environments have `rival`. Throws `opponent` where the game has none of the run's name. */
  constructor(parts: LearnerParts, rival: Rival) {
    requireOpponent(parts.settings.environment)
    this.#parts = parts
    this.#algorithm = parts.algorithm
    this.#pool = new Pool(this.#parameters())
    parts.algorithm.episodes.isSelfPlay = true
    this.#rival = rival
    this.#exploitability = Exploitability.of(parts.settings, parts.engine)
  }

  /** Throws what the environments and the opponent throw. */
  afterIteration(): void {
    const { episodes } = this.#algorithm
    for (let played = 0; this.#dueSteps < episodes.steps && played < EPISODE_WINDOW; ) played += this.#score(played)
    // More games of the same policy would only push these out of the window.
    this.#dueSteps = Math.max(this.#dueSteps, episodes.steps)
    // Long games put off the first rating, which would otherwise take longer than all training before it.
    if (episodes.steps * RATED_SHARE < RATING_GAMES * episodes.lengthMean!) return
    this.#pool.advance(
      episodes.steps,
      () => this.#parameters(),
      (parameters, snapshot, games) => this.#play(parameters, { episodes: games, snapshot }, `rating ${games}`),
    )
    this.#seatRival()
  }

  statistics(): Record<string, number> {
    const { environments } = this.#parts.settings.algorithm.hyperparameters
    const exact = this.#exploitability?.measure({ parameters: this.#parameters(), normalisers: this.#parts.core.normalisers().all }, false)
    return {
      'game/elo': this.#pool.rating,
      'game/snapshot_share': this.#rival.shareOf(Number(environments)),
      ...(exact !== undefined && { 'game/exploitability': exact }),
    }
  }

  state(fields: StateFields): void {
    fields.numbers(
      'due',
      () => [this.#dueSteps],
      ([steps]) => {
        this.#dueSteps = steps!
      },
    )
    this.#pool.state(fields.under('pool'))
    this.#seatRival()
  }

  dispose(): void {
    this.#evaluator?.dispose()
    this.#exploitability?.dispose()
  }

  #seatRival(): void {
    this.#rival.parameters = this.#pool.rival
    // Any number that is fixed between two ratings: a few environments then have it in both seats over time.
    this.#rival.seat = Math.abs(Math.round(this.#pool.rating)) % 2
  }

  /** Returns how many games it played: as many in each seat, and two while their length is unknown. */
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

  /** With sampled actions, as in training. Snapshots see observations as they are normalised now. */
  #play(parameters: Float32Array, options: Omit<EvaluationOptions, 'deterministic' | 'seed'>, purpose: string): Evaluation {
    const { settings, core } = this.#parts
    const seed = seededRandom(settings.actorSeed, purpose, core.steps).below(MAX_ENVIRONMENT_SEED)
    this.#evaluator ??= evaluatorInLearner(this.#parts)
    return this.#evaluator.evaluate({ parameters, normalisers: core.normalisers().all }, { ...options, deterministic: false, seed })
  }

  #parameters(): Float32Array {
    const { network, parameters } = this.#algorithm
    const copy = new Float32Array(network.parameterCount)
    network.read(parameters, copy)
    return copy
  }
}
