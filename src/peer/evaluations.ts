/**
 * Evaluates the policy in parallel with training: at intervals of this peer's environment steps, or by default as often as a share of the
 * run's time allows. Evaluations run one at a time on a copy of the replica, each with new episodes, so they cost the learner only a
 * snapshot. If they take longer than the interval, some are skipped. Each evaluated policy is compared with the best one so far
 * (evaluating/best.ts), and some are compared with baselines, which take random or constant actions (evaluating/baselines.ts). The
 * baselines play once for a run, while no evaluation is due (evaluating/early-baselines.ts).
 *
 * ASKED is the plan of evaluations that the user asked for, and a plan's `mostLength` is its step limit per episode. The learner is
 * `holding` while paused. With `waitsForEnd`, the only evaluation runs after the training environments have closed. An `ordered`
 * environment plays a fixed sequence of episodes, and a policy `needsSampling` if only its sampled actions beat the baselines.
 */

import { infoMetrics } from '../envs/contract/infos/metrics.ts'
import { seedingWarnings } from '../learn/evaluate/warnings.ts'
import type { EvaluationPlan, EvaluationReturns, ReplicaEvaluator } from '../ports/evaluator.ts'
import type { Progress } from '../ports/learner.ts'
import type { RuleComparison, StartComparison } from '../ports/summary.ts'
import type { BaselinesStore } from '../store/baselines.ts'
import { withEvalEnvAdvice } from '../util/advice.ts'
import { within } from '../util/deadline.ts'
import { messageOf } from '../util/errors.ts'
import { sampleOf } from '../util/statistics.ts'
import { dropStaleBaselines } from './evaluating/baseline-episodes.ts'
import { type Constants, carriedOver, clearWin, judge, scoreOf, tryConstants, unjudged, type Verdict } from './evaluating/baselines.ts'
import { BestPolicy, type BestStore, fallWarning, haveSameWeights } from './evaluating/best.ts'
import type { EvaluationBudget } from './evaluating/budget.ts'
import type { Patience } from './evaluating/contest.ts'
import { earlyBaselines } from './evaluating/early-baselines.ts'
import {
  CHALLENGE_ROUNDS,
  CUT,
  EPISODES,
  FINAL_PATIENCE,
  GLANCE,
  LEAST_JUDGED_STEPS,
  MOST_FAILURES,
  SAVED_EXCESS,
} from './evaluating/limits.ts'
import { contestAfter, type PolicyContest } from './evaluating/policy-contest.ts'
import type { Task } from './evaluating/ranking.ts'
import { ASKED, hasCut, type Played, type Policy, Referee } from './evaluating/referee.ts'
import { comparedWithRule } from './evaluating/rule.ts'
import { comparedWithStart } from './evaluating/start.ts'
import type { Measured } from './evaluating/trend.ts'
import { beats } from './evaluating/verdict.ts'
import type { PeerContext } from './membership/context.ts'

/** Called after each evaluation. The next evaluation waits for it to finish. */
export type EvaluationListener = (evaluated: EvaluationReturns & Policy) => void | Promise<void>

/** The verdict on the policy that this peer had after `steps` of its steps, and `version` updates. */
export interface Judged extends Verdict {
  readonly steps: number
  readonly version: number
  /** Present only at the end of a run that has a rule. */
  readonly againstRule?: RuleComparison
  /** Present only at the end of a run that began with a trained policy. */
  readonly againstStart?: StartComparison
}

interface EvaluationsOptions extends PeerContext {
  readonly evaluator: ReplicaEvaluator
  /** The environment steps between evaluations. If null, `budget` decides when to evaluate. */
  readonly everySteps: number | null
  /** A seed specific to the run and this peer, from which each evaluation's seed is derived. */
  readonly seed: number
  /** Says why evaluations must end, or null while they may run. */
  readonly obstacle?: (() => string | null) | undefined
  readonly budget?: EvaluationBudget
  readonly waitsForEnd?: boolean
  /** Whether the baselines (random and constant actions) may be played in the environment. */
  readonly playsBaselines?: boolean | undefined
  /** Whether the evaluator plays another environment than training, whose episodes may be far longer or slower. */
  readonly inEvalEnv?: boolean | undefined
  /** Describes the environment in which the evaluator plays. */
  readonly playedIn?: string
  /** The name of the user's rule, if the evaluator can play one. */
  readonly rule?: string | undefined
  /** Training's discount factor. */
  readonly gamma: number
}

