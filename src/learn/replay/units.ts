/**
 * A replay buffer keeps observations and rewards raw, because the statistics that normalise them change while they are stored. This module turns
 * them into the units of the network when they are drawn.
 */
import type { Scaling } from '../../envs/wrappers/layer.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError } from '../../util/errors.ts'
import { log, pow } from '../../util/maths.ts'

/** Makes the environment give raw observations, and returns what normalises them later; null: nothing does. Throws `wrapper` where they cannot stay raw. */
export function deferScaling({ scaling }: WrappedVector, { algorithm, wrappers }: LearnerSettings): Scaling | null {
  if (scaling !== null) {
    scaling.deferred = true
    return scaling
  }
  if (!wrappers.some(({ id }) => id === 'normaliseObservations')) return null
  throw new GrapevineError(
    'wrapper',
    'local',
    `${algorithm.id} keeps observations and scales them when it learns, so no wrapper may change them after normaliseObservations; put that one last.`,
  )
}

/** Where the number of steps must be told from a discount, the stored gamma lies in this range: powers of 0 and 1 do not tell their exponent. */
const STORED_GAMMAS = [0.5, 0.9999] as const

/** The gamma with which transitions are stored. */
export function storedGamma(gamma: number, { search, wrappers }: LearnerSettings, nStep: number): number {
  const [least, most] = STORED_GAMMAS
  if (search?.space.gamma !== undefined) return Math.min(Math.max(gamma, least), most)
  return gamma === 1 && nStep > 1 && wrappers.some(({ id }) => id === 'normaliseValues') ? most : gamma
}

export class RewardUnits {
  /** The gamma that is learned with, which a search changes. */
  gamma: number
  readonly #stored: number
  readonly #nStep: number
  readonly #wrappers: Pick<WrappedVector, 'values' | 'scaleRewards'>
  #steps = new Float64Array(0)
  /** Room for a single transition. */
  readonly #one = { rewards: new Float32Array(1), discounts: new Float32Array(1) }

  /** `gamma`: as `storedGamma` gives it. */
  constructor(wrappers: Pick<WrappedVector, 'values' | 'scaleRewards'>, gamma: number, nStep: number) {
    this.#wrappers = wrappers
    this.gamma = this.#stored = gamma
    this.#nStep = nStep
  }

  /**
   * Whether a constant is taken from the reward of each step. A discount of 0 does not tell the number of steps, so a transition that terminates
   * must then have only one. Once false, this stays false.
   */
  get countsSteps(): boolean {
    return this.#wrappers.values?.lengthsVary === false
  }

  /** Turns stored rewards and discounts, [n] each, into those of the learner's targets, in place. The m rewards of a transition keep their sum. */
  apply(rewards: Float32Array, discounts: Float32Array): void {
    const { values, scaleRewards } = this.#wrappers
    const stored = this.#stored
    if (this.#steps.length < discounts.length) this.#steps = new Float64Array(discounts.length)
    // Nearly all discounts are the same, so the last result is kept.
    let [from, to, steps] = [0, 0, 1]
    for (let i = 0; i < discounts.length; i++) {
      const discount = discounts[i]!
      if (discount !== from) {
        const m = discount === 0 || this.#nStep === 1 ? 1 : Math.round(log(discount) / log(stored))
        from = discount
        to = this.gamma === stored ? discount : this.gamma === 0 || discount === 0 ? 0 : pow(this.gamma, m)
        steps = m === 1 ? 1 : (1 - pow(stored, m)) / (1 - stored)
      }
      discounts[i] = to
      this.#steps[i] = steps
    }
    scaleRewards?.(rewards)
    values?.scale(rewards, discounts, this.#steps)
  }

  /** An actor's TD error in the units of the network. The actor added the raw `reward` to Q values that have those units already. */
  tdError(ofActor: number, reward: number, discount: number): number {
    if (this.#wrappers.values === null && this.#wrappers.scaleRewards === null) return ofActor
    const { rewards, discounts } = this.#one
    rewards[0] = reward
    discounts[0] = discount
    this.apply(rewards, discounts)
    return ofActor - reward + rewards[0]
  }
}
