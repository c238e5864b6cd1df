/**
 * Evaluates the policy in parallel with training: at intervals of this peer's environment steps, or by default as often as a share of the
 * run's time allows. Evaluations run one at a time on a copy of the replica, each with new episodes, so they cost the learner only a
 * snapshot. If they take longer than the interval, some are skipped. The policy is also compared with two baselines: random actions, and
 * the best constant action.
 */
import { infoMetrics } from '../envs/infos/metrics.ts'
import type { Baseline, EvaluationPlan, EvaluationReturns, ReplicaEvaluator } from '../ports/evaluator.ts'
import type { Progress } from '../ports/learner.ts'
import { within } from '../util/deadline.ts'
import { messageOf } from '../util/errors.ts'
import { seededRandom } from '../util/random.ts'
import { type Comparison, compareWithBaselines, constantsOf } from './evaluating/baselines.ts'
import type { EvaluationBudget } from './evaluating/budget.ts'
import { FINAL_PATIENCE, LEAST_JUDGED_STEPS, MOST_FAILURES, UNSURE_MS } from './evaluating/limits.ts'
import { beats, type Measured, sampleOf } from './evaluating/verdict.ts'
import type { PeerContext } from './membership/context.ts'
import type { TakenSnapshot } from './run/snapshots.ts'

/** The result of one evaluation, with the replica that was evaluated. */
export interface EvaluatedReplica extends EvaluationReturns {
  readonly replica: TakenSnapshot
  /** Environment steps of this peer when the replica was taken. */
  readonly steps: number
  /**
   * If this replica is at least as good as all earlier ones, its returns in a second evaluation on fresh episodes; otherwise null. The
   * second evaluation is needed because the best of many first evaluations is often just the luckiest.
   */
  readonly best: EvaluationReturns | null
}

/** Called after each evaluation, for example to save the best replica. The next evaluation waits for it to finish. */
export type EvaluationListener = (evaluated: EvaluatedReplica) => void | Promise<void>

interface EvaluationsOptions extends PeerContext {
  readonly evaluator: ReplicaEvaluator
  /** The environment steps between evaluations. If null, `budget` decides when to evaluate. */
  readonly everySteps: number | null
  /** A seed specific to the run and this peer, from which each evaluation's seed is derived. */
  readonly seed: number
  readonly budget?: EvaluationBudget
  /** Whether the baselines (random and constant actions) may be played in the environment. */
  readonly playsBaselines?: boolean | undefined
}

export class Evaluations {
  /** The greedy returns of all evaluations since this peer started. */
  readonly history: Measured[] = []
  /** The latest comparison with the baselines, or null before the first. */
  comparison: Comparison | null = null
  /** The latest evaluation under the names of Stable-Baselines3's `EvalCallback`. */
  statistics: Readonly<Record<string, number>> = {}
  readonly #options: EvaluationsOptions
  readonly #listeners = new Set<EvaluationListener>()
  /** The codes of warnings already emitted, which every evaluation would otherwise repeat. */
  readonly #warned = new Set<string>()
  #nextSteps: number
  #choices: number | undefined
  #made = 0
  #failures = 0
  #comparedAtMs = 0
  #best = Number.NEGATIVE_INFINITY
  #running: Promise<void> | null = null
  #concluding = false
  #stopped = false

  constructor(options: EvaluationsOptions) {
    this.#options = options
    this.#nextSteps = options.everySteps ?? 1
  }

