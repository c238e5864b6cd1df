/**
 * A replay buffer stores raw observations and rewards, because the statistics that normalise them keep changing. This module converts them
 * to the network's units when they are drawn.
 */
import type { Scaling } from '../../envs/wrappers/layer.ts'
import type { WrappedVector } from '../../envs/wrappers/wrap.ts'
import type { LearnerSettings } from '../../ports/learner-settings.ts'
import { GrapevineError } from '../../util/errors.ts'
import { log, pow } from '../../util/maths.ts'

/**
 * Makes the environment return raw observations, and returns the scaling that normalises them later, or null if there is none. Throws
 * `wrapper` if another wrapper changes the observations after normaliseObservations.
 */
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

/**
 * If a transition's step count m must be recovered from its discount gamma^m, the stored gamma is kept in this range, because a power of 0
 * or 1 does not reveal its exponent.
 */
const STORED_GAMMAS = [0.5, 0.9999] as const

/**
 * The gamma with which transitions are stored. It may differ from `gamma` if step counts must be recovered later: in a hyperparameter
 * search over gamma, and for multi-step returns under the wrapper normaliseValues.
 */
export function storedGamma(gamma: number, { search, wrappers }: LearnerSettings, nStep: number): number {
  const [least, most] = STORED_GAMMAS
  if (search?.space.gamma !== undefined) return Math.min(Math.max(gamma, least), most)
  return gamma === 1 && nStep > 1 && wrappers.some(({ id }) => id === 'normaliseValues') ? most : gamma
}

export class RewardUnits {
  /** The gamma used for learning, which its warm-up or a hyperparameter search may change. */
  gamma: number
  readonly #stored: number
  readonly #nStep: number
  readonly #wrappers: Pick<WrappedVector, 'values' | 'scaleRewards'>
  #steps = new Float64Array(0)
  /** Scratch buffers for a single transition. */
  readonly #one = { rewards: new Float32Array(1), discounts: new Float32Array(1) }

  /** `gamma` must come from `storedGamma`. */
  constructor(wrappers: Pick<WrappedVector, 'values' | 'scaleRewards'>, gamma: number, nStep: number) {
    this.#wrappers = wrappers
    this.gamma = this.#stored = gamma
    this.#nStep = nStep
  }

  /**
   * True while the wrapper normaliseValues subtracts a constant from each step's reward, which requires each transition's step count. The
   * discount 0 of a terminating transition does not reveal that count, so such a transition must then have only one step. This turns false
   * for good once episode lengths have varied.
   */
  get countsSteps(): boolean {
    return this.#wrappers.values?.lengthsVary === false
  }

  /**
   * Converts stored rewards and discounts, [n] each, to those of the learner's targets, in place. An m-step reward sum is not recomputed
   * for a changed gamma.
   */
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

  /** Converts an actor's TD error to the network's units. The actor added the raw `reward` to Q values that were in those units already. */
  tdError(ofActor: number, reward: number, discount: number): number {
    if (this.#wrappers.values === null && this.#wrappers.scaleRewards === null) return ofActor
    const { rewards, discounts } = this.#one
    rewards[0] = reward
    discounts[0] = discount
    this.apply(rewards, discounts)
    return ofActor - reward + rewards[0]
  }
}