export class Evaluations {
  /** The greedy returns of all evaluations since this peer started. */
  readonly history: Measured[] = []
  /** The mean training return at the time of each evaluated snapshot, keyed by this peer's step count at that time. */
  readonly trainingMeans = new Map<number, number | null>()
  /** The verdict on the most recently evaluated policy. */
  latest: Judged | null = null
  /** The verdict on an earlier policy that beat the final one at the end of the run. Null if none did. */
  earlierBest: Judged | null = null
  /** The latest evaluation under the names of Stable-Baselines3's `EvalCallback`. */
  statistics: Readonly<Record<string, number>> = {}
  readonly inEvalEnv: boolean
  readonly #options: EvaluationsOptions
  readonly #referee: Referee
  readonly #listeners = new Set<EvaluationListener>()
  /** The codes of warnings already emitted, which every evaluation would otherwise repeat. */
  readonly #warned = new Set<string>()
  /**
   * Snapshots that await evaluation. One is taken whenever the step count doubles while the evaluator is still starting, because a fast run
   * can pass its best policy in that time.
   */
  readonly #waiting: Policy[] = []
  #nextSteps: number
  #failures = 0
  #comparedAtMs = 0
  /** The latest comparison with the baselines. */
  #compared: Verdict | null = null
  #best: BestPolicy | null = null
  /** The trained policy that this peer began with, or null if it began from scratch. */
  #startingPolicy: Policy | null = null
  #running: Promise<void> | null = null
  /** The baselines that have yet to play, or null before the first. */
  #baselines: AsyncGenerator<number, void> | null = null
  /** The run's time from which the next baseline may play. It is infinite after the last. */
  #baselinesAtMs = 0
  /** Whether an evaluation has found a step limit within which the evaluation environment's episodes finish. */
  #knowsLength = false
  #isPrepared = false
  #concluding = false
  #concluded: Promise<void> | null = null
  #stopped = false

  constructor(options: EvaluationsOptions) {
    this.#options = options
    this.#referee = new Referee({ ...options, isSound: () => !options.obstacle?.() && !this.#isAway })
    this.inEvalEnv = options.inEvalEnv ?? false
    this.#nextSteps = options.everySteps ?? 1
  }

  /** Whether the episodes may depend on each other, so that their mean has no standard error. */
  get ignoresSeed(): boolean {
    return this.#warned.has('evaluation_repeats')
  }

