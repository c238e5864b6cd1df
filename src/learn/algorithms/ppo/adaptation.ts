/**
 * What PPO adapts between iterations in place of tuning: the policy's learning rate, the entropy and novelty bonuses, gamma and lambda.
 * Each is off unless its hyperparameter is set. It reads nothing but sums over a whole group, so all members adapt alike.
 */
import type { StateFields } from '../../state.ts'
import type { Hyperparameters } from './hyperparameters.ts'
import type { TraceLength } from './trace-length.ts'

/** Of the scheduled rate. It starts low, since Adam's first steps are its longest. */
const POLICY_RATE = { first: 0.25, least: 0.01, most: 1 }
/** Its change in one iteration: it falls faster than it rises. */
const RATE_CHANGE = { least: 0.6, most: 1.15 }

/** Share of the running variance of advantages that an iteration keeps. */
const VARIANCE_DECAY = 0.9

/** Share of its first entropy at which the floor of a discrete policy begins. */
const DISCRETE_FLOOR = 0.7
/** Nats for each continuous action by which the floor falls. */
const CONTINUOUS_FALL = 1
/** Entropy coefficient for each nat below the floor. Advantages are standardised, so it has no other unit. */
const BONUS_PER_NAT = { discrete: 0.3, continuous: 1 }

/** Of one iteration. */
export interface Observed {
  /** Approximate KL divergence that its updates made. */
  readonly kl: number
  /** Of the first learning rate, as the schedule has it. */
  readonly rateShare: number
  /** Mean, in nats. */
  readonly entropy: number
  readonly steps: number
  /** Whether an episode ended otherwise than by a time limit. With normaliseValues, a fixed last step counts as a time limit. */
  readonly terminated: boolean
  /** Whether episodes have ended, all with the same return or with rewards that are still rare: little tells actions apart yet. */
  readonly isUnrewarded: boolean
  /** Whether the mean return is above 0. Below, continuous actions are drawn to doing nothing. False while its sign depends on an offset alone. */
  readonly gains: boolean
}

type Settings = Pick<
  Hyperparameters,
  | 'adaptiveKl'
  | 'explorationSteps'
  | 'endlessGamma'
  | 'endlessLambda'
  | 'gamma'
  | 'lambda'
  | 'normaliseAdvantages'
  | 'criticWarmupSteps'
  | 'noveltyBonus'
>

export class Adaptation {
  /** Factor of the policy's learning rate. */
  policyRate: number
  /** Added to the entropy coefficient. */
  entropyBonus = 0
  /** Of the bonus for first visits, in this iteration. */
  noveltyWeight = 0
  /** Null: lambda is not chosen from the rollouts. */
  readonly trace: TraceLength | null
  #firstEntropy: number | null = null
  /** Steps that do not count towards `explorationSteps`. */
  #unrewardedSteps = 0
  #hasTerminated = false
  #variance = 0
  readonly #settings: Settings
  readonly #continuousActions: number

  constructor(settings: Settings, continuousActions: number, trace: TraceLength | null = null) {
    this.trace = trace
    this.#settings = settings
    this.#continuousActions = continuousActions
    this.policyRate = settings.adaptiveKl === null ? 1 : POLICY_RATE.first
  }

  get isOn(): boolean {
    const { adaptiveKl, explorationSteps, endlessGamma, endlessLambda, normaliseAdvantages } = this.#settings
    return (adaptiveKl ?? endlessGamma ?? endlessLambda ?? this.trace) !== null || explorationSteps > 0 || normaliseAdvantages === 'running'
  }

  get gamma(): number {
    const { gamma, endlessGamma } = this.#settings
    return this.#hasTerminated ? gamma : (endlessGamma ?? gamma)
  }

  get lambda(): number {
    const { lambda, endlessLambda } = this.#settings
    return this.trace?.lambda ?? (this.#hasTerminated ? lambda : (endlessLambda ?? lambda))
  }

  /** Factor of the policy's steps with so many steps behind the replica: 0 during the critic's warm-up, then rising to 1 over as long again. */
  warmth(steps: number): number {
    const { criticWarmupSteps: warmUp } = this.#settings
    return warmUp === 0 ? 1 : within(steps / warmUp - 1, { least: 0, most: 1 })
  }

  /** The variance by which a rollout's advantages are standardised. One in which little happened then moves the policy little. */
  atLeastRecent(variance: number): number {
    if (Number.isFinite(variance)) this.#variance = VARIANCE_DECAY * this.#variance + (1 - VARIANCE_DECAY) * variance
    return Math.max(variance, this.#variance)
  }

  /** `rarity`: of rewards, from 0 to 1. `rateShare`: as in `Observed`. */
  weighNovelty(rarity: number, rateShare: number): void {
    this.noveltyWeight = this.#settings.noveltyBonus * rarity * Math.min(1, rateShare)
  }

  /** `stepsBefore`: behind the replica when that iteration began. */
  observe({ kl, rateShare, entropy, steps, terminated, isUnrewarded, gains }: Observed, stepsBefore: number): void {
    const { adaptiveKl, explorationSteps } = this.#settings
    this.#hasTerminated ||= terminated
    if (!Number.isFinite(kl) || !Number.isFinite(entropy)) return
    if (adaptiveKl !== null && this.warmth(stepsBefore) > 0)
      this.policyRate = within(
        this.policyRate * within(1 + (RATE_CHANGE.most - 1) * (1 - kl / (adaptiveKl * rateShare)), RATE_CHANGE),
        POLICY_RATE,
      )
    this.#firstEntropy ??= entropy
    if (isUnrewarded) this.#unrewardedSteps += steps
    const explored = Math.max(0, stepsBefore + steps - this.#unrewardedSteps)
    const explores = explored < explorationSteps && (this.#continuousActions === 0 || isUnrewarded || !gains)
    this.entropyBonus = explores ? Math.max(0, this.#bonus(entropy, explored / explorationSteps)) : 0
  }

  /** All that it has adapted. */
  get numbers(): readonly number[] {
    const first = this.#firstEntropy
    return [
      this.policyRate,
      this.entropyBonus,
      this.#variance,
      this.#unrewardedSteps,
      this.#hasTerminated,
      first !== null,
      first,
      ...(this.trace?.shared ?? []),
    ].map(Number)
  }

  set numbers([policyRate, entropyBonus, variance, unrewardedSteps, hasTerminated, hasFirst, firstEntropy, ...trace]: readonly number[]) {
    this.policyRate = policyRate!
    this.entropyBonus = entropyBonus!
    this.#variance = variance!
    this.#unrewardedSteps = unrewardedSteps!
    this.#hasTerminated = hasTerminated === 1
    this.#firstEntropy = hasFirst === 1 ? firstEntropy! : null
    this.trace?.shared.set(trace)
  }

  state(fields: StateFields): void {
    if (!this.isOn) return
    if (this.trace !== null) fields.array('trace', this.trace.pending)
    fields.numbers(
      'adaptation',
      () => this.numbers,
      (numbers) => {
        this.numbers = numbers
      },
    )
  }

  /** After this share of the exploration; negative above the floor. */
  #bonus(entropy: number, share: number): number {
    const first = this.#firstEntropy!
    if (this.#continuousActions === 0) return BONUS_PER_NAT.discrete * (DISCRETE_FLOOR * first * (1 - share) - entropy)
    return BONUS_PER_NAT.continuous * ((first - entropy) / this.#continuousActions - CONTINUOUS_FALL * share * share)
  }
}

function within(value: number, { least, most }: { readonly least: number; readonly most: number }): number {
  return Math.min(most, Math.max(least, value))
}