  /** Whether the latest evaluation beats both baselines beyond noise. Null if they were not measured. */
  get learned(): boolean | null {
    const [{ comparison }, last] = [this, this.history.at(-1)]
    if (comparison === null || last === undefined) return null
    // The comparison may have used earlier weights. If those won, that result stands unless a baseline clearly beats the latest evaluation.
    return [comparison.random, comparison.constant].every((other) => (comparison.isWon ? !beats(other, last) : beats(last, other)))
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

  /** Evaluates the final policy and compares it with the baselines, as far as the time allows. The learner must be paused. */
  async conclude(reachedGoal = false): Promise<void> {
    const { budget, everySteps, learner, clock } = this.#options
    // Evaluations that the user asked for are part of the run, however long they take.
    if (everySteps !== null) await this.settled()
    this.#concluding = true
    if (budget === undefined || (!reachedGoal && learner.progress().steps < LEAST_JUDGED_STEPS)) return
    const { finalMs } = budget
    const mostMs = FINAL_PATIENCE.times * finalMs
    const final = async () => {
      await this.settled()
      const plan = everySteps === null && this.#failures < MOST_FAILURES ? budget.plan(finalMs / 4, mostMs / 2) : null
      if (plan !== null) this.#start(() => this.#evaluate(plan))
      await this.settled()
      if (this.#failures === 0 && this.history.length > 0) this.#start(() => this.#compare(finalMs / 2, mostMs))
      await this.settled()
    }
    await within(clock, mostMs + FINAL_PATIENCE.moreMs, final())
    if (this.#running !== null)
      this.#failed(new Error('The final evaluation took too long and was given up; grapevine eval has no time limit.'))
  }

  #consider({ steps, holding }: Progress): void {
    const { budget, everySteps } = this.#options
    if (this.#stopped || this.#concluding || this.#running !== null || steps < this.#nextSteps) return
    if (everySteps === null && (holding || this.#failures >= MOST_FAILURES)) return
    if (this.#isComparisonDue()) this.#start(() => this.#compare(budget!.leftMs / 2, Number.POSITIVE_INFINITY))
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
    if (!budget || !playsBaselines || this.history.length < 2 || this.learned === true || this.#failures > 0) return false
    return budget.elapsedMs > 2 * this.#comparedAtMs && budget.leftMs > 0
  }

  #start(work: () => Promise<void>): void {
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
    const { learner, snapshots, evaluator, everySteps, seed, emit, budget } = this.#options
    const replica = await snapshots.take()
    const { steps } = learner.progress()
    this.#nextSteps = everySteps === null ? steps + 1 : (Math.floor(steps / everySteps) + 1) * everySteps
    const turn = this.#made++
    // The very first timing includes the evaluator's start-up. That does no harm: a first result is the best so far, so it is confirmed by
    // a second evaluation, whose timing replaces it.
    const play = async (stream: string, planned = plan) => {
      const beganAtMs = budget?.elapsedMs ?? 0
      const played = await evaluator.evaluate(replica, seededRandom(seed, stream, turn).uint32(), planned)
      budget?.timed(planned?.episodes ?? 2 * played.episodes, budget.elapsedMs - beganAtMs, planned?.mostLength)
      return played
    }
    const returns = await play('evaluation')
    this.#choices = returns.choices
    emit({ event: 'evaluation', steps, ...finite(returns), ...infoMetrics(returns), ...(plan && { automatic: true }) })
    for (const warning of returns.warnings ?? []) {
      if (!this.#warned.has(warning.code)) emit({ event: 'warning', ...warning })
      this.#warned.add(warning.code)
    }
    let again = returns.deterministic >= this.#best ? await play('once more') : null
    // A short run has only its final evaluation, which was planned before any episode was timed. Its few episodes would score the policy
    // by luck, so the confirmation is repeated on more of them if they fit.
    const larger = turn === 0 && this.#concluding && plan ? budget!.plan(budget!.finalMs / 4, budget!.finalMs / 4) : null
    if (again !== null && larger !== null && larger.episodes >= 2 * plan!.episodes) again = await play('more episodes', larger)
    const best = again !== null && again.deterministic >= this.#best ? again : null
    if (best !== null) this.#best = best.deterministic
    const sample = sampleOf([returns, again].flatMap((each) => each?.returns ?? []))
    if (Number.isFinite(sample.mean)) {
      const { successRate } = returns
      this.history.push({ ...sample, steps })
      this.statistics = { 'eval/mean_reward': sample.mean, ...(successRate !== undefined && { 'eval/success_rate': successRate }) }
    }
    for (const listener of [...this.#listeners]) await listener({ ...returns, replica, steps, best })
  }

  async #compare(wantedMs: number, mostMs: number): Promise<void> {
    const { budget, playsBaselines, snapshots, evaluator, seed, clock } = this.#options
    if (!budget || !playsBaselines) return
    const constants = constantsOf(this.#choices)
    this.#comparedAtMs = budget.elapsedMs
    const players = 2 + constants.length
    const eachMs = wantedMs / players / 2
    const ofPolicy = budget.plan(eachMs, mostMs / players)
    if (ofPolicy === null) return
    const [replica, beganAtMs] = [await snapshots.take(), clock.now()]
    const plan = await budget.forBaselines(ofPolicy, eachMs, (trial) => evaluator.evaluate(replica, seed, trial))
    const play = async (round: number, baseline?: Baseline) => {
      const ofRound = seededRandom(seed, 'baselines', round).uint32()
      return (await evaluator.evaluate(replica, ofRound, baseline === undefined ? plan : { ...plan, baseline })).returns ?? []
    }
    const hasTime = (isUnsure: boolean) => clock.now() - beganAtMs < Math.max(2 * wantedMs, isUnsure && this.#concluding ? UNSURE_MS : 0)
    const comparison = await compareWithBaselines(play, constants, hasTime)
    if (Number.isFinite(comparison.random.mean + comparison.constant.mean)) this.comparison = comparison
  }

  #failed(error: unknown): void {
    if (this.#stopped) return
    const isLast = ++this.#failures === MOST_FAILURES && this.#options.everySteps === null
    const message = `${messageOf(error)}${isLast ? ` After ${MOST_FAILURES} failures in a row, this peer trains on without evaluations.` : ''}`
    this.#options.emit({ event: 'warning', code: 'evaluation_failed', message })
  }
}

/** Replaces non-finite returns with null, because JSON cannot represent them. */
function finite({ deterministic, stochastic, episodes }: EvaluationReturns) {
  const known = (value: number | null) => (value !== null && Number.isFinite(value) ? value : null)
  return { deterministic: known(deterministic), stochastic: known(stochastic), episodes }
}
