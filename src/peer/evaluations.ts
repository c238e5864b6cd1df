/**
 * Evaluates the policy in parallel with training: at intervals of this peer's environment steps, or by default as often as a share of the
 * run's time allows. Evaluations run one at a time on a copy of the replica, each with new episodes, so they cost the learner only a
 * snapshot. If they take longer than the interval, some are skipped. Each evaluated policy challenges the best one so far
 * (evaluating/best.ts), and some are compared with random and constant actions (evaluating/baselines.ts).
 */

import { infoMetrics } from '../envs/infos/metrics.ts'
import { EVALUATION_EPISODE_STEPS, EVALUATION_EPISODES } from '../learn/limits.ts'
import type { EvaluationPlan, EvaluationReturns, ReplicaEvaluator } from '../ports/evaluator.ts'
import type { Progress } from '../ports/learner.ts'
import { withEvalEnvAdvice } from '../util/advice.ts'
import { within } from '../util/deadline.ts'
import { messageOf } from '../util/errors.ts'
import { seededRandom } from '../util/random.ts'
import { carriedOver, judge, scoreOf, tryConstants, unjudged, type Verdict } from './evaluating/baselines.ts'
import { BestPolicy, type BestStore } from './evaluating/best.ts'
import type { EvaluationBudget } from './evaluating/budget.ts'
import type { Patience } from './evaluating/contest.ts'
import { CHALLENGE_ROUNDS, CUT, EPISODES, FINAL_PATIENCE, LEAST_JUDGED_STEPS, MOST_FAILURES } from './evaluating/limits.ts'
import { contestIn, type Policy, type PolicyContest } from './evaluating/players.ts'
import type { Measured } from './evaluating/trend.ts'
import { sampleOf } from './evaluating/verdict.ts'
import type { PeerContext } from './membership/context.ts'

/** Called after each evaluation. The next evaluation waits for it to finish. */
export type EvaluationListener = (evaluated: EvaluationReturns & Policy) => void | Promise<void>

/** The verdict on the policy that this peer had after `steps` of its steps, and `version` updates. */
export interface Judged extends Verdict {
  readonly steps: number
  readonly version: number
}

/** An evaluation, with what lets a rival play the same episodes. */
interface Played extends EvaluationReturns {
  readonly seed: number
  readonly plan: EvaluationPlan
  readonly ms: number
}

/** The greedy part of an evaluation that the user asked for. */
const ASKED: EvaluationPlan = { episodes: EVALUATION_EPISODES, mostLength: EVALUATION_EPISODE_STEPS }

interface EvaluationsOptions extends PeerContext {
  readonly evaluator: ReplicaEvaluator
  /** The environment steps between evaluations. If null, `budget` decides when to evaluate. */
  readonly everySteps: number | null
  /** A seed specific to the run and this peer, from which each evaluation's seed is derived. */
  readonly seed: number
  /** Says why evaluations must end, or null while they may run. */
  readonly obstacle?: (() => string | null) | undefined
  readonly budget?: EvaluationBudget
  /** Whether the baselines (random and constant actions) may be played in the environment. */
  readonly playsBaselines?: boolean | undefined
  /** Whether the evaluator plays another environment than training, whose episodes may be far longer or slower. */
  readonly inEvalEnv?: boolean | undefined
}

export class Evaluations {
  /** The greedy returns of all evaluations since this peer started. */
  readonly history: Measured[] = []
  /** The mean training return when each evaluated policy was taken, by its steps. */
  readonly trainingMeans = new Map<number, number | null>()
  /** What is known of the latest policy that was evaluated. */
  latest: Judged | null = null
  /** Set once an earlier policy has beaten the last one, at the end of the run. */
  earlierBest: Judged | null = null
  /** The latest evaluation under the names of Stable-Baselines3's `EvalCallback`. */
  statistics: Readonly<Record<string, number>> = {}
  readonly inEvalEnv: boolean
  readonly #options: EvaluationsOptions
  readonly #listeners = new Set<EvaluationListener>()
  /** The codes of warnings already emitted, which every evaluation would otherwise repeat. */
  readonly #warned = new Set<string>()
  #nextSteps: number
  #made = 0
  #failures = 0
  #comparedAtMs = 0
  /** The latest comparison with the baselines. */
  #compared: Verdict | null = null
  #best: BestPolicy | null = null
  #running: Promise<void> | null = null
  /** Whether `#playWhole` has found a length at which the evaluation environment's episodes end. */
  #knowsLength = false
  #concluding = false
  #stopped = false

