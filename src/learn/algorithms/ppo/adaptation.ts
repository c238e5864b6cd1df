/**
 * What PPO adapts between iterations in place of tuning: the policy's learning rate, the entropy bonus and lambda. Each is off unless its
 * hyperparameter is set. It reads nothing but `Observed`, so learners that observe the same adapt alike.
 */
import type { StateFields } from '../../state.ts'
import type { Hyperparameters } from './hyperparameters.ts'

/** Of the scheduled rate. It starts low, since Adam's first steps are its longest. */
const POLICY_RATE = { first: 0.25, least: 0.01, most: 1 }
/** Its change in one iteration: it falls faster than it rises. */
const RATE_CHANGE = { least: 0.7, most: 1.2 }

/** Share of its first entropy at which the floor of a discrete policy begins. */
const DISCRETE_FLOOR = 0.7
/** Nats for each continuous action by which the floor falls. */
const CONTINUOUS_FALL = 1
/** Entropy coefficient for each nat below the floor. Advantages are standardised, so it has no other unit. */
const BONUS_PER_NAT = 0.3

/** Of one iteration. */
export interface Observed {
  /** Approximate KL divergence that its updates made, over the share of the first learning rate that the schedule has left. */
  readonly kl: number
  /** Mean, in nats. */
  readonly entropy: number
  readonly steps: number
  /** Whether an episode ended otherwise than by a time limit. */
  readonly terminated: boolean
  /** Whether episodes have ended, all with the same return: nothing tells actions apart yet. */
  readonly isUnrewarded: boolean
}

type Settings = Pick<Hyperparameters, 'adaptiveKl' | 'explorationSteps' | 'endlessLambda' | 'lambda'>

export class Adaptation {
  /** Factor of the policy's learning rate. */
  policyRate: number
  /** Added to the entropy coefficient. */
  entropyBonus = 0
  #firstEntropy: number | null = null
  /** Steps that do not count towards `explorationSteps`. */
  #unrewardedSteps = 0
  #hasTerminated = false
  readonly #settings: Settings
  readonly #continuousActions: number

  constructor(settings: Settings, continuousActions: number) {
    this.#settings = settings
    this.#continuousActions = continuousActions
    this.policyRate = settings.adaptiveKl === null ? 1 : POLICY_RATE.first
  }

  get isOn(): boolean {
    const { adaptiveKl, explorationSteps, endlessLambda } = this.#settings
    return adaptiveKl !== null || explorationSteps > 0 || endlessLambda !== null
  }

  get lambda(): number {
    const { lambda, endlessLambda } = this.#settings
    return this.#hasTerminated ? lambda : (endlessLambda ?? lambda)
  }

  /** `stepsBefore`: behind the replica when that iteration began. */
  observe({ kl, entropy, steps, terminated, isUnrewarded }: Observed, stepsBefore: number): void {
    const { adaptiveKl, explorationSteps } = this.#settings
    this.#hasTerminated ||= terminated
    if (!Number.isFinite(kl) || !Number.isFinite(entropy)) return
    // The divergence grows with the square of the rate, and this goes half the way.
    if (adaptiveKl !== null)
      this.policyRate = within(this.policyRate * within(Math.sqrt(Math.sqrt(adaptiveKl / Math.max(kl, 0))), RATE_CHANGE), POLICY_RATE)
    this.#firstEntropy ??= entropy
    if (isUnrewarded) this.#unrewardedSteps += steps
    const explored = Math.max(0, stepsBefore + steps - this.#unrewardedSteps)
    this.entropyBonus = explored < explorationSteps ? BONUS_PER_NAT * Math.max(0, this.#lack(entropy, explored / explorationSteps)) : 0
  }

  state(fields: StateFields): void {
    if (!this.isOn) return
    const first = this.#firstEntropy
    fields.numbers(
      'adaptation',
      () => [this.policyRate, this.entropyBonus, Number(first !== null), first ?? 0, this.#unrewardedSteps, Number(this.#hasTerminated)],
      ([policyRate, entropyBonus, hasFirst, firstEntropy, unrewardedSteps, hasTerminated]) => {
        this.policyRate = policyRate!
        this.entropyBonus = entropyBonus!
        this.#firstEntropy = hasFirst === 1 ? firstEntropy! : null
        this.#unrewardedSteps = unrewardedSteps!
        this.#hasTerminated = hasTerminated === 1
      },
    )
  }

  /** Nats by which `entropy` is below the floor, after this share of the exploration. */
  #lack(entropy: number, share: number): number {
    const first = this.#firstEntropy!
    if (this.#continuousActions === 0) return DISCRETE_FLOOR * first * (1 - share) - entropy
    return (first - entropy) / this.#continuousActions - CONTINUOUS_FALL * share * share
  }
}

function within(value: number, { least, most }: { readonly least: number; readonly most: number }): number {
  return Math.min(most, Math.max(least, value))
}
