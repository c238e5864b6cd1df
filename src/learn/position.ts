/**
 * Tracks a learner's progress through its run: the steps and the time that advance its schedules, and whether its step budget is spent. A
 * "horizon" here is the length of the schedules, like `total_timesteps` in Stable-Baselines3.
 */
import type { OthersSteps } from '../ports/learner.ts'
import type { Horizon, LearnerSettings } from '../ports/learner-settings.ts'
import { openPosition, schedulePosition } from './maths/schedules.ts'
import { GIVEN_HORIZON_FIELD, numberField, RUN_TIME_FIELD, type StateFields } from './state.ts'

const CONTINUED_FIELD = 'continuedHorizon'

/** The schedule length that the general defaults give a new run without a budget. */
const WITHOUT_BUDGET: Horizon = { horizonSteps: 1_000_000, horizonOpen: true }

export class RunPosition {
  /** The steps that the replica has learned from and this peer did not make. */
  adoptedSteps = 0
  others: OthersSteps = { sum: 0, lead: 0 }
  /** The run's elapsed time, as the peer last reported it. */
  runMs = 0
  /** The share of the schedules' remainder that is skipped. The peer raises it to anneal early when learning has reached a plateau. */
  shortened = 0
  /**
   * The schedule length from the new budget of a resumed run, or null. It applies wherever it puts the schedules at an earlier position
   * than the run's original length does.
   */
  continued: Horizon | null = null
  /** Whether the run was created with a schedule length that differs from its budget. A later budget never replaces such a length. */
  #isHorizonGiven: boolean
  readonly #settings: LearnerSettings
  readonly #own: { readonly steps: number }
  readonly #untilSteps: number
  readonly #untilTotal: number
  /** The steps of all trusted peers after the last update, or null before the first. */
  #totalAtUpdate: number | null = null

  /** `own` counts this peer's environment steps. */
  constructor(settings: LearnerSettings, own: { readonly steps: number }) {
    this.#settings = settings
    this.#own = own
    this.#isHorizonGiven = settings.budget?.isStated === false
    this.#untilSteps = settings.untilSteps ?? Number.POSITIVE_INFINITY
    this.#untilTotal = settings.untilTotal ?? Number.POSITIVE_INFINITY
  }

  /** The environment steps that the replica has learned from, including other peers'. */
  get learnedSteps(): number {
    return this.adoptedSteps + this.#own.steps
  }

  get hasTotalLimit(): boolean {
    return Number.isFinite(this.#untilTotal)
  }

  get followsTime(): boolean {
    return this.#settings.algorithm.horizonSeconds !== undefined
  }

  /** The total steps that are compared with the budget. The number changes only after an update, so a learner never stops mid-update. */
  get settledTotal(): number {
    return this.#totalAtUpdate ?? this.learnedSteps
  }

  get isSpent(): boolean {
    return this.settledTotal >= this.#untilTotal || this.#own.steps >= this.#untilSteps
  }

  /** The position of the schedules, in steps from 0 to `horizonSteps`. */
  get scheduleAt(): number {
    const position = this.#unshortened
    return position + this.shortened * Math.max(0, this.#settings.algorithm.horizonSteps - position)
  }

  needsMoreAfter(steps: number): boolean {
    return this.#totalSteps + steps < this.#untilTotal && this.#own.steps + steps < this.#untilSteps
  }

  setRunTime(ms: number): void {
    if (!this.#settings.deterministic) this.runMs = Math.max(this.runMs, ms)
  }

  /** Call this after an update that also learned from `othersSteps` steps of other peers. */
  settle(othersSteps: number): void {
    this.adoptedSteps += othersSteps
    this.#totalAtUpdate = this.#totalSteps
  }

  /**
   * Adds the steps of the other gossip peers to the replica's count, after this peer has collected `steps` as its `fraction` of a rollout.
   * The other peers are assumed to have collected the rest of that rollout, unless a total budget needs their reported steps.
   */
  addGossiped(steps: number, fraction: number): void {
    const { horizonCounts } = this.#settings.algorithm
    if (horizonCounts === 'peer') return
    const isCounted = horizonCounts === 'total' || this.hasTotalLimit
    this.adoptedSteps += isCounted ? this.#totalSteps - this.learnedSteps : Math.round((1 / fraction - 1) * steps)
  }

  state(fields: StateFields): void {
    const has = (name: string, isSaved: boolean): boolean => (fields.restoring ? fields.has(name) : isSaved)
    if (this.followsTime && has(RUN_TIME_FIELD, true)) this.runMs = numberField(fields, RUN_TIME_FIELD, this.runMs)
    this.#isHorizonGiven = has(GIVEN_HORIZON_FIELD, this.#isHorizonGiven)
    if (this.#isHorizonGiven) numberField(fields, GIVEN_HORIZON_FIELD, 1)
    if (has(CONTINUED_FIELD, this.continued !== null))
      fields.bytes(
        CONTINUED_FIELD,
        () => new TextEncoder().encode(JSON.stringify(this.continued)),
        (bytes) => {
          this.continued = JSON.parse(new TextDecoder().decode(bytes.slice())) as Horizon
        },
      )
    const { budget } = this.#settings
    if (!fields.restoring || budget === undefined || this.#isHorizonGiven || (this.continued === null && budget.isStated)) return
    // A run that is resumed without a budget keeps its schedules if they have not ended. Otherwise it gets schedules without an end.
    const hasEnded = this.#unshortened >= this.#settings.algorithm.horizonSteps
    this.continued = budget.horizon ?? (hasEnded ? WITHOUT_BUDGET : this.continued)
  }

  /**
   * The steps of all trusted peers. The counts in their heartbeats are seconds old. If the replica learns from all peers' steps, its own
   * count is more recent, so the larger of the two is taken.
   */
  get #totalSteps(): number {
    return Math.max(this.#own.steps + this.others.sum, this.learnedSteps)
  }

  get #unshortened(): number {
    const [stated, { continued }] = [this.#settings.algorithm, this]
    const position = this.#positionOn(stated)
    return continued === null ? position : Math.min(position, (stated.horizonSteps * this.#positionOn(continued)) / continued.horizonSteps)
  }

  #positionOn(horizon: Horizon): number {
    const { horizonSteps, horizonCounts, horizonSeconds } = horizon
    const counted = horizonCounts === 'peer' ? this.#own.steps : this.#totalSteps
    // An untrusted peer (a guest) cannot count the trusted peers' total. That total is at least the steps of the most advanced peer.
    const steps = horizonCounts === undefined ? this.learnedSteps : Math.max(counted, this.others.lead)
    const position = schedulePosition(horizon, steps, this.runMs)
    // A deterministic learner ignores the clock, so in a run with a time budget its steps advance the schedules instead.
    return this.#settings.deterministic && horizonSeconds !== undefined ? Math.max(position, openPosition(horizonSteps, steps)) : position
  }
}