  constructor(options: EvaluationsOptions) {
    this.#options = options
    this.inEvalEnv = options.inEvalEnv ?? false
    this.#nextSteps = options.everySteps ?? 1
  }

  get obstacle(): string | null {
    return this.#options.obstacle?.() ?? null
  }

  /** From now on, evaluations choose the best policy, and keep it in `store`. */
  keepBestIn(store: BestStore): void {
    this.#best = new BestPolicy(store)
  }

  /** The returned function unsubscribes. */
  onEvaluated(listener: EvaluationListener): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Starts watching the learner's progress. The returned function stops watching. */
  watch(): () => void {
    const { learner } = this.#options
    const release = learner.onProgress((progress) => this.#consider(progress))
    return () => {
      this.#stopped = true
      release()
    }
  }

  /** Resolves once no evaluation is under way or due. */
  async settled(): Promise<void> {
    while (this.#running !== null) await this.#running
  }

  /** Evaluates the final policy and compares it with the baselines and the best one, as far as the time allows. The learner must be paused. */
  async conclude(reachedGoal = false): Promise<void> {
    const { budget, everySteps, learner, clock } = this.#options
    // Evaluations that the user asked for are part of the run, however long they take.
    if (everySteps !== null) await this.settled()
    this.#concluding = true
    if (budget === undefined || (!reachedGoal && !this.inEvalEnv && learner.progress().steps < LEAST_JUDGED_STEPS)) return
    const patienceMs = (plannedMs: number): number => FINAL_PATIENCE.times * plannedMs + FINAL_PATIENCE.moreMs
    await within(clock, this.inEvalEnv ? budget.slowFinalMs : patienceMs(budget.finalMs), this.settled())
    const mayPlay = (): boolean => this.#running === null && this.#failures < MOST_FAILURES
    if (this.inEvalEnv && mayPlay() && (!this.#knowsLength || budget.final() === null)) {
      this.#start(() => this.#measureLast())
      await within(clock, patienceMs(budget.slowFinalMs), this.settled())
    }
    const final = mayPlay() ? budget.final() : null
    if (final !== null) {
      this.#start(() => this.#judgeLast(final.plan, final.mostMs))
      await within(clock, patienceMs(final.mostMs), this.settled())
    }
    if (this.#running !== null)
      this.#failed(new Error('The final evaluation took too long and was given up; grapevine eval has no time limit.'))
  }

  #consider({ steps, holding }: Progress): void {
    const { budget, everySteps } = this.#options
    if (this.#stopped || this.#concluding || this.#running !== null || steps < this.#nextSteps) return
    if (everySteps === null && (holding || this.#failures >= MOST_FAILURES)) return
    if (this.#isComparisonDue()) this.#start(() => this.#compare(budget!.leftMs))
    else {
      const plan = everySteps === null ? budget!.due() : undefined
      if (plan !== null) this.#start(() => this.#evaluate(plan))
    }
  }

  /**
   * Until the policy beats the baselines, it is compared with them again whenever the run's time has doubled. A comparison may take more
   * than the time left for evaluations, because regular evaluations would never leave enough for one. The next evaluations are then
   * delayed.
   */
  #isComparisonDue(): boolean {
    const { budget, playsBaselines } = this.#options
    const isProven = this.latest?.learned === true && !this.latest.needsSampling
    if (!budget || !playsBaselines || this.history.length < 2 || isProven || this.#failures > 0) return false
    return budget.elapsedMs > 2 * this.#comparedAtMs && budget.leftMs > 0
  }

  #start(work: () => Promise<void>): void {
    if (this.obstacle !== null) return
    const { budget, everySteps, learner } = this.#options
    this.#running = (everySteps === null ? budget!.spend(work) : work())
      .then(() => {
        this.#failures = 0
      })
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#running = null
        this.#consider(learner.progress())
      })
  }

  async #evaluate(plan?: EvaluationPlan): Promise<void> {
    const { everySteps, budget } = this.#options
    const policy = await this.#present()
    this.#nextSteps = everySteps === null ? policy.steps + 1 : (Math.floor(policy.steps / everySteps) + 1) * everySteps
    const played = await (plan && this.inEvalEnv ? this.#playWhole(policy, plan, budget!.finalMs) : this.#play(policy, plan))
    await this.#report(policy, played)
    const hasTime = plan === undefined ? () => true : budget!.patience(budget!.leftMs)
    const mayGoOn: Patience = (standing) => standing.state === 'leads' && standing.rounds < CHALLENGE_ROUNDS && hasTime(standing)
    await this.#best?.challenge(policy, this.#contestAfter(policy, played), mayGoOn)
  }

  async #compare(wantedMs: number): Promise<void> {
    const budget = this.#options.budget!
    this.#comparedAtMs = budget.elapsedMs
    const plan = budget.plan(0, Number.POSITIVE_INFINITY)
    if (plan === null) return
    const policy = await this.#present()
    const verdictOn = await this.#judgeIn(this.#freshContest(policy, plan), wantedMs, wantedMs)
    this.#compared = this.latest = await verdictOn(policy)
  }

  /** Finds out how long the evaluation environment's episodes are. If they are too slow for the baselines, these few are the result. */
  async #measureLast(): Promise<void> {
    const budget = this.#options.budget!
    const last = await this.#present()
    const played = await this.#playWhole(last, budget.plan(0, Number.POSITIVE_INFINITY)!, budget.slowFinalMs / CUT.times)
    if (budget.final() !== null) return
    await this.#report(last, played)
    const contest = this.#contestAfter(last, played)
    const winner = await this.#best?.settle(last, contest, budget.patience(0))
    if (winner !== undefined && winner !== last)
      this.earlierBest = { ...unjudged(scoreOf(contest.outcomesOf(winner))), steps: winner.steps, version: winner.replica.version }
  }

  async #judgeLast(plan: EvaluationPlan, mostMs: number): Promise<void> {
    const budget = this.#options.budget!
    const last = await this.#present()
    const played = await this.#playWhole(last, plan, mostMs)
    if (this.#options.everySteps === null) await this.#report(last, played)
    // The first round is small, because the episodes of a baseline may be far longer than those of the policy.
    const episodes = budget.filled(EPISODES.first)
    const contest = plan.episodes > episodes ? this.#freshContest(last, { ...played.plan, episodes }) : this.#contestAfter(last, played)
    const verdictOn = await this.#judgeIn(contest, budget.finalMs, mostMs)
    this.latest = await verdictOn(last)
    const atItsBest: Policy = this.latest.needsSampling ? { ...last, samples: true } : last
    await contest.played(atItsBest)
    const winner = await this.#best?.settle(atItsBest, contest, budget.patience(budget.finalMs, mostMs))
    if (winner !== undefined && winner !== atItsBest) this.earlierBest = await verdictOn(winner)
  }

  /** Returns a function that judges a policy against the baselines, if those may be played. */
  async #judgeIn(contest: PolicyContest, wantedMs: number, mostMs: number): Promise<(policy: Policy) => Promise<Judged>> {
    const { evaluator, playsBaselines, budget } = this.#options
    const facts = await evaluator.describe()
    const constants = playsBaselines ? await tryConstants<Policy>(contest, facts, wantedMs) : null
    return async (greedy) => {
      await contest.played(greedy)
      const sampled: Policy | null = facts.samples ? { ...greedy, samples: true } : null
      const verdict = constants && (await judge(contest, { greedy, sampled }, constants, budget!.patience(wantedMs / 2, mostMs)))
      return { ...(verdict ?? unjudged(scoreOf(contest.outcomesOf(greedy)))), steps: greedy.steps, version: greedy.replica.version }
    }
  }

  async #present(): Promise<Policy> {
    const { snapshots, learner } = this.#options
    const replica = await snapshots.take()
    const { steps, returnMean } = learner.progress()
    this.trainingMeans.set(steps, returnMean)
    return { replica, steps }
  }