  /** Whether the latest policy is clearly worse than the best. */
  get hasFallen(): boolean {
    return Boolean(this.#best?.fall)
  }

  /** Whether only sampled actions won the latest comparison with the baselines. Undefined before the first. */
  get needsSampling(): boolean | undefined {
    return (this.latest?.baselines ? this.latest : this.#compared)?.needsSampling
  }

  /**
   * Why there would be no final evaluation if the run ended now, or null if there would be one. The text completes the sentence "The policy
   * was not evaluated, because".
   */
  get obstacle(): string | null {
    const { budget, obstacle } = this.#options
    if (obstacle?.()) return obstacle()
    if (this.#isAway) return 'its environment was failing'
    if (this.#failures > 0) return 'its last evaluation failed'
    if (this.inEvalEnv) return null
    if (this.#isTooShort) return 'the run has been too short for that'
    return budget?.final() ? null : 'its episodes take too long'
  }

  /** Whether the run is only a smoke test. It is none if there is a rule or a starting policy to compare with. */
  get #isTooShort(): boolean {
    const { learner, rule } = this.#options
    return learner.progress().steps < LEAST_JUDGED_STEPS && !rule && this.#startingPolicy === null
  }

  get #task(): Task {
    const { gamma, learner } = this.#options
    return { gamma, isEndless: learner.progress().episodes === 0 }
  }

  /** Why no evaluation has been made lately although there is no obstacle. The text completes the same sentence as `obstacle`. */
  get delay(): string {
    const { waitsForEnd, everySteps } = this.#options
    if (waitsForEnd) return 'with so few instances of the environment it is evaluated only when training ends'
    return everySteps === null ? 'evaluations get only a small share of the time' : 'the next evaluation has not been made yet'
  }

  /** Whether the learner is waiting for the environment in which evaluations would play. */
  get #isAway(): boolean {
    return !this.inEvalEnv && this.#options.learner.progress().outage !== undefined
  }

  /** From now on, evaluations choose the best policy, and keep it in `store`. `start` is the trained policy that this peer begins with. */
  keepBestIn(store: BestStore, start: Policy | null = null): void {
    this.#startingPolicy = start
    this.#best = new BestPolicy(
      store,
      () => this.#task,
      () => this.latest?.baselines?.random.mean,
    )
  }

  /** From now on, the baselines' results are kept in `store`, and those that it has are used. Call this before `watch`. */
  keepBaselinesIn(store: BaselinesStore): Promise<void> {
    return this.#referee.savedBaselines.keepIn(store)
  }

  /**
   * Makes comparisons end within `wantedMs`, as far as their first rounds allow. Returns false if not even the smallest evaluation is
   * expected to end within `mostMs`.
   */
  hurry(wantedMs: number, mostMs: number): boolean {
    const { budget } = this.#options
    budget?.hurry(wantedMs)
    return budget?.fits(mostMs) ?? true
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

  /**
   * Evaluates the final policy and compares it with the baselines and the best one, as far as the time allows. The learner must be paused.
   * `makeRoom` must close the training environments. It is called if the user has limited the number of environment instances, or if no
   * instance could be started for evaluation.
   */
  conclude(reachedGoal = false, makeRoom = async (): Promise<void> => {}): Promise<void> {
    this.#concluded ??= this.#concludeWithRoom(reachedGoal, makeRoom)
    return this.#concluded
  }

  async #concludeWithRoom(reachedGoal: boolean, makeRoom: () => Promise<void>): Promise<void> {
    // A few updates can spoil a trained policy before the first training episode has ended.
    if (this.#startingPolicy !== null) this.#options.budget?.assumeLength()
    const lacksRoom = (): boolean => this.#failures > 0 && this.history.length === 0 && this.#running === null
    const isLimited = this.#options.waitsForEnd && (reachedGoal || this.obstacle === null)
    if (!(isLimited || lacksRoom())) await this.#conclude(reachedGoal)
    if (!(isLimited || lacksRoom())) return
    await makeRoom()
    this.#failures = 0
    await this.#conclude(reachedGoal)
  }

  async #conclude(reachedGoal: boolean): Promise<void> {
    const { budget, everySteps, clock, rule } = this.#options
    // Evaluations that the user asked for are part of the run, however long they take.
    if (everySteps !== null) await this.settled()
    this.#concluding = true
    if (budget === undefined || (!reachedGoal && !this.inEvalEnv && this.#isTooShort)) return
    const patienceMs = (plannedMs: number): number => FINAL_PATIENCE.times * plannedMs + FINAL_PATIENCE.moreMs
    await within(clock, this.inEvalEnv ? budget.slowFinalMs : patienceMs(budget.finalMs), this.settled())
    const final = budget.final()
    const needsTiming = this.inEvalEnv && (!this.#knowsLength || final === null)
    if (this.#running === null && !this.#stopped && this.#failures < MOST_FAILURES && (needsTiming || final !== null)) {
      this.#start(() => this.#judgeLast(needsTiming))
      await within(clock, patienceMs(needsTiming ? budget.slowFinalMs : final!.mostMs), this.settled())
      // The plan has no time for a rule, nor for recreating an environment with a fixed sequence of episodes for each compared policy.
      if (rule || this.#referee.seeding === 'ordered') await within(clock, budget.slowFinalMs, this.settled())
    }
    if (this.#running !== null)
      this.#failed(new Error('The final evaluation took too long and was given up; grapevine eval has no time limit.'))
  }

  #consider(progress: Progress): void {
    this.#considerEvaluation(progress)
    if (!progress.holding) this.#considerBaseline()
  }

  /** The baselines are not charged to the budget, because the final evaluation would otherwise have to play them. */
  #considerBaseline(): void {
    const { budget, playsBaselines, waitsForEnd, learner } = this.#options
    if (!budget || !playsBaselines || waitsForEnd || this.#running !== null || this.#stopped || this.#concluding) return
    if (budget.elapsedMs < this.#baselinesAtMs || (this.inEvalEnv && this.history.length === 0)) return
    const plan = this.obstacle === null ? budget.final()?.plan : undefined
    if (plan === undefined) return
    this.#running = this.#playBaseline(plan)
      // After a failure the baselines wait for a comparison, which plays them and reports the error.
      .catch(() => Number.POSITIVE_INFINITY)
      .then((nextAtMs) => {
        this.#baselinesAtMs = nextAtMs
        this.#running = null
        this.#consider(learner.progress())
      })
  }

  /** Plays one baseline, and returns the run's time from which the next may play. */
  async #playBaseline(plan: EvaluationPlan): Promise<number> {
    const { budget, snapshots } = this.#options
    this.#baselines ??= earlyBaselines(this.#referee, budget!, { replica: await snapshots.take() }, plan)
    return (await this.#baselines.next()).value ?? Number.POSITIVE_INFINITY
  }

  #considerEvaluation({ steps, holding }: Progress): void {
    const { budget, everySteps } = this.#options
    if (this.#stopped || this.#concluding || steps < this.#nextSteps) return
    if (this.#running !== null) {
      if (everySteps !== null || !budget!.beginsEarly || this.history.length > 0 || steps < 2 * this.#nextSteps) return
      this.#nextSteps = steps
      // The error is ignored here, because a failed learner reports its own failure.
      this.#currentPolicy().then(
        (policy) => this.#waiting.push(policy),
        () => undefined,
      )
      return
    }
    if (everySteps === null && (holding || this.#failures >= MOST_FAILURES)) return
    // The run now qualifies for a final evaluation, so load the evaluator while training continues.
    if (!this.#isPrepared && everySteps === null && this.obstacle === null) {
      this.#isPrepared = true
      this.#options.evaluator.prepare?.()
    }
    if (this.#options.waitsForEnd) return
    if (this.#waiting.length === 0 && this.#isComparisonDue()) this.#start(() => this.#compare(budget!.leftMs))
    else {
      const plan = everySteps === null ? budget!.due() : ASKED
      const forCurve = plan === null ? budget!.dueForCurve() : null
      if (plan !== null) this.#start(() => this.#evaluate(plan))
      else if (forCurve !== null) this.#start(() => this.#addToCurve(forCurve), false)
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

  #start(work: () => Promise<void>, isCharged = this.#options.everySteps === null): void {
    if (this.#options.obstacle?.() || this.#isAway) return
    const { budget, learner } = this.#options
    this.#running = (isCharged ? budget!.spend(work) : work())
      .then(() => {
        this.#failures = 0
      })
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#running = null
        this.#consider(learner.progress())
      })
  }

  async #evaluate(plan: EvaluationPlan): Promise<void> {
    const { everySteps, budget } = this.#options
    const policy = this.#waiting.shift() ?? (await this.#currentPolicy())
    this.#nextSteps = everySteps === null ? policy.steps + 1 : (Math.floor(policy.steps / everySteps) + 1) * everySteps
    const played = await this.#play(policy, plan, plan !== ASKED && this.inEvalEnv ? budget!.finalMs : 0)
    await this.#report(policy, played)
    const hasTime = plan === ASKED ? () => true : budget!.patience(budget!.leftMs)
    const mayGoOn: Patience = (standing) => standing.state === 'leads' && standing.rounds < CHALLENGE_ROUNDS && hasTime(standing)
    await this.#best?.challenge(policy, contestAfter(this.#referee, policy, played), mayGoOn)
    this.#warnOfFall()
  }

  /** Evaluates the policy without comparing it with the best one, which would double the steps. */
  async #addToCurve(plan: EvaluationPlan): Promise<void> {
    const policy = await this.#currentPolicy()
    this.#nextSteps = policy.steps + 1
    await this.#report(policy, await this.#play(policy, plan, 0))
  }

  async #compare(wantedMs: number): Promise<void> {
    const budget = this.#options.budget!
    this.#comparedAtMs = budget.elapsedMs
    const plan = budget.plan(0, Number.POSITIVE_INFINITY)
    if (plan === null) return
    const policy = await this.#currentPolicy()
    const saved = await this.#savedRound(policy, { ...plan, episodes: Math.max(plan.episodes, budget.final()?.plan.episodes ?? 0) })
    const contest = contestAfter(this.#referee, policy, await this.#referee.evaluate(policy, saved?.plan ?? plan, 0, saved?.seed))
    const verdictOn = await this.#judgeIn(contest, wantedMs, wantedMs)
    this.#compared = this.latest = await verdictOn(policy)
  }

  /**
   * Evaluates the final policy, and compares it with the baselines and the best policy so far. With `needsTiming`, a few episodes are
   * played first to measure their duration. If they are too slow for a full evaluation, those few episodes are the result.
   */
  async #judgeLast(needsTiming: boolean): Promise<void> {
    const budget = this.#options.budget!
    const last = await this.#currentPolicy()
    // Episodes that were cut short may be played again with CUT.times as many steps, so the first try gets only that share of the time.
    const few = needsTiming ? await this.#play(last, budget.plan(0, Number.POSITIVE_INFINITY)!, budget.slowFinalMs / CUT.times) : null
    const { plan, mostMs = 0 } = budget.final() ?? {}
    // The first round is small, because the episodes of a baseline may be far longer than those of the policy.
    const episodes = Math.min(plan?.episodes ?? 0, budget.roundUpToWorkers(EPISODES.first))
    const saved = plan ? await this.#savedRound(last, { ...plan, episodes }) : null
    // One evaluation serves as the result and as the first round, unless there is time for a much larger one.
    const isOne = saved !== null && (budget.isHurried || plan!.episodes <= SAVED_EXCESS * saved.plan.episodes)
    const played = isOne ? await this.#play(last, saved.plan, mostMs, saved.seed) : plan ? await this.#play(last, plan, mostMs) : few
    if (played === null) return
    if (this.#options.everySteps === null || played === few) await this.#report(last, played)
    const size = saved?.plan.episodes ?? budget.roundUpToWorkers(EPISODES.first)
    const isLarge = played.plan.episodes > size && this.#referee.seeding !== 'ordered'
    const first = isLarge ? await this.#referee.evaluate(last, { ...played.plan, episodes: size }, 0, saved?.seed) : played
    const contest = contestAfter(this.#referee, last, first, budget.finalMs)
    const fewest = { ...first.plan, episodes: budget.roundUpToWorkers(GLANCE.episodes) }
    const isFew = fewest.episodes < first.episodes && Math.max(first.episodes, episodes) < GLANCE.below
    const triesQuickContest = isFew && this.#referee.seeding !== 'ordered' && !contest.knows('random')
    const quickContest = triesQuickContest ? contestAfter(this.#referee, last, { ...first, plan: fewest }) : undefined
    const verdictOn = await this.#judgeIn(contest, budget.finalMs, mostMs, quickContest, episodes)
    this.latest = await verdictOn(last)
    const atItsBest: Policy = this.latest.needsSampling ? { ...last, samples: true } : last
    await contest.played(atItsBest)
    this.latest = await this.#withRule(this.latest, atItsBest, contest, mostMs)
    if (this.#best === null) return
    const patience = (): Patience => budget.patience(budget.finalMs, mostMs)
    const start = await this.#startAtItsBest(last, contest, verdictOn)
    const winner = await this.#best.settle(atItsBest, start, contest, patience)
    this.#warnOfFall()
    const greedy = winner.samples ? { replica: winner.replica, steps: winner.steps } : winner
    if (winner !== atItsBest) {
      const verdict = await verdictOn(greedy)
      this.earlierBest = await this.#withRule(verdict, verdict.needsSampling ? { ...greedy, samples: true } : greedy, contest, mostMs)
    }
    const withStart = async (verdict: Judged, policy: Policy): Promise<Judged> => {
      if (start === null) return verdict
      const againstStart = await comparedWithStart(contest, policy, start, policy === winner, this.#task, patience())
      // The policy may have played further episodes, and its return must fit the gain that is shown beside it.
      const score = { [policy.samples ? 'sampled' : 'greedy']: scoreOf(contest.outcomesOf(policy)) }
      return againstStart.episodes > 0 ? { ...verdict, ...score, againstStart } : verdict
    }
    this.latest = await withStart(this.latest, atItsBest)
    this.earlierBest &&= await withStart(this.earlierBest, winner)
    await this.#best.keepAsJudged(winner, last, this.earlierBest ?? this.latest)
  }

  /** The starting policy, with sampled actions if only those beat the baselines. Null if there is none, or training has not changed it. */
  async #startAtItsBest(last: Policy, contest: PolicyContest, verdictOn: (policy: Policy) => Promise<Judged>): Promise<Policy | null> {
    const start = this.#startingPolicy
    if (start === null || haveSameWeights(start, last)) return null
    const { baselines } = this.latest!
    if (baselines === null || start.samples) return start
    await contest.played(start)
    const score = scoreOf(contest.outcomesOf(start))
    if (beats(score, baselines.random) && beats(score, baselines.constant)) return start
    return (await verdictOn(start)).needsSampling ? { ...start, samples: true } : start
  }

  /** `verdict` with the comparison of its `policy` with the user's rule, if there is one. A rule that fails costs only that comparison. */
  async #withRule(verdict: Judged, policy: Policy, contest: PolicyContest, mostMs: number): Promise<Judged> {
    const { rule, budget } = this.#options
    if (rule === undefined) return verdict
    try {
      const againstRule = await comparedWithRule(contest, policy, rule, budget!.patience(budget!.finalMs, mostMs))
      return { ...verdict, [policy.samples ? 'sampled' : 'greedy']: scoreOf(contest.outcomesOf(policy)), againstRule }
    } catch (error) {
      this.#warnOnce({ code: 'evaluation_failed', message: messageOf(error) })
      return verdict
    }
  }

  /**
   * The seed and plan with which `policy` plays the same episodes as the saved baselines, where it has time for those of `plan`. Null if
   * this run saves no baselines.
   */
  async #savedRound(policy: Policy, plan: EvaluationPlan): Promise<{ readonly seed: number; readonly plan: EvaluationPlan } | null> {
    const { budget, playsBaselines } = this.#options
    const { first } = this.#referee.savedBaselines
    if (!playsBaselines || first === null || this.#referee.seeding === 'ordered') return null
    const fewEpisodes = { ...plan, episodes: budget!.roundUpToWorkers(GLANCE.episodes) }
    // An error is left to the comparison, so that the policy is evaluated even in an environment that fails on random actions.
    const facts = await dropStaleBaselines(this.#referee, policy, fewEpisodes).catch(() => null)
    if (facts === null || facts.seeding === 'ordered') return null
    return { seed: first.seed, plan: first.episodes > SAVED_EXCESS * plan.episodes ? plan : { ...plan, episodes: first.episodes } }
  }

  /**
   * Returns a function that judges a policy against the baselines, if those may be played and there is time. `quickContest` has fewer
   * episodes than `contest`, and is tried first in case the policy wins clearly. Any other win is confirmed on about `leastEpisodes`.
   */
  async #judgeIn(
    contest: PolicyContest,
    wantedMs: number,
    mostMs: number,
    quickContest?: PolicyContest,
    leastEpisodes = 0,
  ): Promise<(policy: Policy) => Promise<Judged>> {
    const { evaluator, playsBaselines, budget } = this.#options
    const facts = await evaluator.describe()
    let constants: Constants | undefined
    const verdictOn = async (greedy: Policy): Promise<Verdict> => {
      await contest.played(greedy)
      const score = scoreOf(contest.outcomesOf(greedy))
      if (!playsBaselines || mostMs <= 0) return unjudged(score)
      const won = quickContest && (await clearWin(score, quickContest, facts, Math.min(wantedMs / 2, budget!.untilEndMs)))
      if (won) return won
      constants ??= await tryConstants(contest, facts, Math.min(wantedMs, budget!.untilEndMs))
      const sampled: Policy | null = facts.samples ? { ...greedy, samples: true } : null
      const sampledMean = this.inEvalEnv ? null : (this.trainingMeans.get(greedy.steps) ?? null)
      return judge(contest, { greedy, sampled, sampledMean }, constants, budget!.patience(wantedMs / 2, mostMs, leastEpisodes))
    }
    return async (greedy) => ({ ...(await verdictOn(greedy)), steps: greedy.steps, version: greedy.replica.version })
  }

  async #currentPolicy(): Promise<Policy> {
    const { snapshots, learner } = this.#options
    const replica = await snapshots.take()
    const { steps, returnMean } = learner.progress()
    this.trainingMeans.set(steps, returnMean)
    return { replica, steps }
  }

  async #play(policy: Policy, plan: EvaluationPlan, maxRetryMs: number, seed?: number): Promise<Played> {
    const { budget } = this.#options
    const played = await this.#referee.evaluate(policy, plan, maxRetryMs, seed)
    const obstacle = this.#options.obstacle?.()
    if (obstacle) throw new Error(obstacle)
    // Episodes that the outage cut short say nothing about the policy.
    if (this.#isAway) throw new Error('The environment was failing.')
    budget?.timed(played.plan.episodes, played.ms, plan === ASKED ? undefined : played.plan.mostLength)
    budget?.stepped(played.outcomes, played.ms)
    if (this.inEvalEnv && plan !== ASKED && !hasCut(played)) {
      budget!.needed(played.plan.mostLength)
      this.#knowsLength = true
    }
    for (const warning of [...seedingWarnings(this.#referee.seeding, played.episodes, this.inEvalEnv), ...(played.warnings ?? [])])
      this.#warnOnce({ ...warning, message: this.#withAdvice(warning.message) })
    return played
  }

  async #report(policy: Policy, played: Played): Promise<void> {
    const { emit } = this.#options
    const { steps, replica } = policy
    const { successRate, outcomes } = played
    emit({ event: 'evaluation', steps, ...finite(played), ...infoMetrics(played), ...(!played.plan.alsoSamples && { automatic: true }) })
    const sample = sampleOf(outcomes.flatMap((outcome) => outcome?.value ?? []))
    if (Number.isFinite(sample.mean)) {
      this.history.push({ ...sample, steps })
      this.statistics = { 'eval/mean_reward': sample.mean, ...(successRate !== undefined && { 'eval/success_rate': successRate }) }
      // Greedy returns say nothing new about a policy that needs sampled actions.
      if (!this.#compared?.needsSampling) this.latest = { ...carriedOver(this.#compared, outcomes), steps, version: replica.version }
    }
    for (const listener of [...this.#listeners]) await listener({ ...played, ...policy })
  }

  #warnOfFall(): void {
    if (this.#best?.fall) this.#warnOnce(fallWarning(this.#best.fall))
  }

  #warnOnce(warning: { readonly code: string; readonly message: string }): void {
    if (!this.#warned.has(warning.code)) this.#options.emit({ event: 'warning', ...warning })
    this.#warned.add(warning.code)
  }

  #failed(error: unknown): void {
    if (this.#stopped || this.#options.obstacle?.() || this.#isAway) return
    const isLast = ++this.#failures === MOST_FAILURES && this.#options.everySteps === null
    const message = `${messageOf(error)}${isLast ? ` After ${MOST_FAILURES} failures in a row, this peer trains on, and tries again at the end.` : ''}`
    this.#options.emit({ event: 'warning', code: 'evaluation_failed', message: this.#withAdvice(message) })
  }

  #withAdvice(message: string): string {
    return this.inEvalEnv ? withEvalEnvAdvice(message) : message
  }
}

/** Replaces non-finite returns with null, because JSON cannot represent them. */
function finite({ deterministic, stochastic, episodes }: EvaluationReturns) {
  const known = (value: number | null) => (value !== null && Number.isFinite(value) ? value : null)
  return { deterministic: known(deterministic), stochastic: known(stochastic), episodes }
}
