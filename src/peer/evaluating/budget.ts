/** Keeps evaluations within a share of the run's time, by choosing when they run and how many episodes they play. */
import type { Clock } from '../../ports/clock.ts'
import type { EvaluationPlan } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import { ACTING_MS, type Allowance, CUT, EPISODES, FINAL_TIME, SPACING, START_MS } from './limits.ts'

export class EvaluationBudget {
  readonly #clock: Clock
  readonly #learner: Learner
  readonly #allowance: Allowance
  readonly #beganAtMs: number
  #spentMs = 0
  /** The run's time at which the last evaluation began. */
  #lastAtMs = 0
  /** The measured time of one episode in the last evaluation. Greedy episodes may be far longer than those of training. */
  #episodeMs: number | null = null
  /** The length at which those episodes were cut. */
  #timedLength = Number.POSITIVE_INFINITY

  constructor(clock: Clock, learner: Learner, allowance: Allowance) {
    this.#clock = clock
    this.#learner = learner
    this.#allowance = allowance
    this.#beganAtMs = clock.now()
  }

  get elapsedMs(): number {
    return this.#clock.now() - this.#beganAtMs
  }

  /** The time that evaluations may take now. */
  get leftMs(): number {
    return this.#allowedMs - (this.#spentMs || START_MS)
  }

  get #allowedMs(): number {
    return this.#allowance.share * this.elapsedMs + this.#allowance.advanceMs
  }

  get finalMs(): number {
    return Math.max(FINAL_TIME.leastMs, FINAL_TIME.share * this.elapsedMs)
  }

  /** The plan for an evaluation that is due now, or null. It leaves room for a second one, which confirms a new best. */
  due(): EvaluationPlan | null {
    const { elapsedMs } = this
    if (elapsedMs - this.#lastAtMs < SPACING * elapsedMs) return null
    const plan = this.plan((SPACING * this.#allowedMs) / 2, this.leftMs / 2)
    if (plan !== null) this.#lastAtMs = elapsedMs
    return plan
  }

  /** A plan that takes about `wantedMs`. Null if even the smallest takes over `mostMs`, or no training episode has ended to judge by. */
  plan(wantedMs: number, mostMs: number): EvaluationPlan | null {
    const { lengthMean } = this.#learner.progress()
    if (lengthMean === null) return null
    const mostLength = Math.max(CUT.least, Math.ceil(CUT.times * lengthMean))
    // One evaluation of a stuck policy must not rule out all later ones, whose episodes are cut sooner.
    const measuredMs = this.#episodeMs && this.#episodeMs * Math.min(1, mostLength / this.#timedLength)
    const episodeMs = measuredMs ?? lengthMean * (ACTING_MS + (this.#learner.describe().machine?.step?.stepMs ?? 0))
    const most = this.#episodeMs === null ? EPISODES.first : EPISODES.most
    const episodes = Math.min(most, Math.max(EPISODES.least, Math.floor(wantedMs / episodeMs)))
    return episodes * episodeMs > mostMs ? null : { episodes, mostLength }
  }

  /**
   * `plan`, with no more episodes than random actions play in `wantedMs`. Their episodes may be far longer than those of a policy that goes
   * straight to its goal, so a few are played and timed first.
   */
  async forBaselines(plan: EvaluationPlan, wantedMs: number, play: (plan: EvaluationPlan) => Promise<unknown>): Promise<EvaluationPlan> {
    if (plan.episodes <= 2 * EPISODES.least) return plan
    const beganAtMs = this.#clock.now()
    await play({ ...plan, episodes: EPISODES.least, baseline: 'random' })
    const fitting = Math.floor((EPISODES.least * wantedMs) / Math.max(ACTING_MS, this.#clock.now() - beganAtMs))
    return { ...plan, episodes: Math.min(plan.episodes, Math.max(2 * EPISODES.least, fitting)) }
  }

  /** Reports that `episodes` took `ms`, without the start of the evaluator. They were cut after `mostLength` steps. */
  timed(episodes: number, ms: number, mostLength: number = CUT.least): void {
    this.#timedLength = mostLength
    this.#episodeMs = Math.max(ACTING_MS, ms / episodes)
  }

  async spend(work: () => Promise<void>): Promise<void> {
    const beganAtMs = this.#clock.now()
    try {
      await work()
    } finally {
      this.#spentMs += this.#clock.now() - beganAtMs
    }
  }
}