  #nextSeed(stream: string): number {
    return seededRandom(this.#options.seed, stream, this.#made).uint32()
  }

  async #play({ replica }: Policy, plan?: EvaluationPlan): Promise<Played> {
    const { evaluator, clock, budget } = this.#options
    const seed = this.#nextSeed('evaluation')
    this.#made++
    // This starts the evaluator, which must not count as the time of the episodes.
    await evaluator.describe()
    const beganAtMs = clock.now()
    const returns = await evaluator.evaluate(replica, seed, plan)
    if (this.obstacle !== null) throw new Error(this.obstacle)
    const ms = (clock.now() - beganAtMs) / (returns.stochastic === null ? 1 : 2)
    budget?.timed((plan ?? ASKED).episodes, ms, plan?.mostLength)
    return { ...returns, seed, plan: plan ?? ASKED, ms }
  }

  /** Greedy episodes may last far longer than those of training. If some are cut, longer ones are tried within `mostMs` each. */
  async #playWhole(policy: Policy, plan: EvaluationPlan, mostMs: number): Promise<Played> {
    const first = await this.#play(policy, plan)
    let played = first
    while (scoreOf(played.outcomes).cut > 0) {
      const mostLength = CUT.times * played.plan.mostLength
      if (played.ms > mostMs / (played === first ? 1 : CUT.times) || mostLength > EVALUATION_EPISODE_STEPS) return first
      played = await this.#play(policy, { episodes: this.#options.budget!.filled(2 * EPISODES.least), mostLength })
    }
    if (this.inEvalEnv) this.#options.budget!.needed(played.plan.mostLength)
    this.#knowsLength = true
    return played
  }

  #freshContest({ replica }: Policy, plan: EvaluationPlan): PolicyContest {
    return contestIn(this.#options.evaluator, replica, this.#nextSeed('contest'), plan, this.#options.clock)
  }

  /** A contest whose first round is the evaluation that `policy` has `played`. */
  #contestAfter(policy: Policy, played: Played): PolicyContest {
    const contest = contestIn(this.#options.evaluator, policy.replica, played.seed, played.plan, this.#options.clock)
    contest.enter(policy, played)
    return contest
  }

  async #report(policy: Policy, played: Played): Promise<void> {
    const [{ emit }, { steps, replica }, { successRate, outcomes }] = [this.#options, policy, played]
    emit({ event: 'evaluation', steps, ...finite(played), ...infoMetrics(played), ...(played.plan !== ASKED && { automatic: true }) })
    for (const warning of played.warnings ?? []) {
      if (!this.#warned.has(warning.code)) emit({ event: 'warning', ...warning, message: this.#worded(warning.message) })
      this.#warned.add(warning.code)
    }
    const sample = sampleOf(outcomes.flatMap((outcome) => outcome?.value ?? []))
    if (Number.isFinite(sample.mean)) {
      this.history.push({ ...sample, steps })
      this.statistics = { 'eval/mean_reward': sample.mean, ...(successRate !== undefined && { 'eval/success_rate': successRate }) }
      // Greedy returns say nothing new about a policy that needs sampled actions.
      if (!this.#compared?.needsSampling) this.latest = { ...carriedOver(this.#compared, outcomes), steps, version: replica.version }
    }
    for (const listener of [...this.#listeners]) await listener({ ...played, ...policy })
  }

  #failed(error: unknown): void {
    if (this.#stopped || this.obstacle !== null) return
    const isLast = ++this.#failures === MOST_FAILURES && this.#options.everySteps === null
    const message = `${messageOf(error)}${isLast ? ` After ${MOST_FAILURES} failures in a row, this peer trains on without evaluations.` : ''}`
    this.#options.emit({ event: 'warning', code: 'evaluation_failed', message: this.#worded(message) })
  }

  #worded(message: string): string {
    return this.inEvalEnv ? withEvalEnvAdvice(message) : message
  }
}

/** Replaces non-finite returns with null, because JSON cannot represent them. */
function finite({ deterministic, stochastic, episodes }: EvaluationReturns) {
  const known = (value: number | null) => (value !== null && Number.isFinite(value) ? value : null)
  return { deterministic: known(deterministic), stochastic: known(stochastic), episodes }
}
