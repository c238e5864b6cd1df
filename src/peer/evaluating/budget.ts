/**
 * Keeps evaluations within a share of the run's time, by choosing when they run and how many episodes they play. A plan gives the number of
 * episodes and a step limit (`mostLength`), at which an episode without its own time limit is stopped, or "cut".
 */
import type { Clock } from '../../ports/clock.ts'
import type { EvaluationPlan, Outcome } from '../../ports/evaluator.ts'
import type { Learner } from '../../ports/learner.ts'
import type { Patience } from './contest.ts'
import {
  ACTING_MS,
  ALLOWANCES,
  type Allowance,
  CURVE,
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
  /** The lowest step limit that a plan may set for its episodes. */
  #leastCut: number = CUT.least
  readonly #beganAtMs: number
  #spentMs = 0
  /** The length of an episode while no training episode has ended. */
  #assumedLength: number | null = null
  /** The run's time at which the last evaluation began. */
  #lastAtMs = 0
  /** The measured time of one episode in the last evaluation. Greedy episodes may be far longer than those of training. */
  #episodeMs: number | null = null
  /** The step limit of the evaluation in which `#episodeMs` was measured. */
  #timedLength = Number.POSITIVE_INFINITY
  /** The run's time at which the last evaluation for the curve began. */
  #curveAtMs = 0
  /** The time of one step of an instance in the last evaluation. */
  #playedStepMs = 0
  /** The time on the clock by which all comparisons must be over. */
  #endMs = Number.POSITIVE_INFINITY

  /**
   * `workers` is the number of processes or threads that play episodes in parallel. `inEvalEnv` is true if evaluations use a separate
   * environment, whose episode lengths and speed cannot be predicted from training.
   */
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

  /** True if evaluations are granted time in advance, so that they can start as soon as the run does. */
  get beginsEarly(): boolean {
    return this.#allowance.advanceMs > 0
  }

  get #allowedMs(): number {
    return this.#allowance.share * this.elapsedMs + this.#allowance.advanceMs
  }

  /** The mean length of the training episodes. A resumed peer may have no recent lengths, and then divides its steps by its episodes. */
  get #lengthMean(): number | null {
    const { lengthMean, steps, episodes } = this.#learner.progress()
    return lengthMean ?? (episodes > 0 ? steps / episodes : this.#assumedLength)
  }

  /** From now on, evaluations are planned even if no training episode has ended, as if episodes were as long as the lowest step limit. */
  assumeLength(): void {
    this.#assumedLength = CUT.least
  }

  /** The usual time for the final evaluation and its comparisons. */
  get finalMs(): number {
    return this.isHurried ? FINAL_TIME.leastMs : Math.max(FINAL_TIME.leastMs, FINAL_TIME.share * this.elapsedMs)
  }

  get isHurried(): boolean {
    return Number.isFinite(this.#endMs)
  }

  /** The time until the deadline that `hurry` has set. */
  get untilEndMs(): number {
    return Math.max(0, this.#endMs - this.#clock.now())
  }

  /** From now on, no comparison begins a round that would end more than `ms` from now. */
  hurry(ms: number): void {
    this.#endMs = Math.min(this.#endMs, this.#clock.now() + ms)
  }

  /** Whether the smallest evaluation is expected to take at most `ms`. */
  fits(ms: number): boolean {
    return this.plan(0, ms) !== null
  }

  /** The time limit for the final evaluation and its comparisons if the environment is slow. */
  get slowFinalMs(): number {
    return Math.max(SLOW_FINAL_TIME.leastMs, SLOW_FINAL_TIME.share * this.elapsedMs)
  }

  /** Records that episodes needed a step limit of `mostLength` to finish, so that later plans allow at least as many steps. */
  needed(mostLength: number): void {
    this.#leastCut = Math.max(this.#leastCut, mostLength)
  }

  /**
   * The plan of the final evaluation, and the time limit for that evaluation and its comparisons. Null if no plan fits even into
   * `slowFinalMs`.
   */
  final(): { readonly plan: EvaluationPlan; readonly mostMs: number } | null {
    // `players` is about how many policies and baselines share the time.
    const { players } = SLOW_FINAL_TIME
    const limitMs = this.slowFinalMs
    const plan = this.plan(this.finalMs / 4, limitMs / players)
    if (plan === null) return null
    const sureMs = players * SURE_EPISODES * this.#expectedMs(plan.mostLength)
    return { plan, mostMs: Math.min(limitMs, Math.max(this.finalMs, sureMs)) }
  }

  /**
   * Returns a check of whether a comparison of two policies has time for another round. It allows `wantedMs` from now, or `mostMs` while
   * the first policy is not behind and too few episodes have been played to be sure. A win is confirmed until it rests on `leastEpisodes`.
   */
  patience(wantedMs: number, mostMs = wantedMs, leastEpisodes = 0): Patience {
    const beganAtMs = this.#clock.now()
    return ({ state, episodes, nextMs }) => {
      if (nextMs > this.untilEndMs) return false
      if (state === 'won') return 2 * episodes <= leastEpisodes || nextMs <= FOLLOW_UP_SHARE * wantedMs
      const isUnsure = state !== 'trails' && episodes < SURE_EPISODES
      return this.#clock.now() - beganAtMs + nextMs <= (isUnsure ? Math.max(wantedMs, mostMs) : wantedMs)
    }
  }

  /**
   * The plan for an evaluation if one is due now, or null. Half of the time is reserved for the best policy so far to play the same
   * episodes.
   */
  due(): EvaluationPlan | null {
    const { elapsedMs } = this
    if (elapsedMs - this.#lastAtMs < SPACING * elapsedMs) return null
    const plan = this.plan((SPACING * this.#allowedMs) / 2, this.leftMs / 2)
    if (plan !== null) this.#lastAtMs = elapsedMs
    return plan
  }

  /** The plan for a further evaluation of a simulator that only waits (see CURVE) if one is due now, or null. It is not to be charged. */
  dueForCurve(): EvaluationPlan | null {
    const step = this.#learner.describe().machine?.step
    if (this.#inEvalEnv || !step || !(step.cpuMs < CURVE.cpuShare * step.stepMs)) return null
    const { elapsedMs } = this
    const sinceMs = elapsedMs - Math.max(this.#lastAtMs, this.#curveAtMs)
    const competes = this.#playedStepMs > CURVE.slowdown * step.stepMs + CURVE.slackMs
    const plan = sinceMs < CURVE.spacing * elapsedMs ? null : this.plan(0, (competes ? ALLOWANCES.usual.share : CURVE.share) * sinceMs)
    if (plan !== null) this.#curveAtMs = elapsedMs
    return plan
  }

  /** Records how fast the instances stepped in an evaluation whose episodes had these `outcomes` and took `ms`. */
  stepped(outcomes: readonly (Outcome | null)[], ms: number): void {
    const lengths = outcomes.map((outcome) => outcome?.length ?? 0)
    const stepsInTurn = Math.max(1, ...lengths, lengths.reduce((sum, length) => sum + length, 0) / this.#workers)
    this.#playedStepMs = ms / stepsInTurn
  }

  /**
   * A plan that takes about `wantedMs`. Null if that plan would exceed `mostMs`, or if the estimate needs the length of a training episode
   * and none has ended yet.
   */
  plan(wantedMs: number, mostMs: number): EvaluationPlan | null {
    const lengthMean = this.#lengthMean
    if (lengthMean === null && !this.#inEvalEnv) return null
    const mostLength = Math.max(this.#leastCut, Math.ceil(CUT.times * (lengthMean ?? 0)))
    const episodeMs = this.#expectedMs(mostLength)
    const most = this.#episodeMs !== null ? EPISODES.most : this.#inEvalEnv ? EPISODES.least : EPISODES.first
    const episodes = this.roundUpToWorkers(Math.min(most, Math.max(EPISODES.least, Math.floor(wantedMs / episodeMs))))
    return episodes * episodeMs > mostMs ? null : { episodes, mostLength }
  }

  /** Rounds `episodes` up to a multiple of the number of workers. The extra episodes cost no time, because those workers would be idle. */
  roundUpToWorkers(episodes: number): number {
    return this.#workers * Math.ceil(episodes / this.#workers)
  }

  /** The time that an episode adds to an evaluation. */
  #expectedMs(mostLength: number): number {
    // Scale the measured time down for a lower step limit. Otherwise one slow evaluation of a stuck policy would rule out all later ones.
    if (this.#episodeMs !== null) return this.#episodeMs * Math.min(1, mostLength / this.#timedLength)
    // The speed of a separate evaluation environment is unknown. Assume that it is fast, so that a first, minimal evaluation measures it.
    if (this.#inEvalEnv) return ACTING_MS
    return this.#lengthMean! * (ACTING_MS + (this.#learner.describe().machine?.step?.stepMs ?? 0) / this.#workers)
  }

  /** Records that `episodes` with the step limit `mostLength` took `ms`, not counting the evaluator's start-up. */
  timed(episodes: number, ms: number, mostLength: number = CUT.least): void {
    this.#timedLength = mostLength
    this.#episodeMs = Math.max(ACTING_MS, ms / episodes)
  }

  /** Runs `work`, and charges its duration to the budget. */
  async spend(work: () => Promise<void>): Promise<void> {
    const beganAtMs = this.#clock.now()
    try {
      await work()
    } finally {
      // The first evaluation is charged a fixed time, because on a busy machine the evaluator's start-up would use up all of `advanceMs`.
      this.#spentMs += this.#spentMs === 0 && this.beginsEarly ? START_MS : this.#clock.now() - beganAtMs
    }
  }
}
