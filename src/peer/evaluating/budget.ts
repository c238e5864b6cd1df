/** Keeps evaluations within a share of the run's time, by choosing when they run and how many episodes they play. */
import type { Clock } from '../../ports/clock.ts'
import type { EvaluationPlan } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import type { Patience } from './contest.ts'
import {
  ACTING_MS,
  type Allowance,
  CUT,
  EPISODES,
  FINAL_TIME,
  FOLLOW_UP_SHARE,
  SLOW_FINAL_TIME,
  SPACING,
  START_MS,
  SURE_EPISODES,
} from './limits.ts'

export class EvaluationBudget {
  readonly #clock: Clock
  readonly #learner: Learner
  readonly #allowance: Allowance
  readonly #workers: number
  readonly #inEvalEnv: boolean
  /** No episode is cut before this many steps. */
  #leastCut: number = CUT.least
  readonly #beganAtMs: number
  #spentMs = 0
  /** The run's time at which the last evaluation began. */
  #lastAtMs = 0
  /** The measured time of one episode in the last evaluation. Greedy episodes may be far longer than those of training. */
  #episodeMs: number | null = null
  /** The length at which those episodes were cut. */
  #timedLength = Number.POSITIVE_INFINITY

  /** The evaluator plays in `workers` processes or threads at once. With `inEvalEnv`, training says little about its episodes. */
  constructor(clock: Clock, learner: Learner, allowance: Allowance, workers = 1, inEvalEnv = false) {
    this.#inEvalEnv = inEvalEnv
    this.#workers = workers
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

  get beginsEarly(): boolean {
    return this.#allowance.advanceMs > 0
  }

  get #allowedMs(): number {
    return this.#allowance.share * this.elapsedMs + this.#allowance.advanceMs
  }

  /** The mean length of training's episodes. A resumed peer may know only how many there were. */
  get #lengthMean(): number | null {
    const { lengthMean, steps, episodes } = this.#learner.progress()
    return lengthMean ?? (episodes > 0 ? steps / episodes : null)
  }

  get finalMs(): number {
    return Math.max(FINAL_TIME.leastMs, FINAL_TIME.share * this.elapsedMs)
  }

  /** The most time for the end of a run whose environment is slow. */
  get slowFinalMs(): number {
    return Math.max(SLOW_FINAL_TIME.leastMs, SLOW_FINAL_TIME.share * this.elapsedMs)
  }

  /** Reports that episodes needed a cut as late as `mostLength` to end. */
  needed(mostLength: number): void {
    this.#leastCut = Math.max(this.#leastCut, mostLength)
  }

  /** The plan of the final evaluation, and the most time for it and its comparisons. Null if not even a slow environment is given that long. */
  final(): { readonly plan: EvaluationPlan; readonly mostMs: number } | null {
    const { players } = SLOW_FINAL_TIME
    const limitMs = this.slowFinalMs
    const plan = this.plan(this.finalMs / 4, limitMs / players)
    if (plan === null) return null
    const sureMs = players * SURE_EPISODES * this.#expectedMs(plan.mostLength)
    return { plan, mostMs: Math.min(limitMs, Math.max(this.finalMs, sureMs)) }
  }

  /** Lets comparisons go on for `wantedMs` from now, or for `mostMs` while the first player leads on too few episodes to be sure. */
  patience(wantedMs: number, mostMs = wantedMs): Patience {
    const beganAtMs = this.#clock.now()
    return ({ state, episodes, nextMs }) => {
      if (state === 'won') return nextMs <= FOLLOW_UP_SHARE * wantedMs
      const isUnsure = state !== 'trails' && episodes < SURE_EPISODES
      return this.#clock.now() - beganAtMs + nextMs <= (isUnsure ? Math.max(wantedMs, mostMs) : wantedMs)
    }
  }

  /** The plan for an evaluation that is due now, or null. It leaves room for the best policy to play the same episodes. */
  due(): EvaluationPlan | null {
    const { elapsedMs } = this
    if (elapsedMs - this.#lastAtMs < SPACING * elapsedMs) return null
    const plan = this.plan((SPACING * this.#allowedMs) / 2, this.leftMs / 2)
    if (plan !== null) this.#lastAtMs = elapsedMs
    return plan
  }

  /** A plan that takes about `wantedMs`. Null if even the smallest takes over `mostMs`, or no training episode has ended to judge by. */
  plan(wantedMs: number, mostMs: number): EvaluationPlan | null {
    const lengthMean = this.#lengthMean
    if (lengthMean === null && !this.#inEvalEnv) return null
    const mostLength = Math.max(this.#leastCut, Math.ceil(CUT.times * (lengthMean ?? 0)))
    const episodeMs = this.#expectedMs(mostLength)
    const most = this.#episodeMs !== null ? EPISODES.most : this.#inEvalEnv ? EPISODES.least : EPISODES.first
    const episodes = this.filled(Math.min(most, Math.max(EPISODES.least, Math.floor(wantedMs / episodeMs))))
    return episodes * episodeMs > mostMs ? null : { episodes, mostLength }
  }

  /** `episodes`, and as many more as take no more time because a worker would be idle. */
  filled(episodes: number): number {
    return this.#workers * Math.ceil(episodes / this.#workers)
  }

  /** The time that an episode adds to an evaluation. */
  #expectedMs(mostLength: number): number {
    // One evaluation of a stuck policy must not rule out all later ones, whose episodes are cut sooner.
    if (this.#episodeMs !== null) return this.#episodeMs * Math.min(1, mostLength / this.#timedLength)
    // The first evaluation is as small as can be, and measures the time.
    if (this.#inEvalEnv) return ACTING_MS
    return this.#lengthMean! * (ACTING_MS + (this.#learner.describe().machine?.step?.stepMs ?? 0) / this.#workers)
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
      // The first evaluation starts the evaluator, which on a busy machine would use up the whole advance.
      this.#spentMs += this.#spentMs === 0 && this.beginsEarly ? START_MS : this.#clock.now() - beganAtMs
    }
  }
}
